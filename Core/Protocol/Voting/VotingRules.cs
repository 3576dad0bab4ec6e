using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>Decides what one member votes for, commits, skips and signs off. It has no I/O and no clock.</summary>
/// <remarks>
/// The decision follows from what is known, not from what has just happened. Asking again is therefore always safe, and
/// is how a signature is repeated. The numbers are those of the rules in docs/internals/protocol.md.
/// </remarks>
/// <param name="self">The member.</param>
/// <param name="stored">What it has stored.</param>
/// <param name="now">What its node knows.</param>
internal sealed class VotingRules(Address self, VotingState stored, Situation now)
{
    /// <summary>Slots for which rules 11 and 12 wait before they give anything up: an hour on Ethereum.</summary>
    internal const ulong Patience = 50;

    /// <summary>Rule 11's wait for blocks that nobody else had to store. Stores and peers answer in it.</summary>
    private const ulong LonePatience = 3;

    /// <summary>An empty state on a chain that is older than the process counts as restored (rule 12).</summary>
    /// <remarks>A database that was deleted looks like a new key's. A new key has no seat that soon.</remarks>
    private VotingState State { get; } = !stored.IsEmpty || now.Chain.Anchor.NextSlot == 0 ? stored
        : now.Chain.Anchor.NextSlot > now.ListensSince ? stored.AsUsed()
        : stored.AsUsed() with { UnknownBefore = Math.Max(stored.UnknownBefore, now.FirstAfterStart) };

    private ChainStanding Chain => now.Chain;

    /// <summary>Whether the state is empty, and the node has yet to read from L1 whether the chain is older.</summary>
    private bool AwaitsL1 => State.IsEmpty && Chain.Anchor.NextSlot == 0 && !now.HasReadL1;

    /// <summary>Rule 8: no rest while a chunk is neither locked nor on L1, or a proposal is not final.</summary>
    private bool IsUnfinished => now.Begun.Any() || now.Head != Chain.Ground.Hash
        || (Chain.Views.Newest is { IsCommit: false } votes && votes.View.Slot >= Chain.Anchor.NextSlot);

    /// <summary>Decides.</summary>
    /// <param name="valid">
    /// The proposals and checkpoints whose content the member has executed and stored (rule 3).
    /// </param>
    /// <param name="lockedBefore">One more than the slot of its newest lock vote; 0 for none.</param>
    internal VotingDecision Decide(IReadOnlySet<Hash256> valid, ulong lockedBefore)
    {
        if (AwaitsL1)
        {
            return new VotingDecision(State);
        }

        Proposal? vote = FindVote(valid);
        Proposal? commit = FindCommit();
        VotingState next = State with
        {
            Voted = StatementOf(vote, AttestationKind.Vote) ?? State.Voted,
            Committed = StatementOf(commit, AttestationKind.Commit) ?? State.Committed,
        };
        SkipRange? skip = FindSkip(next.Uncommitted);

        // Rule 12: until the node has the locks of L1 and of its archive, a stand-in could help to pass one.
        SkipRange? standIn = now.IsSyncing ? null : FindStandIn();
        ulong skippedBefore = Math.Max(skip?.To + 1 ?? 0, standIn?.To + 1 ?? 0);
        return new VotingDecision(next with { SkippedBefore = Math.Max(State.SkippedBefore, skippedBefore) })
        {
            Vote = vote,
            Commit = commit,
            Skip = skip,
            StandIn = standIn,
            SignOffs =
            [
                .. Chain.Closed
                    .Where(closed => valid.Contains(closed.Header.Hash) && MaySignOff(closed, lockedBefore))
                    .Select(static closed => closed.Header),
            ],
        };
    }

