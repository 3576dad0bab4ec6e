using System.Collections.Immutable;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Replica.ForkChoice;

// The backlog: locked checkpoints that wait for L1. The older ones are parked. Their blocks go to disk, and the tree
// keeps only their headers, without side branches.
public sealed partial class ChainTips
{
    // The last block of the newest parked checkpoint; null once that is settled.
    private ChainNode? _parked;

    // The node asks for these after each flashblock, so they are kept until an input changes the chain.
    private Dictionary<Hash256, CheckpointHeader>? _anchored;
    private Dictionary<Hash256, CheckpointHeader>? _named;
    private readonly Dictionary<Hash256, bool> _ruledOut = [];
    private ImmutableArray<LockCertificate>? _backlog;

    /// <summary>The newest block that is settled or parked.</summary>
    internal BlockId Ground => (_parked ?? _root).Block;

    /// <summary>The locked checkpoints of the chain that are not on L1, in order.</summary>
    internal ImmutableArray<LockCertificate> Backlog => _backlog ??= FindBacklog();

    /// <summary>Whether the committee has locked blocks above the head, so that a slot built here is lost.</summary>
    internal bool IsBehindLocks => _options.BacklogSlots > 0
        && (MissingLocked is not null || HasLockFrom((_chain.Count > 0 ? _chain[^1].Slot : _rootSlot) + 1 ?? 0));

    private ulong? GroundSlot => _parked?.Slot ?? _rootSlot;

    private int UnparkedCount => Count - (int)(Ground.Number - _root.Block.Number);

    /// <summary>Slots in which L1 makes the blocks that settle one.</summary>
    private ulong SettlingSlots
    {
        get
        {
            ConsensusTiming timing = _timetable.Consensus.Timing;
            return (ulong)Math.Ceiling(timing.L1Slot * (_options.SettleDepth ?? 0) / timing.Slot);
        }
    }

    /// <summary>Most locks. A whole backlog can be landed and unsettled below a new one.</summary>
    private long MaxCheckpoints => _options.MaxProposals
        + (_options.BacklogSlots == 0 ? 0 : (long)((2 * _options.BacklogSlots) + SettlingSlots));

    /// <summary>The locked checkpoints that descend from the settled one through locked ones, by their hash.</summary>
    private Dictionary<Hash256, CheckpointHeader> Anchored => _anchored ??= FindAnchored();

    /// <summary>The checkpoints that are locked or on L1, by their hash.</summary>
    private Dictionary<Hash256, CheckpointHeader> Named => _named ??= _locks.Values
        .Select(static held => held.Checkpoint)
        .Concat(_landed.All.Where(static landed => landed.Skipped is null).Select(static landed => landed.Header))
        .DistinctBy(static header => header.Hash).ToDictionary(static header => header.Hash);

    /// <summary>How far the locks are here; null while the node is behind L1, which may have them all.</summary>
    internal LockCoverage? FindLockCoverage()
    {
        ulong from = (Anchored.Count > 0 ? Anchored.Values.Max(static header => header.Slot) : _rootSlot) + 1 ?? 0;
        return IsBehindL1 ? null : new LockCoverage(from, HasLockFrom(from));
    }

    /// <summary>The lock of a slot that is not settled; null for none.</summary>
    internal LockCertificate? FindLock(ulong slot) => _locks.GetValueOrDefault(slot);

    /// <summary>Whether a block is parked.</summary>
    internal bool IsParked(in Hash256 block) =>
        _nodes.TryGetValue(block, out ChainNode? node) && node != _root && node.Block.Number <= Ground.Number;

    /// <summary>The chunks of the chain above a block number, lowest first.</summary>
    internal ImmutableArray<ChainChunk> ChunksAbove(ulong number) => Between(number, Tips.Proposed.Number);

