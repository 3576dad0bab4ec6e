using System.Collections.Immutable;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.ForkChoice;

/// <summary>The chain between the last settled block and the newest one, and its tips (building-in-chunks 4). A pure state machine: not safe for several threads, no clock, no I/O.</summary>
/// <remarks>
/// <para>Chunks form a tree. Which branch is the chain follows from what is known, in this order: checkpoints on L1; locks; the newest certified proposal; certificates of chunks; which chunk came first. Every input changes the tree or
/// the list of checkpoints, then the chain is chosen anew, and what was lost and won is the difference. So no rule can forget an effect, and the chain cannot have a gap.</para>
/// <para>A checkpoint whose chunks are here is taken over without reading its data again. Whatever stands on a lost chunk goes with it.</para>
/// </remarks>
public sealed partial class ChainTips
{
    private readonly Timetable _timetable;
    private readonly ChainOptions _options;
    private readonly LandedCheckpoints _landed;
    private readonly Dictionary<Hash256, ChainNode> _nodes = [];
    private readonly Dictionary<Hash256, ChainNode> _byChunk = [];
    private readonly Dictionary<Hash256, ChunkCertificate> _earlyCertificates = [];
    private readonly Queue<Hash256> _earlyOrder = [];
    private readonly SortedDictionary<ulong, LockCertificate> _locks = [];
    private readonly HashSet<Hash256> _announced = [];

    private ulong _lockedFrom;
    private List<ChainNode> _chain = [];
    private ChainNode _root;
    private ulong? _rootSlot;
    private ulong? _checkpointedSlot;
    private ulong? _overThrough;
    private LandedCheckpoint? _waiting;
    private ChainStart _settled;

    // The newest block whose proof is in a final L1 block. Only a veto can take it back, so memory need not wait.
    private BlockId _firm;

    // The newest block that L1 has reported as beyond every veto. This chain may not have come that far.
    private BlockId _unchallenged;
    private readonly BlockId _start;
    private readonly BlockId _startProven;
    private ImmutableArray<ChainEffect>.Builder _effects = ImmutableArray.CreateBuilder<ChainEffect>();

    /// <summary>Starts at a settled block.</summary>
    /// <param name="timetable">The timetable.</param>
    /// <param name="start">The block.</param>
    /// <param name="options">Bounds; null for the defaults.</param>
    public ChainTips(Timetable timetable, ChainStart start, ChainOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(timetable);
        ArgumentNullException.ThrowIfNull(start);
        _timetable = timetable;
        _options = options ?? new ChainOptions();
        _root = new ChainNode(start.Block, null, null);
        _rootSlot = start.Slot;
        _checkpointedSlot = start.Slot;
        _nodes.Add(start.Block.Hash, _root);
        _landed = new LandedCheckpoints(start.Checkpoint, start.L1, _options.MaxL1Blocks);
        _settledL1 = new SettledL1(_options);
        _settled = start;
        _start = start.Block;
        _startProven = start.Proven ?? start.Block;
        (_ground, _top, _topNumber) = (SettledTip, SettledTip, start.Block.Number);
        Bound = start.Block;
        Tips = new TipSet(start.Block, start.Block, start.Block, start.Proven ?? start.Block, start.Finalized ?? start.Block) { Locked = start.Block };
        _firm = _unchallenged = Tips.Finalized;
    }

    /// <summary>The head of every view.</summary>
    public TipSet Tips { get; private set; }

    /// <summary>The newest L1 block that was reported; null before the first one.</summary>
    public L1BlockRef? L1Head => _landed.Head;

    /// <summary>The block at which memory starts.</summary>
    public BlockId Floor => _root.Block;

    /// <summary>Where memory would start again after a restart: the newest block that left it.</summary>
    public ChainStart Restart => _settled with { Proven = Lower(Tips.Proven), Finalized = Lower(Tips.Finalized) };

    /// <summary>Whether a checkpoint is on L1 whose chunks are not here.</summary>
    public bool IsBehindL1 => _waiting is not null;

    /// <summary>How many proven checkpoints wait for their execution.</summary>
    internal int ProvenAhead => _landed.All.Count(one => one.Number >= _waiting?.Number && one.ProvenIn is not null);

    /// <summary>Checkpoints on L1 above the settled ones, in order.</summary>
    public IReadOnlyList<LandedCheckpoint> Landed => _landed.All;