    /// <summary>Rule 9: whether the member may sign off a closed checkpoint, or vote to lock it.</summary>
    /// <remarks>
    /// An older contract slashes a key that passes a checkpoint which it has locked, if L1 has that one in time. A
    /// member that would vote for a restart helps with no lock that the restart would break.
    /// </remarks>
    internal bool MaySignOff(ChainStanding.ClosedCheckpoint closed, ulong lockedBefore) =>
        now.IsMember(self, closed.Header.Slot) && closed.Header.Slot >= State.UnknownBefore && !IsStalled()
        && !AwaitsL1 && !AwaitsParent(closed) && closed.Header.Slot + 1 >= lockedBefore
        && (closed.Header.Slot + 1 == lockedBefore
            || closed.Passed.HaveLapsedBelow(Math.Max(lockedBefore, State.UnknownBefore)));

    /// <summary>Rule 2: whether the member, as a slot's proposer, may begin to build on the node's chain.</summary>
    /// <param name="slot">Its slot.</param>
    /// <param name="ended">The slot of the block that it would build on, if that is marked as the slot's last.</param>
    internal bool MayBegin(ulong slot, ulong? ended)
    {
        ulong[] begun = [.. now.Begun];
        if (now.Undecided > new ViewId(slot, 0) || begun.Any(other => other >= slot)
            || Chain.Top.Hash != FindBase() || MustPass() || AwaitsL1)
        {
            return false;
        }

        // Other members skip an unseen slot as soon as this one has begun. A restored key cannot.
        ulong awaited = Math.Max(begun is [.., var newest] ? newest + 1 : 0, Math.Min(State.UnknownBefore, slot));
        return (IsPassed(now.Undecided, awaited, slot) && !IsSealing(slot))
            || (begun is [var only] && only >= State.UnknownBefore
                && (only == ended || now.Offers.Any(offer => offer.Head == now.Head)));
    }

    /// <summary>Rule 2: whether another operator's proposer can no longer make another parent final.</summary>
    /// <param name="slot">The slot that may begin.</param>
    /// <param name="votedFrom">The first slot that can have votes of which the node has not heard.</param>
    internal bool IsParentSure(ulong slot, ulong votedFrom)
    {
        // An epoch's views are passed together. Earlier epochs can need stand-ins, which wait for a slot to begin.
        ulong epoch = now.Begun.Append(votedFrom).Min() / now.SlotsPerEpoch;
        ViewId from = ViewId.Max(now.Undecided, new ViewId(epoch * now.SlotsPerEpoch, 0));
        bool areOwn = now.Begun.All(now.HasProposerOf);
        for (ulong unseen = Math.Max(votedFrom, from.Slot); unseen < slot; unseen++)
        {
            areOwn &= now.HasProposerOf(unseen);
        }

        return areOwn || (IsPassed(from, slot) && !IsSealing(slot));
    }

    /// <summary>Rule 3: the first uncertified block, if a proposal cannot adopt so many slots.</summary>
    internal Hash256? FindUnadoptable() =>
        Chain.Chunks.DistinctBy(static chunk => chunk.Header.Slot).Count() > Proposal.MaxAdopted
            ? Chain.Chunks.First(chunk => ViewOf(chunk) >= now.Undecided).BlockHash
            : null;

    /// <summary>Rule 2: the proposals with chunks that the proposers of the running slots would make now.</summary>
    internal static IEnumerable<Proposal> Drafts(Situation now) =>
        RunningSlots(now).Select(new VotingRules(default, VotingState.New, now).Draft).OfType<Proposal>();

    /// <summary>Rule 3: whether the open chunk's view is skipped, so that the node seals it for adoption.</summary>
    internal static bool IsOpenSkipped(Situation now) => now.Chain.Open is { } open && open >= now.Undecided
        && new VotingRules(default, VotingState.New, now).IsPassed(now.Undecided, open.Slot + 1, now.Building);

    /// <summary>Whether a proposal of the running slot may pass all undecided views before a slot.</summary>
    internal static bool AreSkippedBefore(Situation now, ulong slot) =>
        new VotingRules(default, VotingState.New, now).IsPassed(now.Undecided, slot, now.Building);

    /// <summary>Whether a key with an empty state is known to have signed nothing.</summary>
    internal static bool IsChainNew(Situation now) =>
        new VotingRules(default, VotingState.New, now) is { AwaitsL1: false, State.UnknownBefore: 0 };

