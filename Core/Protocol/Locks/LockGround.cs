using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Locks;

/// <summary>What a chunk or checkpoint stood on in the lock protocol of earlier releases. No rule reads it.</summary>
/// <param name="Slot">Its slot.</param>
/// <param name="Below">The checkpoints below it, the nearest one first.</param>
public sealed record LockGround(ulong Slot, ImmutableArray<LockStep> Below)
{
    /// <summary>What committees have said about slots in between.</summary>
    public ImmutableArray<SlotEntries> Entries { get; init; } = [];

    /// <summary>What earlier committees have said about their lock votes alone. It closes no window.</summary>
    public ImmutableArray<SlotEntries> HandOvers { get; init; } = [];

    /// <summary>The slots between it and the nearest checkpoint below.</summary>
    public SkippedSlots Skipped { get; init; }

    /// <summary>The newest earlier slot with a lock that L1 has made void; null for none.</summary>
    public ulong? NewestVoid { get; init; }

    /// <summary>Whether the member is to vote to lock it. Only <see cref="Skipped"/> matters then.</summary>
    public bool IsLockVote { get; init; }

    /// <summary>The first slot above the nearest checkpoint below; the slot itself where that is not known.</summary>
    public ulong AfterParent => Below is [{ Point.Rank: var rank }, ..] ? rank.Slot + Math.Min(rank.Chunks, 1) : Slot;

    /// <summary>Hash of the nearest checkpoint below; null where it is not known, or L1 has the slot itself.</summary>
    public Hash256? Parent => Below is [{ Point: var point }, ..] && point.Rank.Slot < Slot ? point.Hash : null;

    /// <summary>The first epoch that may have a lock.</summary>
    public ulong OpenFrom { get; init; }

    /// <summary>The first slot whose checkpoint L1 still takes without a lock.</summary>
    public ulong LandsFrom { get; init; }

    /// <summary>The first slot that is passed by and can still get to L1 by itself; the slot itself where there is none.</summary>
    public ulong FirstOpen => Math.Min(Slot, Math.Max(LandsFrom, AfterParent));

    /// <summary>Whether it is a checkpoint, which may get to L1 as soon as a quorum attests it.</summary>
    public bool IsCheckpoint { get; init; }

    /// <summary>Whether it is a prefix. That can get to L1 like a checkpoint, and is never locked.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>Of a sealed chunk: the checkpoint that ends with it, if the node lets members attest that.</summary>
    public CheckpointHeader? Prefix { get; init; }
}
