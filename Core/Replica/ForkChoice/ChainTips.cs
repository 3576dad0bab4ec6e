using System.Collections.Immutable;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Settlement.L1Events;
using static Cloud.Protocol.Voting.ChainStanding;

namespace Cloud.Replica.ForkChoice;

/// <summary>The fork choice, and the tips of the chosen chain. A state machine without threads, clock or I/O.</summary>
/// <remarks>
/// <para>
/// What is known is in <see cref="Tree"/>, <see cref="Checkpoints"/> and <see cref="L1"/>. Others read these, and only
/// this class changes them. After each input <see cref="Choose"/> selects the chain anew, and reports the difference.
/// So no rule can forget an effect, and the chain cannot have a gap.
/// </para>
/// <para>
/// No deadline takes a chunk back. A certificate that passes it does, or L1, or a quorum's skips if it breaks the order
/// of batches. Whatever stands on a lost chunk goes with it.
/// </para>
/// </remarks>
internal sealed class ChainTips
{
    private readonly Timetable _timetable;
    private readonly ChainOptions _options;
    private readonly ChainEffects _effects;
    private HeldChain _held;

    // The checkpoints on L1 whose chunks were asked for, and the same for the one above L1.
    private readonly HashSet<Hash256> _fetchedLanded = [];
    private Hash256 _fetchedHeld;

    // The node asks for it after each flashblock, so it is kept until an input changes the chain.
    private ImmutableArray<LockCertificate>? _backlog;

    /// <summary>Starts at a settled block.</summary>
    internal ChainTips(Timetable timetable, ChainStart start, ChainOptions? options = null)
    {
        _timetable = timetable;
        _options = options ?? new ChainOptions();
        Tree = new ChunkTree(start, _options.MaxEarlyCertificates);
        L1 = new L1View(timetable.Consensus, start, _options);
        Checkpoints = new KnownCheckpoints(L1, _options);
        _effects = new ChainEffects(Tree, Checkpoints, L1, timetable.Consensus);
        _held = new HeldChain(Tree.Root, L1.SettledTip);
        (Bound, CheckpointedSlot) = (start.Block, start.Slot);
        Tips = new(start.Block, start.Block, start.Block, start.Proven ?? start.Block, start.Finalized ?? start.Block)
        {
            Locked = start.Block,
        };
    }

    internal ChunkTree Tree { get; }

    internal KnownCheckpoints Checkpoints { get; }

    internal L1View L1 { get; }

    /// <summary>The head of every view.</summary>
    internal TipSet Tips { get; private set; }

    /// <summary>The newest block that is locked or on L1, also where users are not told so yet.</summary>
    internal BlockId Bound { get; private set; }

    /// <summary>Slot of the newest checkpoint on L1 that is here; null for none.</summary>
    internal ulong? CheckpointedSlot { get; private set; }

    /// <summary>The last block that may be shown as locked.</summary>
    /// <remarks>
    /// After a gap, the committee may have given a checkpoint up (rule 11) whose lock one faulty member has. L1 takes
    /// whichever comes first, so no lock above the gap is a promise until L1 has settled the matter.
    /// </remarks>
    internal ulong LastBeforeGap { get; private set; } = ulong.MaxValue;

    /// <summary>Whether the records that a compaction has kept are replayed. No chunk goes for being passed.</summary>
    /// <remarks>All their chunks were in the tree, but the certificate or L1 block that held one may be gone.</remarks>
    internal bool IsReplayingKept { get; set; }

    /// <summary>The block at which memory starts.</summary>
    internal BlockId Floor => Tree.Root.Block;

    /// <summary>Where memory would start again after a restart: the newest block that left it.</summary>
    internal ChainStart Restart => L1.Settled with { Proven = Lower(Tips.Proven), Finalized = Lower(Tips.Finalized) };

    /// <inheritdoc cref="L1View.Landed"/>
    internal IReadOnlyList<LandedCheckpoint> Landed => L1.Landed;

