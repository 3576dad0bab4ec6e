using System.Text;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Signer;
using Nethereum.Web3;
using Signature = Cloud.Protocol.Crypto.Signature;

namespace Cloud.Client;

/// <summary>What the client trusts: the rollup's contract on L1.</summary>
internal sealed class Anchor(IWeb3 l1, Address rollup) : ISignatureScheme
{
    /// <summary>Contracts before it have no vetoes, and no view of them.</summary>
    private const ulong FirstWithVetoes = 3;

    private const int VetoWord = 4;

    /// <summary>The verifier for messages that name a chain and an epoch.</summary>
    public async Task<ProofVerifier> VerifierAsync(ulong chainId, ulong epoch, CancellationToken token) => new(new()
    {
        Context = new SigningContext(chainId, rollup),
        SlotsPerEpoch = (int)UInt256.FromBigEndian(await CallAsync("epochSlots()", null, 0, token)).U0,
        CommitteeCommitment = new Hash256(await CallAsync("committees(uint256)", epoch, 0, token)),
        Signatures = this,
    });

    public async Task<bool> IsVetoedAsync(CancellationToken token) =>
        UInt256.FromBigEndian(await CallAsync("VERSION()", null, 0, token)) >= FirstWithVetoes
        && !UInt256.FromBigEndian(await CallAsync("payoutOf(uint256)", 0, VetoWord, token)).IsZero;

    /// <summary>The time of L1's newest block, in Unix seconds.</summary>
    public Task<ulong> ReadTimeAsync(CancellationToken token) => GuardAsync(
        "its newest block",
        async () => (ulong)(await l1.AskAsync<Block>("eth_getBlockByNumber", ["latest", false], token)).Timestamp.Value,
        token);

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

    private static Task<T> GuardAsync<T>(string what, Func<Task<T>> request, CancellationToken token) =>
        Answers.GuardAsync(request, cause => new L1ReadException($"L1 does not give {what}.", cause), token);

    /// <summary>One word of a view's result.</summary>
    private Task<byte[]> CallAsync(string function, ulong? argument, int word, CancellationToken token) => GuardAsync(
        $"{function} of a rollup at {rollup}",
        async () =>
        {
            string data = $"{Keccak256.Hash(Encoding.ASCII.GetBytes(function))}"[..10] + $"{argument:x64}";
            string result = await l1.AskAsync<string>("eth_call", [new CallInput(data, $"{rollup}"), "latest"], token);
            return Bytes.FromHex(result).Span.Slice(word * Hash256.Length, Hash256.Length).ToArray();
        },
        token);
}
