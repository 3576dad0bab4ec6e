using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Voting;

/// <summary>Visits all that one honest member signs while the other three sign everything.</summary>
/// <remarks>
/// Each of four views has two rival proposals. In a step the member is shown any certificate, any proposal and any
/// time. Or its key is restored, or it starts on an old copy of its database once all that it has signed is overdue.
/// </remarks>
internal sealed class MemberSearch
{
    private const int Slots = 2;
    private const int Chunks = 2;

    private readonly SmallRollup _rollup = new();
    private readonly List<Proposal> _proposals = [];
    private readonly List<Situation> _situations = [];
    private readonly Dictionary<(VotingState, ulong), Signed[]> _decisions = [];

    private MemberSearch()
    {
        for (int number = 0; number < 2 * Slots * Chunks; number++)
        {
            ViewId view = ViewOf(number);
            string below = string.Concat(Enumerable.Repeat($"{view.Slot}a", (int)view.Index));
            _proposals.Add(_rollup.Propose(
                view, view.Index == 0 ? null : view with { Index = view.Index - 1 }, below,
                $"{below}{view.Slot}{"ab"[number % 2]}", isLast: view.Index == Chunks - 1));
        }

        SkipBook skips = _rollup.SkipsOf(SmallRollup.Size - 1);
        _situations.AddRange(
            from certified in _proposals.Append(null)
            from offer in _proposals.Append(null)
            from overdue in Enumerable.Range(0, Slots + 1)
            let views = certified is null
                ? CertifiedViews.None
                : CertifiedViews.None.With(SmallRollup.Certify(certified))
            select _rollup.Start with
            {
                Chain = new ChainStanding { Views = views, LapsedBefore = (ulong)overdue },
                Offers = offer is null ? [] : [offer],
                Skips = skips,
                OverdueBefore = (ulong)overdue,
                Building = Math.Max((ulong)overdue, offer?.View.Slot ?? 0),
            });
    }

    /// <summary>The first slashable pair; null if there is none.</summary>
    internal static Finding? Run() => new MemberSearch().Search();

    private static ViewId ViewOf(int number) => new((ulong)(number / 2 / Chunks), (uint)(number / 2 % Chunks));

    private Finding? Search()
    {
        const int FirstRivals = 0x5555;
        HashSet<Signed> seen = [new(VotingState.New, 0, 0, 0)];
        Queue<Signed> open = new(seen);
        while (open.TryDequeue(out Signed past))
        {
            if (((past.Votes & (past.Votes >> 1)) & FirstRivals) != 0
                || ((past.Commits & (past.Commits >> 1)) & FirstRivals) != 0 || (past.Commits & past.Skips) != 0)
            {
                return new Finding(
                    Finding.Harm.Slashable,
                    $"votes {Describe(past.Votes)}; commits {Describe(past.Commits)}; skips {Describe(past.Skips)}");
            }

            // A restored key knows only a slot above all that it has signed.
            int all = past.Votes | past.Commits | past.Skips;
            IEnumerable<Signed> restores = Enumerable.Range(1, Slots).Where(slot => all >> (2 * Chunks * slot) == 0)
                .SelectMany(static slot => (Signed[])
                [
                    new(VotingState.New with { UnknownBefore = (ulong)slot }, 0, 0, 0),
                    new(VotingState.New, 0, 0, 0, CopiedAt: (ulong)slot),
                ]);
            foreach (Signed step in DecisionsOf((past.State, past.CopiedAt)).Concat(restores))
            {
                Signed next = new(
                    step.State, past.Votes | step.Votes, past.Commits | step.Commits, past.Skips | step.Skips,
                    step.CopiedAt);
                if (seen.Add(next))
                {
                    open.Enqueue(next);
                }
            }
        }

        return null;
    }

    private Signed[] DecisionsOf((VotingState State, ulong CopiedAt) member) =>
        _decisions.GetValueOrDefault(member) ?? (_decisions[member] =
        [
            .. _situations.Where(now => now.OverdueBefore >= member.CopiedAt)
                .Select(now => member.CopiedAt == 0 ? now : now with
                {
                    ListensSince = member.CopiedAt,
                    FirstAfterStart = Situation.FindFirstAfterStart(null, member.CopiedAt),
                })
                .Select(now => _rollup.Decide(member.State, now))
                .Select(decision => new Signed(
                    decision.Store,
                    SetOf(proposal => proposal == decision.Vote),
                    SetOf(proposal => proposal == decision.Commit),
                    SetOf(proposal => decision.Skip is { IsSlashable: true } skip
                        && skip.Covers(proposal.View, proposal.View.Slot)),
                    member.CopiedAt))
                .Distinct(),
        ]);

    private int SetOf(Func<Proposal, bool> isIn) => _proposals.Select((one, i) => isIn(one) ? 1 << i : 0).Sum();

    private string Describe(int set) =>
        string.Join(", ", _proposals.Where((_, i) => (set >> i) % 2 == 1).Select(_rollup.Describe));

    /// <summary>What a member has stored, and the proposals that its signatures cover, with a bit for each.</summary>
    private readonly record struct Signed(VotingState State, int Votes, int Commits, int Skips, ulong CopiedAt = 0);
}
