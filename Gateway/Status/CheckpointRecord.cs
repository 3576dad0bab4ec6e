using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Settlement.Costs;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;

namespace Cloud.Gateway.Status;

/// <summary>What is known of a slot's checkpoint. It is stored with its slot.</summary>
internal sealed class CheckpointRecord
{
    public required Hash256 Hash { get; init; }

    public required ulong Slot { get; init; }

    public required ulong FirstBlock { get; init; }

    public required BlockId LastBlock { get; init; }

    public required ulong GasUsed { get; init; }

    public required Hash256 StateRoot { get; init; }

    /// <summary>Null while only its blocks and its event on L1 are known. Its blobs have it.</summary>
    public CheckpointHeader? Header { get; set; }

    public DateTimeOffset? ProposedAt { get; set; }

    /// <summary>When its quorum's attestations came to the node.</summary>
    public DateTimeOffset? AttestedAt { get; set; }

    public LockCertificate? Lock { get; set; }

    public DateTimeOffset? LockedAt { get; set; }

    public ulong? Number { get; set; }

    public SkipReason? Skipped { get; set; }

    public bool IsOnL1 { get; set; }

    public bool IsInvalidated { get; set; }

    public L1BlockRef? LandedIn { get; set; }

    public DateTimeOffset? LandedAt { get; set; }

    public PostedCheckpoint? Posted { get; set; }

    public PostingCost? Cost { get; set; }

    /// <summary>As the publisher had them last. Its own history is short.</summary>
    public ImmutableArray<AttemptDocument> Attempts { get; set; } = [];

    public L1BlockRef? ProvenIn { get; set; }

    public DateTimeOffset? ProvenAt { get; set; }

    /// <summary>Whether an earlier process has emitted its landing.</summary>
    [JsonIgnore]
    public bool IsRestored { get; set; } = true;

    /// <summary>Whether L1 was asked for its cost since it was read from disk. L1 may have expired that.</summary>
    [JsonIgnore]
    public bool IsCostAsked { get; set; }

    /// <summary>The document that was told last.</summary>
    [JsonIgnore]
    public CheckpointDocument? Told { get; set; }

    public uint Chunks => (uint)(LastBlock.Number + 1 - FirstBlock);

    /// <summary>What finds it: its own hash, and those of its transaction and its block on L1.</summary>
    public Hash256?[] Hashes() => [Hash, Posted?.Transaction, LandedIn?.Hash];

    /// <summary>L1 no longer has it.</summary>
    public void Unpost() =>
        (IsOnL1, LandedIn, LandedAt, Posted, Cost, ProvenIn, ProvenAt) = (false, null, null, null, null, null, null);
}