    /// <summary>Whether a key with an empty state signs nothing, because the node has not read enough of L1.</summary>
    internal static bool IsChainAgeUnknown(Situation now) => new VotingRules(default, VotingState.New, now).AwaitsL1;

    /// <summary>Rule 11: the slots for which the committee waits for the lock or the blocks of a checkpoint.</summary>
    internal static ulong PatienceIn(Situation now) => now.HasLostOnlyCopy ? LonePatience : Patience;

    private static IEnumerable<ulong> RunningSlots(Situation now)
    {
        for (ulong slot = Math.Max(now.OverdueBefore, now.Undecided.Slot); slot <= now.Building; slot++)
        {
            yield return slot;
        }
    }

    // Rule 4: one vote in a view, until the slot's sync deadline.
    private Proposal? FindVote(IReadOnlySet<Hash256> valid) => now.Offers.Where(offer => valid.Contains(offer.Hash))
        .Concat(RunningSlots(now).Where(IsProposer).Select(slot => Propose(slot, valid)).OfType<Proposal>())
        .Where(offer => offer.View.Slot >= now.OverdueBefore && now.IsMember(self, offer.View.Slot)
            && !(Chain.Views.Newest?.View >= offer.View)
            && (offer.View >= State.Unvoted || StatementOf(offer, AttestationKind.Vote) == State.Voted)
            && IsJustified(offer))
        .MaxBy(static offer => offer.View);

    // Rule 5: the node has stored the certificate. Committing the newest one commits all that it extends. An overdue
    // slot from before the start is left to a later commit, because an old copy would not know of the key's skip.
    private Proposal? FindCommit() => Chain.Views.Newest is { IsCommit: false, Proposal: var certified }
        && now.IsMember(self, certified.View.Slot)
        && ((certified.View >= State.Uncommitted && certified.View.Slot >= State.SkippedBefore
                && certified.View.Slot >= Math.Min(now.OverdueBefore, now.FirstAfterStart))
            || StatementOf(certified, AttestationKind.Commit) == State.Committed)
        ? certified
        : null;

    // Rule 6: one range above the member's commits, up to the newest slot that is due and has this member.
    private SkipRange? FindSkip(ViewId uncommitted)
    {
        // The archive cannot tell a crash from a copy of its last seconds, so a range from before the start is free.
        ViewId from = ViewId.Max(uncommitted, new ViewId(Chain.Anchor.NextSlot, 0));
        ulong before = Math.Max(FindSkipsDue(), State.SkippedBefore);
        return FindLastSeat(Math.Max(now.Undecided.Slot, from.Slot), before) is { } to
            ? new SkipRange(from, to, from.Slot < now.FirstAfterStart ? SkipKind.Unbonded : SkipKind.Bonded)
            : null;
    }

    /// <summary>The newest slot of a range that has this member, and has not expired.</summary>
    private ulong? FindLastSeat(ulong first, ulong before)
    {
        while (before > Math.Max(first, now.ExpiredBefore))
        {
            if (now.IsMember(self, before - 1))
            {
                return before - 1;
            }

            before = (before - 1) / now.SlotsPerEpoch * now.SlotsPerEpoch;
        }

        return null;
    }

    /// <summary>The slot before which the member has a reason to skip all that is undecided.</summary>
    private ulong FindSkipsDue()
    {
        // A slot that has begun gets its time. The slots before it have had theirs, or nothing was seen of them.
        IEnumerable<ulong> wanted = now.Built is { } built && IsUnfinished && built >= now.Undecided.Slot
            ? now.Begun.Append(built)
            : now.Begun;
        if (wanted.Where(slot => slot >= now.OverdueBefore).Min(static slot => (ulong?)slot) is { } running)
        {
            return running;
        }

        if (IsProposerWaiting())
        {
            return now.Building;
        }

        // A chain at rest signs nothing. But nobody may wait for a member whose epoch is over.
        ulong known = Math.Max(now.Begun.Max(static slot => (ulong?)slot) + 1 ?? 0, now.Skips.Newest + 1 ?? 0);
        known = Math.Max(known, State.Voted?.Duty.Slot + 1 ?? 0);
        ulong left = now.HasLeft(self) ? now.OverdueBefore / now.SlotsPerEpoch * now.SlotsPerEpoch : 0;
        return Math.Min(Math.Max(known, left), now.OverdueBefore);
    }

