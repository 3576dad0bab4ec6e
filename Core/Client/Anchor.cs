using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Proofs;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Signer;
using Nethereum.Web3;
using Signature = Cloud.Ethereum.Crypto.Signature;

namespace Cloud.Client;

/// <summary>What the client trusts: the rollup's contract on L1.</summary>
internal sealed class Anchor(IWeb3 l1, Address rollup, CancellationToken token) : IRollupViews, ISignatureScheme
{
    public ProofOnL1 Contract => new(this);

    /// <summary>The verifier for messages that name a chain and a committee.</summary>
    public async Task<ProofVerifier> VerifierAsync(ulong chainId, Committee? committee, IEnumerable<ProofRung> rungs) =>
        new(await Contract.ReadAsync(new() { Context = new(chainId, rollup), Signatures = this }, committee, rungs));

    public Task<Bytes> CallAsync(Bytes data, int words) => GuardAsync($"a view of a rollup at {rollup}", async () =>
    {
        string result = await l1.AskAsync<string>("eth_call", [new CallInput($"{data}", $"{rollup}"), "latest"], token);
        Bytes answer = Bytes.FromHex(result);
        return answer.Length >= words * UInt256.Length ? answer : throw new FormatException("It is too short.");
    });

    public Task<(ulong Number, ulong Time)?> FindBlockAsync(bool isFinal) => GuardAsync("a block", async () =>
    {
        string tag = isFinal ? "finalized" : "latest";
        Block? block = await l1.AskAsync<Block?>("eth_getBlockByNumber", [tag, false], token);
        return isFinal && block is null
            ? default((ulong, ulong)?)
            : ((ulong)block!.Number.Value, (ulong)block.Timestamp.Value);
    });

    public Task<IEnumerable<(ulong Block, ImmutableArray<Hash256> Topics, Bytes Data)>> GetLogsAsync(
        ulong first, ulong last) => GuardAsync($"the events of a rollup at {rollup}", async () =>
    {
        NewFilterInput range = new() { Address = [$"{rollup}"], FromBlock = new(first), ToBlock = new(last) };
        FilterLog[] logs = await l1.AskAsync<FilterLog[]>("eth_getLogs", [range], token);
        return Array.ConvertAll(logs, static log => ((ulong)log.BlockNumber.Value,
            log.Topics.Select(static topic => Hash256.Parse($"{topic}")).ToImmutableArray(),
            Bytes.FromHex(log.Data))).AsEnumerable();
    });

    /// <summary>By Nethereum's managed code, in place of the node's native library.</summary>
    public bool TryRecover(in Hash256 digest, in Signature signature, out Address signer)
    {
        signer = default;
        if (signature.Check() != SignatureFault.None)
        {
            return false;
        }

        (byte[] r, byte[] s) = (new byte[UInt256.Length], new byte[UInt256.Length]);
        signature.R.WriteBigEndian(r);
        signature.S.WriteBigEndian(s);
        try
        {
            EthECDSASignature parts = EthECDSASignatureFactory.FromComponents(r, s, (byte)(27 + signature.YParity));
            signer = new Address(EthECKey.RecoverFromSignature(parts, digest.ToArray()).GetPublicAddressAsBytes());
            return true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Its backends refuse an r that is on no point with exceptions of different types.
            return false;
        }
    }

    private Task<T> GuardAsync<T>(string what, Func<Task<T>> request) =>
        Answers.GuardAsync(request, cause => new L1ReadException($"L1 does not give {what}.", cause), token);
}