    /// <summary>The number of the first landed checkpoint that is skipped. The next proposer invalidates it.</summary>
    internal ulong? FirstSkipped => Landed.FirstOrDefault(static landed => landed.Skipped is not null)?.Number;

    /// <summary>Whether a checkpoint is on L1 whose chunks are not here.</summary>
    internal bool IsBehindL1 => L1.Missing is not null;

    /// <summary>The locked checkpoint that comes next, while its blocks are not here; null for none.</summary>
    internal CheckpointHeader? MissingLocked => _held.Lacking is { } next && Checkpoints.IsLocked(next) ? next : null;

    /// <summary>Whether the committee has locked blocks above the head, so that a slot built here is lost.</summary>
    internal bool IsBehindLocks =>
        _options.BacklogSlots > 0 && (MissingLocked is not null || Checkpoints.HasLockFrom(Tree.Head.Slot + 1 ?? 0));

    /// <summary>The locked checkpoints of the chain that are not on L1, in order.</summary>
    internal ImmutableArray<LockCertificate> Backlog => _backlog ??=
    [
        .. Checkpoints.Locks.Where(held => held.Checkpoint.FirstBlock > Tips.Checkpointed.Number
            && held.Checkpoint.LastBlock <= Bound.Number && IsInChain(held.Checkpoint)),
    ];

    /// <summary>Different slots of the chain that are not on L1.</summary>
    internal int UnpublishedSlots => Tree.Chain
        .Where(node => node.Block.Number > Tips.Checkpointed.Number).DistinctBy(static node => node.Slot).Count();

    /// <summary>The newest commit certificate whose chunks are all in the chain.</summary>
    internal ViewCertificate? Final => Checkpoints.Views.All.LastOrDefault(
        known => known.IsCommit && Checkpoints.FindHeader(known.Proposal.Head) is { } head && IsInChain(head));

    /// <summary>The newest block that is final, locked or on L1. Where L1 takes nothing late, only L1 counts.</summary>
    internal BlockId Committed => !L1.PostsLate ? Tips.Checkpointed
        : Final is { } commits && Checkpoints.FindHeader(commits.Proposal.Head) is { } final
            && final.LastBlock > Bound.Number
            ? new BlockId(final.LastBlock, final.BlockHash)
            : Bound;

    /// <summary>The chunks of the chain that no certified proposal has, lowest first.</summary>
    internal ImmutableArray<ChainChunk> Uncertified => ChunksAbove(_held.Last.Block.Number);

    /// <summary>Slots in which L1 makes the blocks that settle one.</summary>
    private ulong SettlingSlots => (ulong)Math.Ceiling(Timing.L1Slot * (_options.SettleDepth ?? 0) / Timing.Slot);

    private ConsensusTiming Timing => _timetable.Consensus.Timing;

    /// <summary>The block on which a chunk would stand, also one on a side branch; null if it is not here.</summary>
    internal ChunkParent? FindParent(in Hash256 block) => Tree.Find(block)?.Position;

    internal bool IsParked(in Hash256 block) =>
        Tree.Find(block) is { Chunk: not null } node && node.Block.Number <= Tree.Ground.Block.Number;

    /// <summary>The chunks of the chain above a block number, lowest first. Parked ones list no transactions.</summary>
    internal ImmutableArray<ChainChunk> ChunksAbove(ulong number) => Tree.Between(number, Tips.Proposed.Number);

    /// <summary>Whether the chain lacks a checkpoint: one of L1, by its number, or the next above L1.</summary>
    internal bool Lacks(ulong? number, CheckpointHeader header) => header.LastBlock > Tips.Checkpointed.Number
        && (number is null
            ? _held.Lacking == header
            : L1.Sound.Any(landed => landed.Number == number && landed.Header == header));