    /// <summary>Rule 6: the running slot's proposer asks for the skips of unseen slots by its own.</summary>
    /// <remarks>Without a seat in the slot before, it can sign none, and between operators is taken to wait.</remarks>
    private bool IsProposerWaiting() => now.Waiting == now.Building
        || (now.Building > 0 && now.CommitteeOf(now.Building)?.ProposerAt(now.Building) is { } proposer
            && (now.IsMember(proposer, now.Building - 1)
                ? now.Skips.HasSkipped(proposer, now.Building - 1)
                : now.CommitteeOf(now.Building - 1)?.Members.Append(proposer).All(now.IsOwnKey) == false));

    // Rule 12. Only a range from genesis says that the key has forgotten its slots, so that one ends with them.
    private SkipRange? FindStandIn()
    {
        // A restored key's own checkpoints can no longer land in time.
        ulong forgotten = Chain.LapsedBefore >= State.UnknownBefore ? State.UnknownBefore : 0;
        ulong undecided = now.Undecided.Slot;
        if (FindStandInsDue() is var due && due > forgotten && FindLastStoodIn(undecided, due) is { } last)
        {
            return new SkipRange(ViewId.Max(now.Undecided, SkipBook.FirstRemembered), last, SkipKind.StandIn);
        }

        // Rule 11 counts the keys that cannot sign off, so a decided slot matters too until it has its lock.
        return FindLastStoodIn(Math.Min(undecided, Chain.Unposted ?? undecided), forgotten) is { } to
            ? new SkipRange(default, to, SkipKind.StandIn)
            : null;
    }

    /// <summary>The slot before which the member stands in, although it remembers what it has signed.</summary>
    private ulong FindStandInsDue()
    {
        // A repair may have lost the certificate of its commit. It waits like a restored key, and is as faulty as one.
        ulong before = State.Committed is { Duty: var own } && own.Slot < now.RepairedBefore
            && new ViewId(own.Slot, own.Chunk) >= now.Undecided && Chain.LapsedBefore >= now.RepairedBefore
            ? own.Slot + 1
            : 0;

        // The committee of an earlier epoch has had its time to answer this node. A chain at rest signs nothing.
        return (Chain.Unposted is not null || now.Begun.Any()) && now.ListensSince + Patience <= now.Building
            && now.IsMember(self, now.Building)
            ? Math.Max(before, (now.Building - Patience) / now.SlotsPerEpoch * now.SlotsPerEpoch)
            : before;
    }

    /// <summary>The newest slot of a range for which nodes take this member's stand-in.</summary>
    /// <remarks>They take it from a member of the running committee, the unposted slot's, or its last slot's.</remarks>
    private ulong? FindLastStoodIn(ulong first, ulong before) => before > first
        && (now.IsMember(self, now.Building) || (Chain.Unposted is { } unposted && now.IsMember(self, unposted)))
        ? before - 1
        : FindLastSeat(first, before);