    /// <summary>Finds the newest checkpoint of the backlog that can be parked.</summary>
    /// <param name="inbox">The inbox at L1's head; null if the node has not heard from L1 since its start.</param>
    /// <returns>Its slot, for <see cref="Park"/>; null for none.</returns>
    internal ulong? FindParkable(Inbox? inbox)
    {
        if (_options.BacklogSlots == 0 || Backlog is not [.., { Checkpoint.Slot: var newest }])
        {
            return null;
        }

        // Proposers and validators work on a slot's chunks until its inclusion window ends.
        ulong window = (ulong)_timetable.Consensus.Timing.InclusionWindow;
        Hash256 consumed = _parked?.Chunk!.Header.InHash ?? _settled.InHash;
        ulong? through = null;
        foreach (CheckpointHeader header in Backlog.Select(static held => held.Checkpoint))
        {
            ulong depth = newest - header.Slot;
            if (header.Slot <= GroundSlot || !_held.Contains(header.BlockHash))
            {
                continue;
            }

            if (depth <= window || (header.InHash != consumed && !AreDepositsFirm(header.InHash, depth - window)))
            {
                break;
            }

            (through, consumed) = (header.Slot, header.InHash);
        }

        return through;

        // A displaced deposit costs a rebuild once its block is parked. But an L1 that is silent settles nothing, and
        // waiting for it would keep the whole backlog in memory.
        bool AreDepositsFirm(in Hash256 inHash, ulong waited) => _settledL1.Newest?.Inbox.CountAt(in inHash) is not null
            || (waited > SettlingSlots && (inbox is null || inbox.CountAt(in inHash) is not null));
    }

    /// <summary>Parks the locked checkpoint of a slot, and all below it.</summary>
    internal ChainStep Park(ulong slot)
    {
        if (slot <= GroundSlot || FindLock(slot) is not { } held
            || !_nodes.TryGetValue(held.Checkpoint.BlockHash, out ChainNode? last) || !IsIn(_chain, last))
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.NothingDue));
        }

        ChainNode below = _parked ?? _root;
        _effects.Add(new ChainEffect.Parked(Between(below.Block.Number, last.Block.Number)));
        foreach (ChainNode step in PathTo(last, below))
        {
            RemoveChildrenBut(below, step);
            below = step;
        }

        _parked = last;
        Forget();
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>Forgets the transactions of a parked chunk that is on disk.</summary>
    /// <param name="outline">The chunk without them, which later effects carry.</param>
    /// <returns>The chunk's certificate; null if it never came.</returns>
    internal ChunkCertificate? Release(ChainChunk outline)
    {
        if (!_nodes.TryGetValue(outline.Block.Hash, out ChainNode? node))
        {
            return null;
        }

        _byChunk.Remove(node.Chunk!.Header.Hash);
        node.Chunk = outline;
        return node.Certificate;
    }

    private bool IsIn(List<ChainNode> chain, ChainNode node) =>
        chain.ElementAtOrDefault((int)(node.Block.Number - _root.Block.Number) - 1) == node;

    private bool HasLockFrom(ulong slot) => _locks.Values.Any(
        held => held.Checkpoint.Slot >= Math.Max(slot, _lockedFrom) && !IsRuledOut(held.Checkpoint.Hash));

    private void ForgetDerived()
    {
        (_anchored, _named, _backlog) = (null, null, null);
        _ruledOut.Clear();
    }

    private Dictionary<Hash256, CheckpointHeader> FindAnchored()
    {
        Dictionary<Hash256, CheckpointHeader> anchored = [];
        foreach (CheckpointHeader header in _locks.Values.Select(static held => held.Checkpoint))
        {
            if (header.Parent == _settled.CheckpointHash || anchored.ContainsKey(header.Parent))
            {
                anchored.Add(header.Hash, header);
            }
        }

        return anchored;
    }

    private ImmutableArray<LockCertificate> FindBacklog() =>
    [
        .. _locks.Values.Where(held => held.Checkpoint.FirstBlock > Tips.Checkpointed.Number
            && LastBlockOf(held.Checkpoint) <= Bound.Number && IsInChain(held.Checkpoint)),
    ];
}