    /// <summary>The locked or certified checkpoint that ends with a block; null for none.</summary>
    internal CheckpointHeader? FindEndingWith(Hash256 block) =>
        Tree.Find(block)?.Chunk?.Slot is { } slot && Checkpoints.FindLock(slot)?.Checkpoint is { } locked
        && locked.BlockHash == block
            ? locked
            : Checkpoints.Views.All.SelectMany(static known => known.Proposal.Checkpoints)
                .LastOrDefault(header => header.BlockHash == block);

    /// <summary>Whether the certified chain has left a slot behind.</summary>
    internal bool IsOver(ulong slot) => IsOver(slot, _held.PassedBefore);

    /// <summary>The same if no proposal can adopt its chunks either. Votes alone can still be skipped.</summary>
    internal bool IsOverForGood(ulong slot)
    {
        ulong final = Math.Max(_held.Ground.NextSlot, Checkpoints.Views.NewestCommit?.Proposal.Next.Slot ?? 0);
        return !IsReplayingKept && IsOver(slot, Math.Min(_held.PassedBefore, final));
    }

    /// <summary>What the chain contributes to the voting rules.</summary>
    /// <param name="pending">The slots of the chunks under construction above the head.</param>
    /// <param name="recent">The first slot in which a sign-off still counts for a member's record.</param>
    internal ChainStanding FindStanding(IEnumerable<ulong> pending, ulong recent)
    {
        // The chunks of the top checkpoint count too where its slot goes on, because its next header has them all.
        ImmutableArray<ChainChunk> above = Uncertified;
        ImmutableArray<ChainChunk> chunks =
            above is [{ Index: > 0 and var index }, ..] ? ChunksAbove(_held.Last.Block.Number - index) : above;
        CertifiedViews views = Checkpoints.Views;
        (Landmark anchor, Landmark ground) = (Checkpoints.Anchor, _held.Ground);
        Hash256 head = views.Newest?.Proposal is { } newest && newest.View.Slot >= anchor.NextSlot
            ? newest.Head
            : anchor.Hash;
        ulong lapsedBefore = L1.PostsLate ? L1.SettledState?.LandsFrom ?? 0 : L1.LandsFrom;
        return new ChainStanding
        {
            Views = views,
            Anchor = anchor,
            Ground = ground,
            Top = _held.Top,
            Chunks = [.. chunks.Select(static chunk => new CandidateChunk(chunk.Header, chunk.Block.Hash))],
            Begun =
            [
                .. above.Select(static chunk => chunk.Slot).Concat(pending).Where(slot => !IsOver(slot)).Distinct(),
            ],
            Missed = [.. Tree.EarlyCertificates.Where(attested => !IsOver(attested.Slot))],
            Closed = Checkpoints.FindSignable(recent),
            Final = [.. Checkpoints.Final],
            RuledOut = [.. views.All.Select(static one => one.Proposal.Head).Distinct().Where(IsWhollyRuledOut)],
            Unposted = head == ground.Hash || IsWhollyRuledOut(head) || IsBehindL1
                ? null
                : Checkpoints.FindFirstAbove(ground, head)?.Slot ?? ground.NextSlot,
            LapsedBefore = IsBehindL1 ? 0 : lapsedBefore,
            HasWrongBody = L1.Landed is [.., { Skipped: SkipReason.UnreadableData }],
            LandsFrom = L1.LandsFrom,
            NeededFrom = Checkpoints.NeededFrom,
        };

        // Whether a restart would lose nothing of a chain that L1 can still take (rule 11).
        bool IsWhollyRuledOut(Hash256 checkpoint) => Checkpoints.IsRuledOutAbove(ground, checkpoint);
    }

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
        ulong window = (ulong)Timing.InclusionWindow;
        Hash256 consumed = Tree.Parked?.Chunk!.Header.InHash ?? L1.Settled.InHash;
        ulong? through = null;
        foreach (CheckpointHeader header in Backlog.Select(static held => held.Checkpoint))
        {
            ulong depth = newest - header.Slot;
            if (header.Slot <= Tree.Ground.Slot || !_held.Has(header.BlockHash))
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
        bool AreDepositsFirm(in Hash256 inHash, ulong waited) => L1.SettledState?.Inbox.CountAt(in inHash) is not null
            || (waited > SettlingSlots && (inbox is null || inbox.CountAt(in inHash) is not null));
    }