    // Rule 4: the proposal extends a certified one, and passes only what cannot be final.
    private bool IsJustified(Proposal offer)
    {
        Proposal? previous = offer.Previous is { } view ? Chain.Views.Find(view)?.Proposal : null;
        if (previous is null && offer.Previous is not null)
        {
            return false;
        }

        // Rule 7: a checkpoint that is locked or on L1 is extended like a proposal that ends its slot.
        Hash256 head = previous?.Head ?? Chain.Anchor.Hash;
        ViewId next = previous?.Next ?? new ViewId(Chain.Anchor.NextSlot, 0);
        if (next > offer.View || (offer.View.Index > 0 ? next != offer.View : !IsPassed(next, offer.View.Slot)))
        {
            return false;
        }

        // Stand-ins can cover what is final. No member passes that once it knows.
        if (next <= Chain.Views.NewestCommit?.View || next.Slot < Chain.Anchor.NextSlot)
        {
            return false;
        }

        if (!offer.Checkpoints.IsEmpty && NeedsSilentCommittee(offer.Checkpoints.Select(static one => one.Slot)))
        {
            return false;
        }

        // Rule 3: new chunks are of the proposal's own view, or of views that it passes.
        if (offer.Checkpoints is [var first, ..] && new ViewId(first.Slot, 0) < next)
        {
            return previous is { IsLast: false, Checkpoints: [.., var shorter] }
                && (first.Slot, first.Parent) == (shorter.Slot, shorter.Parent) && first.Chunks > shorter.Chunks;
        }

        return offer.Base == head || (offer.View.Index == 0 && offer.Base == Chain.Ground.Hash && MayGiveUp(head));
    }

    /// <summary>Whether the views from one on, and before a slot, are skipped.</summary>
    private bool IsPassed(ViewId from, ulong before, ulong? by = null)
    {
        // Rule 1: each committee decides its own epoch. What has expired can no longer be anything but given up.
        for (from = ViewId.Max(from, new ViewId(now.ExpiredBefore, 0)); from.Slot < before;)
        {
            ulong epoch = from.Slot / now.SlotsPerEpoch;
            ulong? gapEnd = EpochGap.FindEnd(now.Gaps, epoch);
            ulong last = Math.Min((gapEnd ?? epoch + 1) * now.SlotsPerEpoch, before) - 1;
            bool isSkipped = gapEnd is not null
                || (now.CommitteeOf(from.Slot) is { } own && now.Skips.AreSkipped(own, from, last));
            if (!isSkipped && !(now.CommitteeOf(by ?? before) is { } later && now.Skips.AreStoodIn(later, from, last)))
            {
                return false;
            }

            from = new ViewId(last + 1, 0);
        }

        return true;
    }

    /// <summary>Rule 9: whether a checkpoint's parent has a wrong body, or another operator can post one.</summary>
    /// <remarks>A lock replaces such a body only at L1's tip, so nobody must be able to post a child on top.</remarks>
    private bool AwaitsParent(ChainStanding.ClosedCheckpoint closed) => closed.UnpostedParent is { } parent
        && (Chain.HasWrongBody || (parent >= now.WindowsOpenFrom && !now.HasProposerOf(parent)));

    // Rule 11.
    private bool MayGiveUp(Hash256 head) => Chain.RuledOut.Contains(head) || (head == now.Head && IsStalled());

    /// <summary>Rule 11, second case: a checkpoint gets neither a lock nor its data, so no later one lands.</summary>
    /// <remarks>Nobody waits if too many keys have forgotten its slot for a quorum to sign it off.</remarks>
    private bool IsStalled() => Chain.Unposted is { } first && Chain.LapsedBefore > first
        && ((Chain.Anchor == Chain.Ground && now.CommitteeOf(first) is { } own && now.Skips.IsForgotten(own, first))
            || HasWaited());

    /// <summary>The time counts in final empty proposals, so it stands still while the quorum is away.</summary>
    private bool HasWaited() => PatienceIn(now) <= (ulong)Chain.Views.All.Count(
        known => known is { IsCommit: true, Proposal.Checkpoints: [] } && known.View.Slot > now.UnchangedSince);

    /// <summary>The checkpoint that a proposal at index 0 builds on.</summary>
    private Hash256 FindBase() => MayGiveUp(now.Head) ? Chain.Ground.Hash : now.Head;

    /// <summary>Rule 3: whether the node's chunks would get no sign-off, so that a proposal must end them.</summary>
    private bool MustPass() =>
        IsStalled() || NeedsSilentCommittee(Chain.Begun) || Chain.Begun.Any(begun => begun < State.UnknownBefore);