    /// <summary>Number of the earliest checkpoint on L1 that is no part of the chain; null where there is none. The next proposer has it invalidated.</summary>
    public ulong? FirstSkipped => _landed.All.FirstOrDefault(checkpoint => checkpoint.Skipped is not null)?.Number;

    /// <summary>Locked checkpoints of the chain that are not on L1, in order: who wants to may publish them.</summary>
    public IEnumerable<LockCertificate> Unpublished => Backlog;

    /// <summary>The locked checkpoint that comes next, while its blocks are not here; null for none.</summary>
    internal CheckpointHeader? MissingLocked =>
        _lacking is { } header && FindLock(header.Slot)?.Checkpoint == header ? header : null;

    /// <summary>Slot of the newest checkpoint on L1; null for none.</summary>
    public ulong? CheckpointedSlot => _checkpointedSlot;

    /// <summary>The first slot whose checkpoint the next L1 block can take without a lock.</summary>
    public ulong LandsFrom => _overThrough + 1 ?? 0;

    /// <summary>How many chunks are in memory, side branches included.</summary>
    public int Count => _nodes.Count - 1;

    /// <summary>The unsettled chunks of the chain, lowest first. Parked ones list no transactions.</summary>
    public IEnumerable<ChainChunk> Chunks => _chain.Select(node => node.Chunk!);

    /// <summary>Different slots of the chain that are not on L1.</summary>
    public int UnpublishedSlots => _chain.Where(node => node.Block.Number > Tips.Checkpointed.Number).Select(node => node.Slot).Distinct().Count();

    /// <summary>Whether the chain still lacks a checkpoint that L1 has under a number, or that is locked or certified.</summary>
    internal bool Lacks(ulong? number, CheckpointHeader header) => LastBlockOf(header) > Tips.Checkpointed.Number
        && (number is null
            ? _lacking == header
            : _landed.All.Any(landed => landed.Number == number && landed.Skipped is null && landed.Header == header));