    // Inputs from the node and the committee. Certificates were checked before.

    /// <summary>A chunk was re-executed and gave the block that its header names.</summary>
    internal ChainStep Executed(ChainChunk chunk)
    {
        ChainOutcome outcome = TryAdd(chunk);
        if (outcome is ChainOutcome.Accepted)
        {
            Choose(
                L1.Missing is { } one ? new BreakReason.L1Mismatch(one.Number, one.Header.Hash, one.Block)
                : Tree.Find(chunk.Block.Hash)!.Certificate is { } quorum ? new BreakReason.CertifiedOtherwise(quorum)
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
            if (Tree.Find(block) is { Chunk.Slot: var slot } node)
            {
                Tree.Remove(node);
                Choose(new BreakReason.CheckpointMissing(slot, _timetable.Deadlines(slot).Orphaned));
            }
        }

        return Accept();
    }

    /// <summary>A chunk has a certificate. Only that of <see cref="AttestationKind.Executed"/> moves a tip.</summary>
    internal ChainStep Certified(ChunkCertificate certificate)
    {
        if (certificate.Attestation != AttestationKind.Executed)
        {
            return Ignore(ChainIgnoreReason.OtherKind);
        }

        if (certificate.Slot <= Tree.Ground.Slot)
        {
            return Ignore(ChainIgnoreReason.SlotOver);
        }

        if (!Tree.TryCertify(certificate, out bool isEarly))
        {
            return Ignore(ChainIgnoreReason.Duplicate);
        }

        if (!isEarly)
        {
            Choose(new BreakReason.CertifiedOtherwise(certificate));
        }

        return Accept();
    }

    /// <summary>A proposal has a quorum's votes or commits.</summary>
    internal ChainStep Agreed(ViewCertificate certificate)
    {
        ChainOutcome outcome = Checkpoints.Add(certificate);
        if (outcome is ChainOutcome.Accepted)
        {
            Choose(null);
            Forget();
        }

        return Step(outcome);
    }

    /// <summary>A slot's checkpoint is locked.</summary>
    internal ChainStep Locked(LockCertificate certificate)
    {
        // A whole backlog can be landed and unsettled below a new one.
        long backlog = _options.BacklogSlots == 0 ? 0 : (long)((2 * _options.BacklogSlots) + SettlingSlots);
        ChainOutcome outcome = Checkpoints.Add(certificate, _options.MaxProposals + backlog, CheckpointedSlot);
        if (outcome is ChainOutcome.Accepted)
        {
            Choose(null);
            Checkpoints.ForgetNeedlessViews();
        }

        return Step(outcome);
    }

    /// <summary>Parks the locked checkpoint of a slot, and all below it.</summary>
    internal ChainStep Park(ulong slot)
    {
        if (slot <= Tree.Ground.Slot || Checkpoints.FindLock(slot) is not { } held
            || Tree.FindInChain(held.Checkpoint.BlockHash) is not { } last)
        {
            return Ignore(ChainIgnoreReason.NothingDue);
        }

        _effects.Add(new ChainEffect.Parked(Tree.Park(last)));
        Forget();
        return Accept();
    }

    /// <summary>Rules out a checkpoint, and abandons its chunks with all that builds on them.</summary>
    internal ChainStep Displace(BreakReason.DepositsReorged reason)
    {
        Checkpoints.Displace(reason.Slot);
        Tree.RemoveWhere(node => node.Block.Number > Tips.Checkpointed.Number && node.Slot == reason.Slot);
        Choose(reason);
        return Accept();
    }

    /// <summary>Rules out a checkpoint that a repair has left behind, and all that is certified on top of it.</summary>
    internal ChainStep Void(CheckpointHeader checkpoint, bool isAdopted)
    {
        Checkpoints.Void(checkpoint, isAdopted);
        Choose(null);
        return Accept();
    }

    /// <summary>The chain knows all that it knew at the compaction.</summary>
    internal ChainStep EndReplayOfKept()
    {
        IsReplayingKept = false;
        Choose(null);
        return Accept();
    }

    // Inputs from L1.

    /// <summary>L1 moved.</summary>
    internal ChainStep Observe(L1Update update) => Observe(update, keepsUnpublished: L1.PostsLate);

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
        if (L1.Head == block.Id)
        {
            return Ignore(ChainIgnoreReason.Duplicate);
        }

        if (!L1.TryBegin(block))
        {
            _effects.Add(new ChainEffect.RebuildNeeded(L1.Floor));
            return Step(ChainOutcome.ContradictsL1.Instance);
        }

        foreach (RollupChange change in block.Changes)
        {
            Apply(block.Id, change);
        }

        L1.ExpireLocks(block);
        ForgetDerived();
        foreach (LockCertificate expired in Checkpoints.FindExpired())
        {
            Checkpoints.Expire(expired, block.Id.Number);
            Choose(new BreakReason.SlotUnpublished(expired.Checkpoint.Slot, block.Id));
        }

        L1.CloseWindows(block);
        GiveUpBefore(keepsUnpublished ? L1.LockedFrom : L1.LandsFrom, block.Id);

        // What could not be had of a checkpoint is asked for again, unless this block has ruled it out.
        _fetchedHeld = default;
        if (_held.Lacking is not null)
        {
            Choose(null);
        }

        L1.End(block);
        Forget();

        // Earlier releases did not settle a prefix at the tip, and their journal may go on to replace it.
        SettleDeep(block.Id, open: keepsUnpublished ? null : Checkpoints.OpenPrefix?.Number);
        AnchorLocks();
        return Accept();
    }

