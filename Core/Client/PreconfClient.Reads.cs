using System.Numerics;
using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Tries;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Nethereum.RPC.Eth.DTOs;

namespace Cloud.Client;

/// <summary>Reads of the newest block that a quorum has attested, with proofs.</summary>
public sealed partial class PreconfClient
{
    /// <summary>An account's balance in wei, proven against the newest attested block.</summary>
    public async Task<BigInteger> GetVerifiedBalanceAsync(
        string address, CancellationToken cancellationToken = default) =>
        (BigInteger)(await ProveAsync(address, null, cancellationToken)).Balance;

    /// <summary>An account's nonce, proven against the newest attested block.</summary>
    public async Task<ulong> GetVerifiedNonceAsync(string address, CancellationToken cancellationToken = default) =>
        (await ProveAsync(address, null, cancellationToken)).Nonce;

    /// <summary>The value of a storage slot, proven against the newest attested block.</summary>
    public async Task<BigInteger> GetVerifiedStorageAsync(
        string address, BigInteger slot, CancellationToken cancellationToken = default) =>
        (BigInteger)(await ProveAsync(address, (UInt256)slot, cancellationToken)).Value;

    /// <summary>An account's code in hex, proven against the newest attested block.</summary>
    public async Task<string> GetVerifiedCodeAsync(string address, CancellationToken cancellationToken = default)
    {
        Proven account = await ProveAsync(address, null, cancellationToken);
        Bytes code = await StatusApi.GuardAsync(
            "code",
            async () => Bytes.FromHex(
                await _web3.AskAsync<string>("eth_getCode", [address, account.Block], cancellationToken)),
            cancellationToken);
        return Keccak256.Hash(code.Span) == account.CodeHash
            ? $"{code}"
            : throw new VerificationException($"The gateway's code of {address} is not that of the signed block.");
    }

    private static SignedBlock ReadBlock(JsonElement json)
    {
        JsonElement signers = json.GetProperty("committee");
        return Committee.Of(
                signers.GetProperty("epoch").GetUInt64(),
                [.. signers.GetProperty("members").EnumerateArray().Select(static one => Address.Parse($"{one}"))],
                Hash256.Parse(signers.Text("seed")))
            is CommitteeResult.Formed formed
            && ChunkProposal.Decode(json.Hex("chunk").Span) is Decoded<ChunkProposal>.Ok chunk
            && ChunkCertificate.Decode(json.Hex("certificate").Span) is Decoded<ChunkCertificate>.Ok certificate
                ? new(formed.Committee, chunk.Value, certificate.Value)
                : throw new VerificationException("The gateway's signed block is malformed.");
    }

    private static byte[] Follow(Hash256 root, byte[] key, IEnumerable<string> nodes) =>
        TrieProof.TryFollow(
            root, Keccak256.Hash(key).ToArray(), [.. nodes.Select(static one => Bytes.FromHex(one))], out byte[] value)
            ? value
            : throw new VerificationException("The gateway's proof does not lead from the signed state root.");

    private async Task<Proven> ProveAsync(string address, UInt256? slot, CancellationToken token)
    {
        (Address account, byte[] key) = (Address.Parse(address), new byte[UInt256.Length]);
        slot?.WriteBigEndian(key);
        BlockHeader header = await FindBlockAsync(AnchorOf(token), token);
        Dictionary<string, string> block = new() { ["blockHash"] = $"{header.ComputeHash()}" };
        string[] slots = slot is null ? [] : [Hex.Encode(key)];
        return await StatusApi.GuardAsync("proof of the state", async () =>
        {
            AccountProof proof = await _web3.AskAsync<AccountProof>("eth_getProof", [address, slots, block], token);

            // A proof of absence gives an empty leaf, which stands for an empty account or slot.
            RlpReader leaf = new(Follow(header.StateRoot, account.ToArray(), proof.AccountProofs));
            (ulong nonce, UInt256 balance, UInt256 value) = (0, default, default);
            (Hash256 storage, Hash256 code) = (KnownHashes.EmptyTrieRoot, KnownHashes.EmptyCode);
            if (!leaf.IsAtEnd && !(leaf.TryReadList(out RlpReader fields) && fields.TryReadUInt64(out nonce)
                && fields.TryReadUInt256(out balance) && fields.TryReadHash256(out storage)
                && fields.TryReadHash256(out code)))
            {
                throw new VerificationException("The proven account is malformed.");
            }

            RlpReader stored = slot is null ? default : new(Follow(storage, key, proof.StorageProof[0].Proof));
            return stored.IsAtEnd || stored.TryReadUInt256(out value)
                ? new Proven(block, nonce, balance, code, value)
                : throw new VerificationException("The proven slot is malformed.");
        }, token);
    }

    /// <summary>L1's clock decides the age, because this machine's can be wrong.</summary>
    private async Task<BlockHeader> FindBlockAsync(Anchor anchor, CancellationToken token)
    {
        (Committee committee, ChunkProposal chunk, ChunkCertificate certificate) =
            await _api.GetAsync("tips/proof", ReadBlock, token);
        if ((await anchor.VerifierAsync(chunk.Context.ChainId, committee, []))
            .FindFault(committee, chunk, certificate) is { } fault)
        {
            throw new VerificationException($"No quorum has signed the gateway's block: {fault}.");
        }

        BlockHeader header = chunk.Header.Block;
        (double age, double slot) = await anchor.Contract.ReadAgeAsync(header.Timestamp, committee.Epoch);

        // A quiet slot has one block, whose timestamp can be a slot old when it is built.
        double maxAge = _options.MaxAge?.TotalSeconds ?? Math.Max(60, 3 * slot);
        return age <= maxAge ? header : throw new VerificationException(
            $"The gateway's newest signed block, {header.Number}, is {age} s old, and MaxAge is "
            + $"{maxAge} s. The chain may be idle or stalled, or the gateway may hide blocks.");
    }

    private sealed record SignedBlock(Committee Committee, ChunkProposal Chunk, ChunkCertificate Certificate);

    private sealed record Proven(
        Dictionary<string, string> Block, ulong Nonce, UInt256 Balance, Hash256 CodeHash, UInt256 Value);
}
