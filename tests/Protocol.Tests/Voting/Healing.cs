using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Voting;

/// <summary>The faulty member is silent, all messages arrive, and two honest proposers follow.</summary>
/// <remarks>The nodes begin without any skips, as after a restart, so the members have to repeat theirs.</remarks>
/// <param name="rollup">The rollup.</param>
/// <param name="members">What the honest members have stored. It is changed.</param>
/// <param name="firstSlot">The first honest slot.</param>
/// <param name="kind">What the proposers find.</param>
internal sealed class Healing(SmallRollup rollup, VotingState[] members, ulong firstSlot, Healing.Kind kind)
{
    private const int Proposers = 2;

    private readonly HashSet<Hash256> _signedOff = [];
    private CertifiedViews _views = CertifiedViews.None;
    private ChainStanding.Landmark _locked;
    private ImmutableArray<CandidateChunk> _chunks = [];
    private ImmutableArray<Proposal> _offers = [];
    private SkipBook _skips = SkipBook.Empty;

    internal enum Kind
    {
        /// <summary>Transactions wait, and a new checkpoint is due.</summary>
        Busy,

        /// <summary>None wait, or the backlog is full. All certified chunks are due.</summary>
        Idle,

        /// <summary>L1 can take none of the old checkpoints, and a new one is due.</summary>
        RuledOut,

        /// <summary>As <see cref="Idle"/>, and all nodes have just started, so they commit nothing overdue.</summary>
        Restarted,
    }

    private bool IsIdle => kind is Kind.Idle or Kind.Restarted;

    private Hash256 Head => (rollup.Start with { Chain = new() { Views = _views, Anchor = _locked } }).Head;

    /// <summary>Whether a quorum signs off what is due.</summary>
    /// <param name="views">The certificates that honest members have stored.</param>
    /// <param name="isLocked">Whether the closed checkpoints among them are locked already.</param>
    internal bool Succeeds(CertifiedViews views, bool isLocked)
    {
        _views = views;
        _signedOff.UnionWith(isLocked ? FindClosed().Select(static closed => closed.Header.Hash) : []);
        for (int proposer = 0; proposer < Proposers; proposer++)
        {
            ulong slot = firstSlot + (ulong)proposer;
            bool mayBuild = !IsIdle;
            foreach (bool hasBuilt in (bool[])[false, true])
            {
                do
                {
                    Lock();
                    if (IsIdle ? _locked.Hash == Head : _locked.NextSlot > firstSlot)
                    {
                        return true;
                    }
                }
                while (Exchange(slot, proposer, hasBuilt) || (!hasBuilt && Build(slot, proposer, ref mayBuild)));
            }
        }

        return false;
    }

    private void Lock()
    {
        foreach (CheckpointHeader header in FindClosed().Select(static closed => closed.Header))
        {
            _locked = header.Parent == _locked.Hash && _signedOff.Contains(header.Hash)
                ? ChainStanding.Landmark.Of(header)
                : _locked;
        }
    }

    private bool Build(ulong slot, int proposer, ref bool mayBuild)
    {
        if (!mayBuild || !rollup.RulesOf(members[proposer], Look(slot), isProposer: true).MayBegin(slot, null))
        {
            return false;
        }

        mayBuild = false;
        _chunks = _chunks.Add(rollup.ChunkOf(slot));
        return true;
    }

    /// <summary>Every member decides once, and all receive everything. False if that has changed nothing.</summary>
    private bool Exchange(ulong slot, int proposer, bool hasBuilt)
    {
        Situation now = Look(slot);
        Situation own = now with { Built = hasBuilt ? slot : null };
        foreach (Proposal draft in _chunks.IsEmpty ? [] : VotingRules.Drafts(own))
        {
            rollup.Execute(draft);
        }

        VotingDecision[] decisions =
            [.. members.Select((state, i) => rollup.Decide(state, i == proposer ? own : now, i == proposer))];
        var before = (_views, _skips, _offers.Length, _signedOff.Count);
        for (int i = 0; i < members.Length; i++)
        {
            members[i] = decisions[i].Store;
            _skips = decisions[i].Skip is { } skip ? _skips.With(rollup.Committee.Members[i], skip) : _skips;
            _skips = decisions[i].StandIn is { } standIn ? _skips.With(rollup.Committee.Members[i], standIn) : _skips;
        }

        if (decisions[proposer].Vote is { } offer && !_offers.Any(other => other.View == offer.View))
        {
            _offers = _offers.Add(rollup.Execute(offer));
        }

        if (FindQuorum([.. decisions.Select(static decision => decision.Vote)]) is { } voted)
        {
            (_views, _offers, _chunks) = (_views.With(SmallRollup.Certify(voted)), [], []);
        }

        if (FindQuorum([.. decisions.Select(static decision => decision.Commit)]) is { } committed)
        {
            _views = _views.With(SmallRollup.Certify(committed, isCommit: true));
        }

        _signedOff.UnionWith(now.Chain.Closed.Select(static closed => closed.Header)
            .Where(header => decisions.Count(decision => decision.SignOffs.Contains(header)) >= rollup.Committee.Quorum)
            .Select(static header => header.Hash));
        return before != (_views, _skips, _offers.Length, _signedOff.Count);
    }

    private Proposal? FindQuorum(Proposal?[] ballots) => ballots.FirstOrDefault(
        ballot => ballot is not null && ballots.Count(other => other?.Hash == ballot.Hash) >= rollup.Committee.Quorum);

    private Situation Look(ulong slot)
    {
        Hash256 head = Head;
        string chain = rollup.TextOf(head);
        int posted = rollup.TextOf(_locked.Hash).Length;
        return rollup.Start with
        {
            FirstAfterStart = kind == Kind.Restarted ? Situation.FindFirstAfterStart(null, firstSlot) : 0,
            Building = slot,
            OverdueBefore = slot,
            Skips = _skips,
            Offers = _offers,
            Chain = new ChainStanding
            {
                Views = _views,
                Anchor = _locked,
                Ground = _locked,
                Top = IsRuledOut(head) ? _locked : rollup.LandmarkOf(head),
                Chunks = _chunks,
                Begun = [.. _chunks.Select(static chunk => chunk.Header.Slot)],
                Closed = [.. FindClosed().Where(closed => closed.Header.Slot >= _locked.NextSlot)],
                RuledOut = IsRuledOut(head) ? [head] : [],
                Unposted = chain.Length > posted ? SmallRollup.SlotAt(chain, posted) : null,
                LapsedBefore = firstSlot,
            },
        };
    }

    private IEnumerable<ChainStanding.ClosedCheckpoint> FindClosed() =>
        rollup.FindClosed(_views).Where(closed => !IsRuledOut(closed.Header.Hash));

    private bool IsRuledOut(Hash256 checkpoint) => kind == Kind.RuledOut && checkpoint != Hash256.Zero
        && SmallRollup.SlotAt(rollup.TextOf(checkpoint), 0) < firstSlot;
}