    private ChainStep Observe(L1Update.Reorged reorged)
    {
        if (L1.Head is not { } head || head == reorged.Ancestor)
        {
            return Ignore(ChainIgnoreReason.Duplicate);
        }

        if (!L1.TryRewind(reorged.Ancestor))
        {
            _effects.Add(new ChainEffect.RebuildNeeded(L1.Floor));
            return Step(ChainOutcome.ContradictsL1.Instance);
        }

        Checkpoints.RewindExpiries(reorged.Ancestor.Number);
        _fetchedLanded.Clear();
        Choose(new BreakReason.L1Reorged(reorged.Ancestor));
        return Accept();
    }

    private ChainStep Observe(L1Update.Finalized final)
    {
        if (L1.Finalize(final.Id, Tips.Checkpointed.Number) is not { } last)
        {
            return Ignore(ChainIgnoreReason.NothingDue);
        }

        MoveFinalized(L1.FindFinalized(final.HasVetoes));
        SettleThrough(last);
        L1.ForgetThrough(last);
        AnchorLocks();
        return Accept();
    }

    private ChainStep Observe(L1Update.Unchallenged update)
    {
        if (!L1.TryUnchallenge(new BlockId(update.Last.LastBlock, update.Last.BlockHash), out bool isNewlyProven))
        {
            return Ignore(ChainIgnoreReason.Duplicate);
        }

        if (isNewlyProven)
        {
            Choose(null);
        }

        MoveFinalized(L1.FindFinalized(hasVetoes: true));
        return Accept();
    }

    /// <summary>The tip never moves back.</summary>
    private void MoveFinalized(BlockId to)
    {
        BlockId from = Tips.Finalized;
        if (to.Number > from.Number)
        {
            Tips = Tips with { Finalized = to };
            _effects.AddRise(Tip.Finalized, from.Number, to.Number);
            _effects.Add(new ChainEffect.TipMoved(Tip.Finalized, from, to));
        }
    }