    /// <summary>Rule 12: whether chunks of some slots would wait for the sign-off of a replaced committee.</summary>
    private bool NeedsSilentCommittee(IEnumerable<ulong> slots) =>
        slots.Any(now.IsReplaced) || (Chain.Unposted is { } first && now.IsReplaced(first));

    /// <summary>Whether the open chunk of an earlier slot has yet to be sealed for adoption.</summary>
    private bool IsSealing(ulong slot) => Chain.Open >= now.Undecided && Chain.Open?.Slot < slot;

    // Rule 2: the proposer's own vote is its proposal.
    private Proposal? Propose(ulong slot, IReadOnlySet<Hash256> valid)
    {
        ViewId view = ViewId.Max(now.Undecided, new ViewId(slot, 0));
        Proposal? draft = Draft(slot) is { } made && valid.Contains(made.Hash) ? made : null;
        if (Chain.Begun.Contains(slot))
        {
            return draft;
        }

        // Rule 11: a skipped slot may be a restart that others still wait for, and they count only final proposals.
        bool mayRestart = view.Index == 0 && (view == now.Undecided || !HasWaited());

        // Rule 8: a proposal without a chunk ends the slot, and closes all slots before it. A proposer whose
        // skips came too late makes one too, or the next proposer would have to ask for skips in its turn.
        Proposal empty = Proposal.Empty(view, now.Tip?.View, mayRestart ? FindBase() : now.Head);
        return view.Index == 0 && MustPass() ? empty
            : now.Built == slot && (IsUnfinished || now.Waiting == slot) && !IsSealing(slot) ? draft ?? empty
            : null;
    }

    /// <summary>The proposal of a slot's next view with all the chunks that it can have; null if it has none.</summary>
    private Proposal? Draft(ulong slot)
    {
        ViewId view = ViewId.Max(now.Undecided, new ViewId(slot, 0));
        CandidateChunk[] chunks = [.. Chain.Chunks.TakeWhile(chunk => ViewOf(chunk) <= view)];
        bool hasOwn = chunks is [.., var newest] && ViewOf(newest) == view;
        if (Chain.Top.Hash != (view.Index == 0 ? FindBase() : now.Head)
            || !(hasOwn || (now.Built == slot && !Chain.Begun.Contains(slot) && view.Index == 0 && chunks.Length > 0)))
        {
            return null;
        }

        Hash256 parent = chunks[0].Header.Slot < Chain.Top.NextSlot && now.Tip is { } tip
            ? tip.Checkpoints.LastOrDefault()?.Parent ?? default
            : Chain.Top.Hash;
        ImmutableArray<CheckpointHeader>.Builder headers = ImmutableArray.CreateBuilder<CheckpointHeader>();
        foreach (IGrouping<ulong, CandidateChunk> ofSlot in chunks.GroupBy(static chunk => chunk.Header.Slot))
        {
            headers.Add(CheckpointAssembly.HeaderOf(
                now.Timetable, parent, [.. ofSlot.SkipLast(1).Select(AsInner), ofSlot.Last()], Hash256.Zero));
            parent = headers[^1].Hash;
        }

        return headers.Count(header => header.Slot < slot) > Proposal.MaxAdopted
            ? null
            : Proposal.Of(view, now.Tip?.View, headers.ToImmutable(), isLast: !hasOwn || chunks[^1].Header.IsLast);

        static CandidateChunk AsInner(CandidateChunk chunk) =>
            chunk.Header.IsLast ? chunk with { Header = chunk.Header.WithLast(false) } : chunk;
    }

    private static ViewId ViewOf(CandidateChunk chunk) => new(chunk.Header.Slot, chunk.Header.Index);

    private bool IsProposer(ulong slot) => now.CommitteeOf(slot)?.ProposerAt(slot) == self;

    private Statement? StatementOf(Proposal? proposal, AttestationKind kind) =>
        proposal?.StatementOf(kind, now.CommitteeOf(proposal.View.Slot)!.ProposerAt(proposal.View.Slot));
}
