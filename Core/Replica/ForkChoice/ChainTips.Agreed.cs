using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using static Cloud.Protocol.Voting.ChainStanding;

namespace Cloud.Replica.ForkChoice;

// The chain above L1: first the locked checkpoints, and then those of the newest certified proposal. No deadline takes
// a chunk back. A certificate that passes it does, or L1, or a quorum's skips if it breaks the order of batches.
public sealed partial class ChainTips
{
    // The blocks above L1's that a lock or a certified proposal has, and the slots of those that are still to come.
    private readonly HashSet<Hash256> _held = [];
    private readonly HashSet<ulong> _awaited = [];
    private BreakReason.LockedOtherwise? _heldBy;
    private CheckpointHeader? _lacking;
    private Hash256 _fetched;
    private Landmark _ground;
    private Landmark _top;
    private ulong _topNumber;

    // The certified chain has ended the slots before this one.
    private ulong _passedBefore;

    /// <summary>The certified proposals that are not below a locked or settled checkpoint.</summary>
    internal CertifiedViews Views { get; private set; } = CertifiedViews.None;

    /// <summary>Whether the records that a compaction has kept are replayed. No chunk goes for being passed.</summary>
    /// <remarks>All their chunks were in the tree, but the certificate or L1 block that held one may be gone.</remarks>
    internal bool IsReplayingKept { get; set; }

    /// <summary>The newest block that is final, locked or on L1. Where L1 takes nothing late, only L1 counts.</summary>
    internal BlockId Committed => !PostsLate ? Tips.Checkpointed
        : Final is { } commits && FindHeader(commits.Proposal.Head) is { } final
            && LastBlockOf(final) > Bound.Number
            ? new BlockId(LastBlockOf(final), final.BlockHash)
            : Bound;

    /// <summary>The newest block that is locked or on L1, also where users are not told so yet.</summary>
    internal BlockId Bound { get; private set; }

    /// <summary>The last block that may be shown as locked.</summary>
    /// <remarks>
    /// After a gap, the committee may have given a checkpoint up (rule 11) whose lock one faulty member has. L1 takes
    /// whichever comes first, so no lock above the gap is a promise until L1 has settled the matter.
    /// </remarks>
    internal ulong LastBeforeGap { get; private set; } = ulong.MaxValue;

    /// <summary>Whether L1 takes a checkpoint after its window. Without that a commit promises nothing.</summary>
    internal bool PostsLate => _options.Late.IsPossible;

    /// <summary>The locks that decide the chain, oldest first. A lock binds only if L1 takes it late.</summary>
    private IEnumerable<LockCertificate> BindingLocks => PostsLate ? _locks.Values : [];

    /// <summary>The newest commit certificate whose chunks are all in the chain.</summary>
    internal ViewCertificate? Final => Views.All.LastOrDefault(
        known => known.IsCommit && FindHeader(known.Proposal.Head) is { } head && IsInChain(head));

    /// <summary>The chunks of the chain that no certified proposal has, lowest first.</summary>
    internal ImmutableArray<ChainChunk> Uncertified => ChunksAbove(_topNumber);

    /// <summary>The closed checkpoints that are neither locked nor settled, oldest first.</summary>
    internal IEnumerable<CheckpointHeader> Closed => Views.NewestCommit?.Proposal is { } final
        ? Lineage(final.Head).TakeWhile(header => !Anchored.ContainsKey(header.Hash))
            .Where(header => header.Slot < final.Next.Slot && FindLock(header.Slot)?.Checkpoint != header
                && (IsLanded(header.Hash) || !(IsRuledOut(header.Hash) || IsGivenUp(header, Views.Newest))))
            .Reverse()
        : [];

    /// <summary>
    /// Messages of earlier slots are needless: they are below a lock or a settled checkpoint, or expired.
    /// </summary>
    /// <remarks>The margin keeps an expired view until every member counts it as skipped by its own clock.</remarks>
    internal ulong NeededFrom => Anchored.Values.Select(static header => header.Slot).Append(_rootSlot ?? 0)
        .Append(PostableFrom - Math.Min(PostableFrom, 2 * ConsensusTimetable.LateSlots)).Max();