    /// <summary>Whether a block stands on another, or is it.</summary>
    /// <param name="ancestor">Hash of the lower block.</param>
    /// <param name="descendant">Hash of the higher block.</param>
    /// <returns>False also where one of them is not in memory.</returns>
    public bool IsAncestor(in Hash256 ancestor, in Hash256 descendant)
    {
        if (!_nodes.TryGetValue(ancestor, out ChainNode? lower) || !_nodes.TryGetValue(descendant, out ChainNode? upper))
        {
            return false;
        }

        for (ChainNode? node = upper; node is not null && node.Block.Number >= lower.Block.Number; node = node.Parent)
        {
            if (node == lower)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a checkpoint cannot be lost, neither by coming late nor where L1 reorganises: it and all below it are locked, or deep in L1. Where L1 takes nothing late, that makes no difference.</summary>
    /// <param name="checkpoint">Hash of its header; zero for the chain's start.</param>
    /// <returns>False for others.</returns>
    public bool IsHeld(in Hash256 checkpoint) =>
        !PostsLate || checkpoint == _settled.CheckpointHash || Anchored.ContainsKey(checkpoint);

    /// <summary>The block on which a chunk would stand, for the rules about positions; also one on a side branch.</summary>
    /// <param name="blockHash">Hash of the block.</param>
    /// <returns>Null where it is not in memory.</returns>
    public ChunkParent? FindParent(in Hash256 blockHash) =>
        _nodes.TryGetValue(blockHash, out ChainNode? node) ? new ChunkParent(node.Block.Number, node.Block.Hash, node.Slot ?? _rootSlot, node.Chunk?.Header) : null;

    /// <summary>A chunk was re-executed and gave the block that its header names.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <returns>What was done, and what follows.</returns>
    public ChainStep Executed(ChainChunk chunk)
    {
        ArgumentNullException.ThrowIfNull(chunk);
        ChainOutcome outcome = TryAdd(chunk);
        if (outcome is ChainOutcome.Accepted)
        {
            Choose(
                _waiting is { } waiting ? new BreakReason.L1Mismatch(waiting.Number, waiting.Header.Hash, waiting.Block)
                : _nodes[chunk.Block.Hash].Certificate is { } certificate ? new BreakReason.CertifiedOtherwise(certificate)
                : null);
            Shrink();
        }

        return Step(outcome);
    }

    /// <summary>Takes blocks back, with all that stands on them. A certificate can bring them back.</summary>
    internal ChainStep GiveUp(IEnumerable<Hash256> blocks)
    {
        foreach (Hash256 block in blocks)
        {
            if (_nodes.TryGetValue(block, out ChainNode? node) && node.Chunk is { Slot: var slot })
            {
                Remove(node);
                Choose(new BreakReason.CheckpointMissing(slot, _timetable.Deadlines(slot).Orphaned));
            }
        }

        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>A chunk has a certificate. Only that of <see cref="AttestationKind.Executed"/> moves a tip.</summary>
    /// <param name="certificate">A certificate that was checked.</param>
    /// <returns>What was done, and what follows.</returns>
    public ChainStep Certified(ChunkCertificate certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        if (certificate.Attestation != AttestationKind.Executed)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.OtherKind));
        }

        if (certificate.Slot <= GroundSlot)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver));
        }

        if (!_byChunk.TryGetValue(certificate.ChunkHash, out ChainNode? node))
        {
            if (!_earlyCertificates.TryAdd(certificate.ChunkHash, certificate))
            {
                return Step(new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate));
            }

            _earlyOrder.Enqueue(certificate.ChunkHash);
            if (_earlyOrder.Count > _options.MaxEarlyCertificates)
            {
                _earlyCertificates.Remove(_earlyOrder.Dequeue());
            }

            return Step(ChainOutcome.Accepted.Instance);
        }

        if (node.Certificate is not null)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate));
        }

        Certify(node, certificate);
        Choose(new BreakReason.CertifiedOtherwise(certificate));
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>A slot's checkpoint is locked.</summary>
    /// <param name="certificate">A certificate that was checked.</param>
    /// <returns>What was done, and what follows.</returns>
    public ChainStep Locked(LockCertificate certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        ulong slot = certificate.Checkpoint.Slot;
        if (slot <= _rootSlot || IsPassed(certificate.Checkpoint))
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver));
        }

        if (_locks.ContainsKey(slot))
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate));
        }

        if (_locks.Count >= MaxCheckpoints)
        {
            // Those on L1 are remembered only in case that L1 takes them back.
            ulong oldest = _locks.First().Key;
            if (!(oldest <= _checkpointedSlot))
            {
                return Step(new ChainOutcome.LimitReached(nameof(ChainOptions.MaxProposals)));
            }

            _locks.Remove(oldest);
        }

        _locks.Add(slot, certificate);
        Choose(null);
        ForgetViews();
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>L1 moved.</summary>
    /// <param name="update">What happened.</param>
    /// <returns>What was done, and what follows.</returns>
    public ChainStep Observe(L1Update update) => Observe(update, keepsUnpublished: PostsLate);

    /// <summary>The same from a journal. Earlier releases gave up what had missed its window without a lock.</summary>
    internal ChainStep Observe(L1Update update, bool keepsUnpublished) => update switch
    {
        L1Update.Block block => ObserveBlock(block, keepsUnpublished),
        L1Update.Reorged reorged => Observe(reorged),
        L1Update.Finalized final => Observe(final),
        L1Update.Unchallenged unchallenged => Observe(unchallenged),
        _ => throw new ArgumentOutOfRangeException(nameof(update)),
    };

    private ChainStep ObserveBlock(L1Update.Block block, bool keepsUnpublished)
    {
        if (_landed.Head == block.Id)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate));
        }

        if (!_landed.Follows(block))
        {
            _effects.Add(new ChainEffect.RebuildNeeded(_landed.Floor));
            return Step(ChainOutcome.ContradictsL1.Instance);
        }

        // This block can still bring a checkpoint that expires with it.
        _lockedFrom = _options.Late.FirstOpen(_timetable.Consensus.SlotAt(block.Timestamp) ?? 0);
        _landed.Begin(block.Id);
        foreach (RollupChange change in block.Changes)
        {
            Apply(block.Id, change);
        }

        // What the next L1 block can take, which differs for what is locked.
        ConsensusTiming timing = _timetable.Consensus.Timing;
        ulong? next = _timetable.Consensus.SlotAt(block.Timestamp + timing.L1Slot);
        _lockedFrom = _options.Late.FirstOpen(next ?? 0);
        ForgetDerived();
        ForgetExpiredLocks(block.Id);
        _overThrough = next >= (ulong)timing.InclusionWindow ? next - (ulong)timing.InclusionWindow : null;
        GiveUpBefore(keepsUnpublished ? _lockedFrom : LandsFrom, block.Id);

        // What could not be had of a checkpoint is asked for again, unless this block has ruled it out.
        _fetched = default;
        if (_lacking is not null)
        {
            Choose(null);
        }

        RecordHead(block);
        Forget();

        // Earlier releases did not settle a prefix at the tip, and their journal may go on to replace it.
        SettleDeep(block.Id, open: keepsUnpublished ? null : FindOpenPrefix()?.Number);
        AnchorLocks();
        return Step(ChainOutcome.Accepted.Instance);
    }

    private ChainStep Observe(L1Update.Reorged reorged)
    {
        if (_landed.Head is not { } head || head == reorged.Ancestor)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate));
        }

        if (!_landed.Rewind(reorged.Ancestor))
        {
            _effects.Add(new ChainEffect.RebuildNeeded(_landed.Floor));
            return Step(ChainOutcome.ContradictsL1.Instance);
        }

        _settledL1.Rewind(reorged.Ancestor.Number);
        RewindExpiries(reorged.Ancestor.Number);

        // Which slots are over is for the blocks to come to say.
        _overThrough = null;
        _announced.Clear();
        Choose(new BreakReason.L1Reorged(reorged.Ancestor));
        return Step(ChainOutcome.Accepted.Instance);
    }

    private ChainStep Observe(L1Update.Finalized final)
    {
        _landed.Finalize(final.Id);
        _settledL1.SettleThrough(final.Id.Number);
        LandedCheckpoint? last = null;
        foreach (LandedCheckpoint checkpoint in _landed.All)
        {
            if (checkpoint.Skipped is not null || checkpoint.ProvenIn is not { } provenIn || provenIn.Number > final.Id.Number
                || checkpoint.LastBlock.Number > Tips.Checkpointed.Number)
            {
                break;
            }

            last = checkpoint;
        }

        if (last is null)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.NothingDue));
        }

        _firm = last.LastBlock;
        MoveFinalized(final.HasVetoes && _unchallenged.Number < _firm.Number ? _unchallenged : _firm);
        SettleThrough(last.LastBlock.Number);
        _landed.Settle(last.Number);
        AnchorLocks();
        return Step(ChainOutcome.Accepted.Instance);
    }

    private ChainStep Observe(L1Update.Unchallenged update)
    {
        BlockId last = new(LastBlockOf(update.Last), update.Last.BlockHash);
        if (last.Number <= _unchallenged.Number)
        {
            return Step(new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate));
        }

        _unchallenged = last;
        if (last.Number > _firm.Number && last.Number <= _start.Number)
        {
            // After a restart the checkpoints up to the start are not here, and their proofs move no tip.
            _firm = last;
            Choose(null);
        }

        MoveFinalized(last.Number < _firm.Number ? last : _firm);
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>The tip never moves back.</summary>
    private void MoveFinalized(BlockId to)
    {
        BlockId from = Tips.Finalized;
        if (to.Number > from.Number)
        {
            Tips = Tips with { Finalized = to };
            ReportRise(Tip.Finalized, from.Number, to.Number, _landed.All);
            _effects.Add(new ChainEffect.TipMoved(Tip.Finalized, from, to));
        }
    }

    private void Apply(L1BlockRef block, RollupChange change)
    {
        ImmutableArray<LandedCheckpoint> before = [.. _landed.All];
        if (!_landed.Apply(change))
        {
            _effects.Add(new ChainEffect.RebuildNeeded(_landed.Floor));
            return;
        }

        switch (change)
        {
            case RollupChange.CheckpointLanded landed:
                _former[landed.Header.Hash] = landed.Header;
                Overrule();
                if (_landed.All.Count > 0 && _landed.All[^1] is { Skipped: { } skipped } last && last.Number == landed.Number)
                {
                    _effects.Add(new ChainEffect.CheckpointSkipped(last.Number, last.Header, skipped));
                }

                Choose(new BreakReason.L1Mismatch(landed.Number, landed.Header.Hash, block));
                break;
            case RollupChange.CheckpointInvalidated invalidated:
                if (invalidated.RolledBackSlot is { } slot)
                {
                    _rolledBack.Add((slot, block.Number));
                }

                RemoveFrom(before, invalidated.Number);
                Choose(new BreakReason.CheckpointInvalidated(invalidated.Number, block));
                break;
            case RollupChange.ChainPruned pruned:
                RemoveFrom(before, pruned.ProvenNumber + 1);
                Choose(new BreakReason.EpochUnproven(pruned.ProvenNumber, block));
                break;
            default:
                // A proof ends the overruling of a prefix.
                Choose(before.FirstOrDefault(static one => one.Skipped == SkipReason.Overruled) is { } tip
                    ? new BreakReason.L1Mismatch(tip.Number, tip.Header.Hash, block)
                    : null);
                break;
        }
    }

    /// <summary>What L1 has removed can be posted again only with a lock, which a certified checkpoint can get.</summary>
    private void RemoveFrom(ImmutableArray<LandedCheckpoint> before, ulong number)
    {
        ForgetDerived();
        if (before.FirstOrDefault(landed => landed.Number >= number && landed.Skipped is null) is { } first
            && (!PostsLate || IsLost(first.Header)
                || (FindHeader(first.Header.Hash) is null && !IsReplayingKept))
            && first.LastBlock.Number <= Tips.Checkpointed.Number
            && _chain.Find(node => node.Block.Number == first.Header.FirstBlock) is { } node)
        {
            Remove(node);
        }
    }

    private void ForgetExpiredLocks(L1BlockRef block)
    {
        // The lock of a proven checkpoint stays until that settles, because the later locks stand on it.
        foreach (LockCertificate expired in _locks.Values.TakeWhile(held => held.Checkpoint.Slot < _lockedFrom)
            .Where(held => !_landed.All.Any(one => one.ProvenIn is not null && one.Header == held.Checkpoint)).ToArray())
        {
            _locks.Remove(expired.Checkpoint.Slot);
            _expired.Add((expired, block.Number));
            _former[expired.Checkpoint.Hash] = expired.Checkpoint;
            Choose(new BreakReason.SlotUnpublished(expired.Checkpoint.Slot, block));
        }
    }

    /// <summary>Takes back the chunks of the slots before one that L1 does not have, and will not get.</summary>
    private void GiveUpBefore(ulong slot, L1BlockRef block)
    {
        while (LowestAbove(Tips.Checkpointed.Number, IsGivenUp) is { } node)
        {
            Remove(node);
            Choose(new BreakReason.SlotUnpublished(node.Chunk!.Slot, block));
        }

        bool IsGivenUp(ChainChunk chunk) => chunk.Slot < slot && !IsAwaited(chunk.Slot)
            && (chunk.Slot < PostableFrom || !_held.Contains(chunk.Block.Hash));
    }

    /// <summary>Settles checkpoints that are as deep in L1 as the options say.</summary>
    private void SettleDeep(L1BlockRef head, ulong? open)
    {
        if (_options.SettleDepth is not { } depth || head.Number < depth)
        {
            return;
        }

        LandedCheckpoint? last = null;
        foreach (LandedCheckpoint checkpoint in _landed.All)
        {
            if (checkpoint.Skipped is not null || checkpoint.Block.Number > head.Number - depth
                || checkpoint.LastBlock.Number > Tips.Checkpointed.Number || checkpoint.Number == open)
            {
                break;
            }

            last = checkpoint;
        }

        if (last is not null && last.LastBlock.Number > _root.Block.Number)
        {
            SettleThrough(last.LastBlock.Number);
        }
    }

    /// <summary>A lock above a gap, or without its parent's lock as after a rebuild, counts once that settles.</summary>
    private void AnchorLocks()
    {
        if (BindingLocks.Any(
            held => LastBlockOf(held.Checkpoint) > Tips.Locked.Number && _held.Contains(held.Checkpoint.BlockHash)))
        {
            Choose(null);
        }
    }

    private BlockId? Lower(BlockId tip) => tip.Number < _settled.Block.Number ? tip : null;

    private void Forget()
    {
        while (_locks.Count > 0 && _locks.First().Key is var settled && settled <= _rootSlot)
        {
            _locks.Remove(settled);
        }

        _rolledBack.RemoveAll(one => one.Slot <= _rootSlot);
        _displaced.RemoveWhere(displaced => displaced <= _rootSlot);
        _voided.RemoveWhere(voided => voided <= _rootSlot);
        _disowned.RemoveWhere(header => header.Slot <= _rootSlot);
        foreach (CheckpointHeader old in _former.Values.Where(header => header.Slot <= _rootSlot).ToArray())
        {
            _former.Remove(old.Hash);
        }

        _expired.RemoveAll(one => one.Lock.Checkpoint.Slot <= _rootSlot);
        ForgetDerived();
        ForgetViews();
    }

    private ChainStep Step(ChainOutcome outcome)
    {
        if (outcome is not ChainOutcome.Ignored)
        {
            ForgetDerived();
        }

        ImmutableArray<ChainEffect> effects = _effects.ToImmutable();
        _effects = ImmutableArray.CreateBuilder<ChainEffect>();
        return new ChainStep(outcome, effects);
    }
}
