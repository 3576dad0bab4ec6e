using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>An account that sends straight to L1's block builder. Only one actor at a time may use it.</summary>
internal sealed class L1Account(PublicL1 l1, TestAccount key)
{
    internal static readonly UInt256 Gwei = 1_000_000_000UL;
    internal static readonly UInt256 Ether = Gwei * Gwei;

    private const ulong Gas = 3_000_000;

    internal TestAccount Key => key;

    /// <summary>Well above what a node offers, so that this account comes first in a block.</summary>
    private static UInt256 Tip => Gwei * 50;

    /// <summary>Returns the hash, or null if the mempool rejects the transaction.</summary>
    internal async Task<Hash256?> SendAsync(
        Address? to, Bytes data, UInt256 value = default, BlobSidecar? blobs = null)
    {
        L1Transaction transaction = new()
        {
            ChainId = PublicL1.ChainId,
            Nonce = await l1.Client.GetNonceAsync(key.Address, BlockTag.Pending),
            MaxPriorityFeePerGas = Tip,
            MaxFeePerGas = Gwei * 10_000,
            MaxFeePerBlobGas = blobs is null ? default : Gwei * 10_000,
            GasLimit = Gas,
            To = to,
            Value = value,
            Data = data,
            Sidecar = blobs,
        };
        Signature signature = Secp256k1.Sign(Hex.Decode(key.PrivateKey), Keccak256.Hash(transaction.SigningMessage()));
        SendOutcome outcome = await l1.Client.SendAsync(transaction.With(signature).Raw.Memory);
        return (outcome as SendOutcome.Accepted)?.Hash;
    }

    /// <summary>Sends a transaction, and waits for its receipt. Null if L1 has not taken it within 20 slots.</summary>
    internal async Task<L1Receipt?> TransactAsync(Run run, Address? to, Bytes data, UInt256 value = default)
    {
        L1Receipt? receipt = null;
        _ = await SendAsync(to, data, value) is { } hash && await run.UntilAsync(
            20, async () => (receipt = await l1.Client.GetReceiptAsync(hash, run.Token)) is not null);
        return receipt;
    }
}
