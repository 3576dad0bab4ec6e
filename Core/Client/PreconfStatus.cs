using System.Numerics;
using Nethereum.RPC.Eth.DTOs;

namespace Cloud.Client;

/// <summary>How far a transaction has come. From <see cref="Pending"/> on, each includes those before it.</summary>
public enum PreconfStatus
{
    /// <summary>It has left the mempool without running.</summary>
    Dropped,

    /// <summary>It is in the mempool.</summary>
    Pending,

    /// <summary>A quorum has its certified batch.</summary>
    Stored,

    /// <summary>A quorum has accepted a list with that batch.</summary>
    Ordered,

    /// <summary>The proposer has signed its flashblock.</summary>
    Preconfirmed,

    /// <summary>The proposer has signed its block.</summary>
    Proposed,

    /// <summary>A quorum has executed it.</summary>
    Attested,

    /// <summary>A quorum has committed its slot.</summary>
    Committed,

    /// <summary>A quorum has stored and locked its checkpoint.</summary>
    Locked,

    /// <summary>L1 has its checkpoint.</summary>
    Checkpointed,

    /// <summary>L1 has a proof of it.</summary>
    Proven,

    /// <summary>No veto and no reorganisation can take it back.</summary>
    Finalized,
}

/// <summary>What signatures show of a transaction.</summary>
/// <param name="Hash">The transaction.</param>
/// <param name="Status">The status that was checked.</param>
/// <param name="Succeeded">False if it has reverted.</param>
/// <param name="From">Its sender; null if the proof has only its hash.</param>
/// <param name="Logs">Its logs, with address, topics and data. <c>DecodeAllEvents</c> takes them.</param>
public sealed record VerifiedReceipt(
    string Hash, PreconfStatus Status, bool Succeeded, string? From, IReadOnlyList<FilterLog> Logs)
{
    /// <summary>Its receiver, in lower case; null as for the sender, and for a creation.</summary>
    public string? To { get; init; }

    /// <summary>The wei that it pays; null as for the sender.</summary>
    public BigInteger? Value { get; init; }

    /// <summary>Its calldata in hex; null as for the sender.</summary>
    public string? Input { get; init; }
}