    /// <summary>A proposal has a quorum's votes or commits.</summary>
    /// <param name="certificate">A certificate that was checked.</param>
    internal ChainStep Agreed(ViewCertificate certificate)
    {
        if (certificate.View.Slot < NeededFrom || !Views.Lacks(certificate))
        {
            return Step(new ChainOutcome.Ignored(
                certificate.View.Slot < NeededFrom ? ChainIgnoreReason.SlotOver : ChainIgnoreReason.Duplicate));
        }

        Views = Views.With(certificate);
        foreach (ulong slot in _locks.Where(held => IsPassed(held.Value.Checkpoint)).Select(held => held.Key).ToArray())
        {
            _locks.Remove(slot);
        }

        Choose(null);
        Forget();
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>The chain knows all that it knew at the compaction.</summary>
    internal ChainStep EndReplayOfKept()
    {
        IsReplayingKept = false;
        Choose(null);
        return Step(ChainOutcome.Accepted.Instance);
    }

    /// <summary>What the chain contributes to the voting rules.</summary>
    /// <param name="pending">The slots of the chunks under construction above the head.</param>
    /// <param name="recent">The first slot in which a sign-off still counts for a member's record.</param>
    internal ChainStanding FindStanding(IEnumerable<ulong> pending, ulong recent)
    {
        // The chunks of the top checkpoint count too where its slot goes on, because its next header has them all.
        ImmutableArray<ChainChunk> above = Uncertified;
        ImmutableArray<ChainChunk> chunks =
            above is [{ Index: > 0 and var index }, ..] ? ChunksAbove(_topNumber - index) : above;
        Landmark anchor = BindingLocks.Select(static held => held.Checkpoint).LastOrDefault(
            header => header.Slot >= L1Tip.NextSlot && !IsRuledOut(header.Hash)) is { } locked
            ? Landmark.Of(locked)
            : L1Tip;
        Proposal? newest = Views.Newest?.Proposal is { } known && known.View.Slot >= anchor.NextSlot ? known : null;
        Hash256 head = newest?.Head ?? anchor.Hash;
        return new ChainStanding
        {
            Views = Views,
            Anchor = anchor,
            Ground = _ground,
            Top = _top,
            Chunks = [.. chunks.Select(static chunk => new CandidateChunk(chunk.Header, chunk.Block.Hash))],
            Begun =
            [
                .. above.Select(static chunk => chunk.Slot).Concat(pending).Where(slot => !IsOver(slot)).Distinct(),
            ],
            Missed = [.. _earlyCertificates.Values.Where(attested => !IsOver(attested.Slot))],
            Closed =
            [
                .. _locks.Values.TakeLast(1).Select(static held => held.Checkpoint)
                    .Where(header => header.Slot >= recent && Views.FindHeader(header.Hash) is not null)
                    .Select(header => new ClosedCheckpoint(header, PassedBy(header)) { IsLocked = true }),
                .. Closed.Select(header => new ClosedCheckpoint(header, PassedBy(header))
                {
                    AwaitsLock = IsHeld(header.Parent),
                    UnpostedParent = FindUnpostedParent(header),
                }),
            ],
            Final =
            [
                .. Lineage(Views.NewestCommit?.Proposal.Head ?? default)
                    .TakeWhile(header => !Anchored.ContainsKey(header.Hash)),
            ],
            RuledOut = [.. Views.All.Select(static one => one.Proposal.Head).Distinct().Where(IsWhollyRuledOut)],
            Unposted = head == _ground.Hash || IsWhollyRuledOut(head) || IsBehindL1
                ? null
                : FindFirstAbove(_ground, head)?.Slot ?? _ground.NextSlot,
            LapsedBefore = IsBehindL1 ? 0 : PostsLate ? _settledL1.Newest?.LandsFrom ?? 0 : LandsFrom,
            HasWrongBody = _landed.All is [.., { Skipped: SkipReason.UnreadableData }],
            LandsFrom = LandsFrom,
            NeededFrom = NeededFrom,
        };
    }

    /// <summary>The last block of a checkpoint that is settled, on L1, locked or certified; null for another.</summary>
    internal Hash256? FindLastBlock(Hash256 checkpoint) =>
        checkpoint == _settled.CheckpointHash ? _root.Block.Hash : FindHeader(checkpoint)?.BlockHash;

    /// <summary>The last block of a proposal's chain; null if it has no chunk, and its base is unknown.</summary>
    internal Hash256? FindLastBlock(Proposal proposal) =>
        proposal.Checkpoints.LastOrDefault()?.BlockHash ?? FindLastBlock(proposal.Base);

    /// <summary>The locked or certified checkpoint that ends with a block; null for none.</summary>
    internal CheckpointHeader? FindEndingWith(Hash256 block) =>
        _nodes.GetValueOrDefault(block)?.Slot is { } slot && FindLock(slot)?.Checkpoint is { } locked
        && locked.BlockHash == block
            ? locked
            : Views.All.SelectMany(static known => known.Proposal.Checkpoints)
                .LastOrDefault(header => header.BlockHash == block);

    /// <summary>Whether the certified chain has left a slot behind.</summary>
    internal bool IsOver(ulong slot) => IsOver(slot, _passedBefore);

    /// <summary>The same if no proposal can adopt its chunks either. Votes alone can still be skipped.</summary>
    internal bool IsOverForGood(ulong slot) => !IsReplayingKept && IsOver(
        slot, Math.Min(_passedBefore, Math.Max(_ground.NextSlot, Views.NewestCommit?.Proposal.Next.Slot ?? 0)));

    private bool IsOver(ulong slot, ulong passedBefore) => !IsAwaited(slot)
        && (slot <= _checkpointedSlot || slot <= _parked?.Slot || slot < passedBefore || IsClosed(slot));

    private CheckpointHeader? FindHeader(Hash256 checkpoint) =>
        Views.FindHeader(checkpoint) ?? Named.GetValueOrDefault(checkpoint);

    /// <summary>A checkpoint and its ancestors above the settled one, as far as their headers are known.</summary>
    internal IEnumerable<CheckpointHeader> Lineage(Hash256 head)
    {
        for (CheckpointHeader? header = FindHeader(head);
            header is not null && !(header.Slot <= _rootSlot);
            header = FindHeader(header.Parent))
        {
            yield return header;
        }
    }

    private CheckpointHeader? FindFirstAbove(Landmark below, Hash256 head) =>
        Lineage(head).TakeWhile(header => header.Slot >= below.NextSlot).LastOrDefault();

    /// <summary>Whether a restart would lose nothing of a chain that L1 can still take (rule 11).</summary>
    private bool IsWhollyRuledOut(Hash256 head) => IsRuledOutAbove(_ground, head);

    /// <summary>Whether L1 rules out all that is known of a chain above a checkpoint.</summary>
    /// <remarks>Its head alone does not tell: a node that was away can lack the certificates of sound slots.</remarks>
    private bool IsRuledOutAbove(Landmark below, Hash256 head) =>
        IsRuledOut(head) && IsRuledOut(FindFirstAbove(below, head)?.Hash ?? head);

    private bool IsInChain(CheckpointHeader checkpoint) =>
        _nodes.TryGetValue(checkpoint.BlockHash, out ChainNode? last) && IsIn(_chain, last);

    /// <summary>Whether a final proposal has given up a locked checkpoint (rule 11).</summary>
    private bool IsPassed(CheckpointHeader locked) => IsGivenUp(locked, Views.NewestCommit);

    private bool IsGivenUp(CheckpointHeader checkpoint, ViewCertificate? by)
    {
        if (by?.Proposal is not { } later || later.Next.Slot <= checkpoint.Slot)
        {
            return false;
        }

        // That chain's newest checkpoint up to the slot. It is not known below a gap.
        Hash256 at = later.Head;
        while (FindHeader(at) is { } header && header.Slot > checkpoint.Slot)
        {
            at = header.Parent;
        }

        return at != checkpoint.Hash && (at == _settled.CheckpointHash || FindHeader(at) is not null);
    }

    /// <summary>
    /// Follows the checkpoints that can come next on L1, and removes the chunks that they have passed.
    /// </summary>
    /// <param name="top">The last block that L1 has.</param>
    /// <param name="checkpoints">How many of L1's checkpoints are here.</param>
    private ChainNode Hold(ChainNode top, int checkpoints)
    {
        _held.Clear();
        _awaited.Clear();
        (_lacking, _heldBy, _passedBefore, _topNumber) = (null, null, 0, top.Block.Number);
        _ground = _top = checkpoints > 0 ? Landmark.Of(_landed.All[checkpoints - 1].Header) : SettledTip;
        if (_waiting is not null)
        {
            return top;
        }

        // Of two locks on one parent the later one counts: the committee has given up the other.
        Proposal? newest = Views.Newest?.Proposal;
        Dictionary<Hash256, CheckpointHeader> children = Lineage(newest?.Head ?? default)
            .TakeWhile(header => header.Slot >= _top.NextSlot).ToDictionary(static header => header.Parent);
        foreach (LockCertificate held in BindingLocks.Where(held => !IsLost(held.Checkpoint)))
        {
            children[held.Checkpoint.Parent] = held.Checkpoint;
        }

        while (children.GetValueOrDefault(_top.Hash) is { } header && !IsLost(header)
            && header.FirstBlock == top.Block.Number + 1)
        {
            if (!_nodes.TryGetValue(header.BlockHash, out ChainNode? last))
            {
                Await(header, children);
                return top;
            }

            List<ChainNode> path = PathTo(last, top);
            if (path is not [var first, ..] || first.Parent != top)
            {
                return top;
            }

            foreach (ChainNode step in path)
            {
                _held.Add(step.Block.Hash);
                step.IsPassed = false;
                step.Parent!.Children.Remove(step);
                step.Parent.Children.Insert(0, step);
            }

            LockCertificate? own = PostsLate && FindLock(header.Slot) is { } held && held.Checkpoint == header
                ? held
                : null;
            _heldBy = own is null ? null : new BreakReason.LockedOtherwise(own);
            _ground = own is not null && _ground == _top ? Landmark.Of(header) : _ground;
            (top, _top, _topNumber) = (last, Landmark.Of(header), last.Block.Number);
        }

        // A slot is over with its lock, and with a certified proposal that ends it or is of a later slot.
        _passedBefore = _ground.NextSlot;
        if (newest is not null && newest.Next.Slot > _passedBefore
            && (newest.Head == _top.Hash || IsRuledOutAbove(_top, newest.Head)))
        {
            (_passedBefore, _heldBy) = (newest.Next.Slot, null);
        }

        top.Children.FindAll(child => child.Slot < _passedBefore && !child.IsPassed && !IsReplayingKept)
            .ForEach(Remove);
        return top;
    }

    private void Await(CheckpointHeader lacking, Dictionary<Hash256, CheckpointHeader> children)
    {
        _lacking = lacking;
        for (CheckpointHeader? header = lacking; header is not null; header = children.GetValueOrDefault(header.Hash))
        {
            _awaited.Add(header.Slot);
        }

        if (_fetched != lacking.Hash)
        {
            _fetched = lacking.Hash;
            _effects.Add(new ChainEffect.FetchCheckpoint(null, lacking));
        }
    }

    private void ForgetViews()
    {
        ulong needed = NeededFrom;
        Views = Views.Without(known => known.View.Slot < needed);
    }
}