    private void Apply(L1BlockRef block, RollupChange change)
    {
        ImmutableArray<LandedCheckpoint> before = [.. L1.Landed];
        if (!L1.TryApply(change))
        {
            _effects.Add(new ChainEffect.RebuildNeeded(L1.Floor));
            return;
        }

        switch (change)
        {
            case RollupChange.CheckpointLanded landed:
                Checkpoints.Remember(landed.Header);
                L1.Overrule(Checkpoints.Overruled);
                if (L1.Landed is [.., { Skipped: { } skipped } last] && last.Number == landed.Number)
                {
                    _effects.Add(new ChainEffect.CheckpointSkipped(last.Number, last.Header, skipped));
                }

                Choose(new BreakReason.L1Mismatch(landed.Number, landed.Header.Hash, block));
                break;
            case RollupChange.CheckpointInvalidated invalidated:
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

    /// <summary>What L1 has removed can return only with a lock, which a certified checkpoint can get.</summary>
    private void RemoveFrom(ImmutableArray<LandedCheckpoint> before, ulong number)
    {
        ForgetDerived();
        if (before.FirstOrDefault(landed => landed.Number >= number && landed.Skipped is null) is { } first
            && (!L1.PostsLate || Checkpoints.IsLost(first.Header)
                || (Checkpoints.FindHeader(first.Header.Hash) is null && !IsReplayingKept))
            && first.LastBlock.Number <= Tips.Checkpointed.Number
            && Tree.FindAt(Tree.Chain, first.Header.FirstBlock) is { } node)
        {
            Tree.Remove(node);
        }
    }

    /// <summary>Takes back the chunks of the slots before one that L1 does not have, and will not get.</summary>
    private void GiveUpBefore(ulong slot, L1BlockRef block)
    {
        while (Tree.FindLowestAbove(Tips.Checkpointed.Number, IsGivenUp) is { } node)
        {
            Tree.Remove(node);
            Choose(new BreakReason.SlotUnpublished(node.Chunk!.Slot, block));
        }

        bool IsGivenUp(ChainChunk chunk) => chunk.Slot < slot && !IsAwaited(chunk.Slot)
            && (chunk.Slot < L1.PostableFrom || !_held.Has(chunk.Block.Hash));
    }

    /// <summary>A lock above a gap, or without its parent's as after a rebuild, counts once that settles.</summary>
    private void AnchorLocks()
    {
        if (Checkpoints.BindingLocks.Any(
            held => held.Checkpoint.LastBlock > Tips.Locked.Number && _held.Has(held.Checkpoint.BlockHash)))
        {
            Choose(null);
        }
    }

    // The choice.

    private ChainOutcome TryAdd(ChainChunk chunk)
    {
        if (Tree.Find(chunk.Block.Hash) is not null)
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate);
        }

        if (chunk.Block.Number <= Math.Max(Tips.Checkpointed.Number, Tree.Ground.Block.Number)
            || IsOverForGood(chunk.Slot))
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver);
        }

        if (Tree.Find(chunk.Header.Block.ParentHash) is not { } parent)
        {
            return ChainOutcome.ParentUnknown.Instance;
        }

        if (ChunkLink.CheckAgreed(_timetable.Consensus, parent.Position, chunk.Header) is { } fault)
        {
            return new ChainOutcome.WrongLink(fault);
        }

        if (ContradictsMissing(chunk, parent))
        {
            return ChainOutcome.ContradictsL1.Instance;
        }

        // What is on L1 is taken whatever the bound says: without it the chain would stop.
        if (!IsAwaited(chunk.Slot) && Tree.UnparkedCount >= _options.MaxChunks
            && Tips.Checkpointed.Number == Floor.Number)
        {
            return new ChainOutcome.LimitReached(nameof(ChainOptions.MaxChunks));
        }

        Tree.Add(chunk, parent, isPassed: IsOver(chunk.Slot));
        return ChainOutcome.Accepted.Instance;
    }

    /// <summary>
    /// Chooses the chain, in this order: checkpoints on L1; locks; the newest certified proposal; certificates of
    /// chunks; which chunk came first.
    /// </summary>
    /// <param name="reason">Why chunks are lost; null where only a lock or a certified proposal can cost any.</param>
    private void Choose(BreakReason? reason)
    {
        L1.Overrule(Checkpoints.Overruled);
        ForgetDerived();
        if (L1.HasLostSettled)
        {
            _effects.Add(new ChainEffect.RebuildNeeded(L1.Floor));
            return;
        }

        (ChainNode onL1, int checkpoints) = FollowL1();
        _held = new HeldChain(onL1, checkpoints > 0 ? Landmark.Of(L1.Landed[checkpoints - 1].Header) : L1.SettledTip);
        if (IsBehindL1)
        {
            Tree.RemoveWhere(node => ContradictsMissing(node.Chunk!, node.Parent!));
        }
        else
        {
            FollowCommittee();
        }

        List<ChainNode> chain = Tree.BranchThrough(_held.Last);
        if (Tree.Parked is { } parked && !Tree.IsIn(chain, parked))
        {
            // The stored state cannot go back.
            _effects.Add(new ChainEffect.RebuildNeeded(L1.Floor) { OverridesLock = true });
            return;
        }

        (List<ChainNode> before, TipSet from) = (Tree.Chain, Tips);
        Tree.Chain = chain;
        MoveTips(onL1.Block.Number, L1.FindProven(checkpoints));
        _effects.AddDifference(before, from, Tips, reason ?? _held.Reason);
    }

    /// <summary>Walks along the checkpoints on L1 as far as their chunks are here, and removes their rivals.</summary>
    /// <remarks>A checkpoint whose chunks are here is taken over without reading its data again.</remarks>
    private (ChainNode Top, int Checkpoints) FollowL1()
    {
        (ChainNode top, int checkpoints) = (Tree.Root, 0);
        foreach (LandedCheckpoint landed in L1.Landed.TakeWhile(static landed => landed.Skipped is null))
        {
            BlockId last = landed.LastBlock;
            if (last.Number > top.Block.Number)
            {
                if (Tree.Find(last.Hash) is not { } node || node.Block != last)
                {
                    L1.Missing = landed;
                    if (_fetchedLanded.Add(landed.Header.Hash))
                    {
                        _effects.Add(new ChainEffect.FetchCheckpoint(landed.Number, landed.Header));
                    }

                    return (top, checkpoints);
                }

                Tree.RemoveRivals(top, node).ForEach(static step => (step.WasOnL1, step.IsPassed) = (true, false));
                top = node;

                // The slot ends here, whatever else its proposer sent.
                top.Children.FindAll(child => child.Slot <= landed.Header.Slot).ForEach(Tree.Remove);
            }

            checkpoints++;
        }

        L1.Missing = null;
        _fetchedLanded.Clear();
        return (top, checkpoints);
    }

    /// <summary>Goes on along what is locked or certified, and removes the chunks that this has passed.</summary>
    private void FollowCommittee()
    {
        _held.Follow(Tree, Checkpoints, L1.PostsLate);
        if (_held.Lacking is { } lacking && _fetchedHeld != lacking.Hash)
        {
            _fetchedHeld = lacking.Hash;
            _effects.Add(new ChainEffect.FetchCheckpoint(null, lacking));
        }

        _held.Last.Children.FindAll(child => child.Slot < _held.PassedBefore && !child.IsPassed && !IsReplayingKept)
            .ForEach(Tree.Remove);
    }

    private void MoveTips(ulong checkpointed, BlockId proven)
    {
        // The chain is locked from the last block on L1 up to the first gap between locks.
        ulong locked = checkpointed;
        foreach (CheckpointHeader header in Checkpoints.Locks.Select(static held => held.Checkpoint))
        {
            if (header.LastBlock > locked && header.FirstBlock <= locked + 1 && Checkpoints.IsHeld(header.Parent)
                && Tree.FindAt(Tree.Chain, header.LastBlock)?.Block.Hash == header.BlockHash)
            {
                locked = header.LastBlock;
            }
        }

        // Who locked a checkpoint has seen a quorum's attestations of all that is in it.
        ulong attested = locked;
        while (Tree.FindAt(Tree.Chain, attested + 1) is { Certificate: not null } or { WasOnL1: true })
        {
            attested++;
        }

        ChainNode? gap = Tree.Chain.Find(static node => node.Slot > (node.Parent!.Slot ?? 0) + VotingRules.Patience);
        LastBeforeGap = gap?.Block.Number - 1 ?? ulong.MaxValue;
        (Bound, CheckpointedSlot) = (Tree.At(locked).Block, Tree.At(checkpointed).Slot);
        Tips = Tips with
        {
            Proposed = Tree.Head.Block,
            Attested = Tree.At(attested).Block,
            Locked = Tree.At(Math.Max(checkpointed, Math.Min(locked, LastBeforeGap))).Block,
            Checkpointed = Tree.At(checkpointed).Block,
            Proven = proven.Number >= Floor.Number ? Tree.At(proven.Number).Block : proven,
        };
    }

    /// <summary>Whether a chunk cannot be in one chain with the checkpoint on L1 whose chunks are to come.</summary>
    private bool ContradictsMissing(ChainChunk chunk, ChainNode parent)
    {
        if (L1.Missing is not { LastBlock: var last } missing || chunk.Block.Number < missing.Header.FirstBlock)
        {
            return false;
        }

        return chunk.Block.Number > last.Number
            ? parent.FindAncestor(last.Number)?.Block != last
            : chunk.Slot != missing.Header.Slot || (chunk.Block.Number == last.Number && chunk.Block != last);
    }

    private bool IsAwaited(ulong slot) => _held.Awaits(slot) || L1.IsAwaited(slot);

    private bool IsOver(ulong slot, ulong passedBefore) => !IsAwaited(slot)
        && (slot <= CheckpointedSlot || slot <= Tree.Parked?.Slot || slot < passedBefore || L1.IsClosed(slot));

    private bool IsInChain(CheckpointHeader checkpoint) => Tree.FindInChain(checkpoint.BlockHash) is not null;

    // What leaves memory.

    /// <summary>Settles checkpoints that are as deep in L1 as the options say.</summary>
    private void SettleDeep(L1BlockRef head, ulong? open)
    {
        if (L1.FindLast(Tips.Checkpointed.Number, landed => IsDeep(landed) && landed.Number != open) is { } last)
        {
            SettleThrough(last);
        }

        bool IsDeep(LandedCheckpoint landed) => head.Number - landed.Block.Number >= _options.SettleDepth;
    }

    /// <summary>Settles the lowest checkpoints on L1 early where memory is full.</summary>
    private void Shrink()
    {
        foreach (LandedCheckpoint landed in L1.Landed.TakeWhile(
            landed => Tree.UnparkedCount > _options.MaxChunks && landed.LastBlock.Number <= Tips.Checkpointed.Number))
        {
            SettleThrough(landed);
        }
    }

    private void SettleThrough(LandedCheckpoint landed)
    {
        if (Tree.Settle(landed.LastBlock.Number) is [.., var last] chunks)
        {
            L1.Settle(last);
            _effects.Add(new ChainEffect.Settled(chunks));
        }
    }

    private BlockId? Lower(BlockId tip) => tip.Number < Floor.Number ? tip : null;

    private void Forget()
    {
        L1.ForgetSettled();
        Checkpoints.ForgetSettled();
        ForgetDerived();
        Checkpoints.ForgetNeedlessViews();
    }

    private void ForgetDerived()
    {
        _backlog = null;
        Checkpoints.ForgetDerived();
    }

    private ChainStep Accept() => Step(ChainOutcome.Accepted.Instance);

    private ChainStep Ignore(ChainIgnoreReason reason) => Step(new ChainOutcome.Ignored(reason));

    private ChainStep Step(ChainOutcome outcome)
    {
        if (outcome is not ChainOutcome.Ignored)
        {
            ForgetDerived();
        }

        return new ChainStep(outcome, _effects.Drain());
    }
}
