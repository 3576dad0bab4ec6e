using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>What a node's chain and its view of L1 contribute to the voting rules.</summary>
internal sealed record ChainStanding
{
    /// <summary>The certificates that the node has stored.</summary>
    internal CertifiedViews Views { get; init; } = CertifiedViews.None;

    /// <summary>The newest checkpoint that is known to be locked or on L1. The node may lack its chunks.</summary>
    internal Landmark Anchor { get; init; }

    /// <summary>The newest checkpoint that is locked or on L1, and executed here. A restart builds on it.</summary>
    internal Landmark Ground { get; init; }

    /// <summary>The newest checkpoint of the certified chain that is executed here.</summary>
    internal Landmark Top { get; init; }

    /// <summary>
    /// The executed chunks above <see cref="Top"/>, after the chunks of that checkpoint if they go on.
    /// </summary>
    internal ImmutableArray<CandidateChunk> Chunks { get; init; } = [];

    /// <summary>The slots in which the node has a flashblock or a chunk above <see cref="Top"/>, in order.</summary>
    internal ImmutableArray<ulong> Begun { get; init; } = [];

    /// <summary>The view of the chunk under construction, if it can be sealed at its newest flashblock.</summary>
    internal ViewId? Open { get; init; }

    /// <summary>The attested chunks that are not here, of slots that are not over.</summary>
    internal ImmutableArray<ChunkCertificate> Missed { get; init; } = [];

    /// <summary>The closed checkpoints that are not settled, from the newest locked one on.</summary>
    internal ImmutableArray<ClosedCheckpoint> Closed { get; init; } = [];

    /// <summary>The checkpoints of the final chain above its locks, also those that L1 rules out.</summary>
    internal ImmutableArray<CheckpointHeader> Final { get; init; } = [];

    /// <summary>The heads of certified chains of which L1 can take nothing above <see cref="Ground"/>.</summary>
    internal ImmutableArray<Hash256> RuledOut { get; init; } = [];

    /// <summary>The first slot of the certified chain above <see cref="Ground"/>; null if L1 can take none.</summary>
    internal ulong? Unposted { get; init; }

    /// <summary>The slot of a checkpoint that consumes a deposit which L1 has lost. Only health reads it.</summary>
    internal ulong? AwaitsDeposit { get; init; }

    /// <summary>Whether a decided chunk is here, and waits only for L1, its execution or a retry of that.</summary>
    internal bool IsImporting { get; init; }

    /// <summary>Whether L1's tip has a wrong body, which a lock can replace.</summary>
    internal bool HasWrongBody { get; init; }

    /// <summary>The newest L1 block that the node has read has closed the windows before this slot.</summary>
    internal ulong LandsFrom { get; init; }

    /// <summary>A settled L1 block has closed the windows of the slots before this one.</summary>
    internal ulong LapsedBefore { get; init; }

    /// <summary>
    /// Messages of earlier slots are needless, because a checkpoint of this one is locked or settled.
    /// </summary>
    internal ulong NeededFrom { get; init; }

    internal bool IsSameAs(ChainStanding other) =>
        (Views, Anchor, Ground, Top, Open, Unposted, LapsedBefore, NeededFrom, Chunks.Length)
        == (other.Views, other.Anchor, other.Ground, other.Top, other.Open, other.Unposted, other.LapsedBefore,
            other.NeededFrom, other.Chunks.Length)
        && (HasWrongBody, LandsFrom, IsImporting) == (other.HasWrongBody, other.LandsFrom, other.IsImporting)
        && Begun.SequenceEqual(other.Begun) && Closed.SequenceEqual(other.Closed)
        && RuledOut.SequenceEqual(other.RuledOut);

    /// <summary>A checkpoint by the hash of its header, and the first slot after it. The default is genesis.</summary>
    internal readonly record struct Landmark(Hash256 Hash, ulong NextSlot)
    {
        internal static Landmark Of(CheckpointHeader header) => new(header.Hash, header.Slot + 1);
    }

    /// <summary>A slot's final checkpoint, with the slots between its parent and itself.</summary>
    internal sealed record ClosedCheckpoint(CheckpointHeader Header, SkippedSlots Passed)
    {
        /// <summary>Whether it lacks a lock, and its parent has one or is settled (rule 10).</summary>
        internal bool AwaitsLock { get; init; }

        /// <summary>The slot of its parent, if L1 lacks that one and could replace a wrong body of it.</summary>
        internal ulong? UnpostedParent { get; init; }

        /// <summary>Whether it has its lock, so that a sign-off only shows that the member is there.</summary>
        internal bool IsLocked { get; init; }
    }
}
