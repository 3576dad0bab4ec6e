using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Transactions;

namespace Cloud.L1.Sending;

/// <summary>What a transaction is to do. The transaction manager adds nonce, gas limit and prices.</summary>
/// <param name="To">Whom it calls; null creates a contract.</param>
/// <param name="Data">Calldata, or creation code.</param>
/// <param name="Value">Wei sent along.</param>
public sealed record L1Request(Address? To, Bytes Data, UInt256 Value = default)
{
    /// <summary>Its blobs; null for none.</summary>
    public BlobSidecar? Sidecar { get; init; }

    /// <summary>A fixed gas limit, with which it is sent without a simulation; null to estimate it.</summary>
    public ulong? GasLimit { get; init; }

    /// <summary>
    /// Names a step that must be paid for once, such as "fund the keeper"; empty for none. Where the sender's journal
    /// knows the same request under the same name, its transaction is resumed, or its receipt is returned.
    /// </summary>
    public string Name { get; init; } = "";

    /// <summary>Gets the hash of each transaction that is signed for it. Nothing is sent until it returns.</summary>
    internal Action<Hash256>? Signed { get; init; }

    /// <summary>The request as a call, for a simulation.</summary>
    /// <param name="from">Who would pay.</param>
    /// <returns>The call.</returns>
    public L1Call ToCall(Address from) =>
        new(To ?? default, Data, from, Value, Sidecar?.VersionedHashes ?? []) { IsCreation = To is null };
}
