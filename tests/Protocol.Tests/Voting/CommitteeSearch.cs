using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Tests.Voting;

/// <summary>Visits all states of four members under the adversary of tests/model/consensus.pml.</summary>
/// <remarks>
/// The faulty members sign everything, propose in every slot, and hide certificates. In each step a member is shown
/// any messages and any time, whatever it has seen before. A proposal is valid if its chunks go on from those of the
/// proposal that it extends: the replica checks that, not the rules. These things keep the states few:
/// <list type="bullet">
/// <item>Honest members are interchangeable, and commits are counted.</item>
/// <item>Votes are cast only where they complete a certificate, in a step apart from commits and skips.</item>
/// <item>No proposal passes the last slot, so ranges are cut before it, and grow only for the healing.</item>
/// <item>States heal alike if they differ only in the content of chunks, and in older certificates.</item>
/// </list>
/// </remarks>
/// <param name="slots">Slots of the adversary.</param>
/// <param name="chunks">Views in a slot.</param>
/// <param name="faulty">Members that sign everything.</param>
/// <param name="restored">Honest members that may forget what they have signed.</param>
/// <param name="heals">Whether <see cref="Healing"/> is tried from every state.</param>
internal sealed class CommitteeSearch(int slots, int chunks, int faulty = 1, int restored = 0, bool heals = true)
{
    private readonly SmallRollup _rollup = new();
    private readonly Numbers<Link> _links = new();
    private readonly Numbers<Member> _members = new();
    private readonly Numbers<VotingState> _stored = new();
    private readonly Numbers<SkipRange> _ranges = new();
    private readonly Numbers<(ViewId, ulong, ulong)> _marks = new();
    private readonly Dictionary<State, (State From, string Step)> _seen = [];
    private readonly Dictionary<(string, string, string), (Finding? Finding, string[] SignedOff)> _verdicts = [];
    private readonly Dictionary<(string, string, string, string), (char, string, string)[]> _votes = [];
    private readonly Dictionary<(ViewId, char?, string, char), Link[]> _offers = [];
    private readonly Dictionary<(char, char, string, string), char?> _ballots = [];
    private readonly Dictionary<(char, char?), Move[]> _moves = [];
    private readonly Dictionary<(char, string), Move[]> _allMoves = [];
    private readonly Dictionary<(string, ulong), SkipBook> _books = [];
    private readonly Dictionary<(char?, bool), CertifiedViews> _views = [];
    private readonly Dictionary<(char, bool, string), CheckpointHeader[]> _signOffs = [];
    private readonly Dictionary<string, Summary> _summaries = [];
    private readonly Dictionary<char, string> _tips = [];
    private readonly HashSet<(string, bool, string)> _healed = [];

    internal int States => _seen.Count;

    internal int Healings => _healed.Count;

    /// <summary>The honest signatures that complete a certificate.</summary>
    private int Needed => _rollup.Committee.Quorum - faulty;

    /// <summary>The broken promise that takes the fewest steps; null if there is none.</summary>
    internal Finding? Run()
    {
        int honest = SmallRollup.Size - faulty;
        State start = new(
            "", "", new string(_stored[VotingState.New], honest),
            new string(_members[new Member(_stored[VotingState.New], null, "")], honest));
        _seen.Add(start, default);
        Queue<State> open = new([start]);
        while (open.TryDequeue(out State state))
        {
            string skips = Summarize(state.Members).Skips;
            (Finding? finding, string[] signedOff) = Remember(
                _verdicts, (state.Certified, state.Commits, skips), () => Judge(state, skips));
            if ((finding ?? (heals ? Heal(state) : null)) is { } found)
            {
                return found with { Steps = $"{Trace(state)}{found.Steps}" };
            }

            foreach ((State next, string step) in FindSteps(state, skips, signedOff))
            {
                if (_seen.TryAdd(next, (state, step)))
                {
                    open.Enqueue(next);
                }
            }
        }

        return null;
    }

    private static TValue Remember<TKey, TValue>(Dictionary<TKey, TValue> known, TKey key, Func<TValue> find)
        where TKey : notnull => known.TryGetValue(key, out TValue? value) ? value : known[key] = find();

    private static string Add(string bag, char item)
    {
        int place = bag.AsSpan().IndexOfAnyInRange(item, char.MaxValue) is >= 0 and var found ? found : bag.Length;
        return string.Concat(bag.AsSpan(0, place), [item], bag.AsSpan(place));
    }

    /// <summary>Whether a chain goes on from another only in a slot or later ones.</summary>
    private static bool Extends(string chain, string below, ulong slot) =>
        chain.StartsWith(below, StringComparison.Ordinal)
        && (chain.Length == below.Length || SmallRollup.SlotAt(chain, below.Length) >= slot);

    private string Trace(State state) =>
        _seen[state] is (var from, { } step) ? $"{Trace(from)}{step}; " : "";

    private IEnumerable<(State Next, string Step)> FindSteps(State state, string skips, string[] signedOff)
    {
        foreach ((char link, string voters, string step) in Remember(
            _votes, (state.Certified, state.Commits, state.Voters, skips), () => [.. Vote(state, skips, signedOff)]))
        {
            yield return (state with { Certified = Add(state.Certified, link), Voters = voters }, step);
        }

        bool mayRestore = state.Members.Count(member => StateOf(member).UnknownBefore > 0) < restored;
        foreach (char member in state.Members.Distinct())
        {
            string others = state.Members.Remove(state.Members.IndexOf(member, StringComparison.Ordinal), 1);
            Move[] moves = Remember(_allMoves, (member, state.Certified), () =>
            [
                .. state.Certified.Select(static link => (char?)link).Prepend(null)
                    .SelectMany(link => Remember(_moves, (member, link), () => [.. Show(member, link)]))
                    .DistinctBy(static move => (move.Member, move.Commit)),
            ]);
            foreach (Move move in mayRestore ? moves.Concat(Restore(member)) : moves)
            {
                string commits = move.Commit is { } link && !IsFinal(state, link)
                    ? Add(state.Commits, link)
                    : state.Commits;
                yield return (state with { Commits = commits, Members = Add(others, move.Member) }, move.Step);
            }
        }
    }

    /// <summary>The proposals that enough members vote for, and what the members have stored then.</summary>
    private IEnumerable<(char Link, string Voters, string Step)> Vote(State state, string skips, string[] signedOff)
    {
        // Those with the newest votes sign first, which leaves the most to the others.
        char[] voters = [.. state.Voters.OrderByDescending(voter => _stored[voter].Unvoted)];
        for (int number = 0; number < slots * chunks; number++)
        {
            ViewId view = new((ulong)(number / chunks), (uint)(number % chunks));
            char letter = (char)('a' + state.Certified.Count(link => ViewOf(link) == view));
            IEnumerable<(char? Previous, string Anchor)> grounds = state.Certified.Where(link => ViewOf(link) < view)
                .Select(static link => ((char?)link, ""))
                .Concat(signedOff.Prepend("").Select(static anchor => ((char?)null, anchor)));
            foreach ((char? previous, string anchor) in grounds)
            {
                foreach (char link in Remember(
                    _offers, (view, previous, anchor, letter), () => [.. Invent(view, previous, anchor, letter)])
                    .Select(offer => _links[offer]).Except(state.Certified))
                {
                    (string after, int votes) = ("", 0);
                    foreach (char voter in voters)
                    {
                        char? voted = votes < Needed
                            ? Remember(_ballots, (voter, link, anchor, skips), () => Ask(voter, link, anchor, skips))
                            : null;
                        (after, votes) = (Add(after, voted ?? voter), votes + (voted is null ? 0 : 1));
                    }

                    if (votes == Needed)
                    {
                        yield return (link, after, $"votes for {Describe(link)}");
                    }
                }
            }
        }
    }

    /// <summary>The well-formed proposals of a view on one ground, whether the rules allow them or not.</summary>
    private IEnumerable<Link> Invent(ViewId view, char? previous, string anchor, char letter)
    {
        string head = previous is { } link ? TextOf(link) : anchor;
        foreach (string below in view.Index == 0 && head.Length > 0 ? [head, ""] : (string[])[head])
        {
            if (below.Length > 0 && SmallRollup.SlotAt(below, below.Length - 2) > view.Slot)
            {
                continue;
            }

            // A restart adopts nothing.
            bool adopts = view.Index == 0 && below == head;
            foreach (string chain in adopts ? Adopt(below, view.Slot, Proposal.MaxAdopted) : [below])
            {
                yield return Offer(below, chain, isLast: true);
                if (Count(chain, view.Slot) == view.Index)
                {
                    yield return Offer(below, $"{chain}{view.Slot}{letter}", isLast: true);
                    yield return Offer(below, $"{chain}{view.Slot}{letter}", isLast: view.Index == chunks - 1);
                }
            }
        }

        Link Offer(string from, string to, bool isLast) => new(
            _rollup.Propose(view, previous is { } link ? ViewOf(link) : null, from, to, isLast), previous);

        static int Count(string chain, ulong slot) => chain.AsSpan().Count((char)('0' + slot));

        // Adopted chunks are rivals of all that is certified in their views.
        IEnumerable<string> Adopt(string chain, ulong before, int most) => (
            from slot in Enumerable.Range(0, most == 0 ? 0 : (int)before)
            from lower in Adopt(chain, (ulong)slot, most - 1)
            where lower.Length == 0 || SmallRollup.SlotAt(lower, lower.Length - 2) <= (ulong)slot
            from added in Enumerable.Range(1, chunks - Count(lower, (ulong)slot))
            select lower + string.Concat(Enumerable.Repeat($"{slot}x", added))).Prepend(chain);
    }

    /// <summary>What a member stores if it votes for a proposal, given all that speaks for it; else null.</summary>
    private char? Ask(char voter, char link, string anchor, string skips)
    {
        (Proposal offer, char? previous) = _links[link];
        ChainStanding.Landmark locked = _rollup.LandmarkOf(anchor);
        VotingDecision decision = _rollup.Decide(_stored[voter], _rollup.Start with
        {
            Chain = new ChainStanding { Views = ViewsOf(previous, false), Anchor = locked, Ground = locked },
            Offers = [offer],
            Skips = BookOf(skips, offer.View.Slot),
            Building = offer.View.Slot,
        });
        return decision.Vote == offer ? _stored[VotingState.New with { Voted = decision.Store.Voted }] : null;
    }

    /// <summary>What a member commits and skips, at any time, if it sees a proposal or its certificates.</summary>
    private IEnumerable<Move> Show(char member, char? link)
    {
        Member before = _members[member];
        Situation blank = _rollup.Start with { Skips = _rollup.SkipsOf(1) };
        Situation[] sights = link is not { } shown ? [blank] :
        [
            blank with { Offers = [_links[shown].Proposal] },
            blank with { Chain = new ChainStanding { Views = ViewsOf(link, false) } },
            blank with { Chain = new ChainStanding { Views = ViewsOf(link, true) } },
        ];
        foreach (Situation sight in sights)
        {
            for (ulong overdue = 0; overdue <= (ulong)slots; overdue++)
            {
                VotingDecision decision = _rollup.Decide(StateOf(member), sight with
                {
                    Chain = sight.Chain with { LapsedBefore = (ulong)slots },
                    OverdueBefore = overdue,
                    Building = Math.Max(overdue, link is null ? 0 : ViewOf(link.Value).Slot),
                });
                char? commit = decision.Store.Committed == StateOf(member).Committed ? null : link;
                ulong skippedBefore = Math.Min(decision.Store.SkippedBefore, (ulong)slots - 1);
                Member after = new(
                    _stored[decision.Store with { Voted = null, SkippedBefore = skippedBefore }],
                    commit is not null && sight.Chain.Views.Newest is not null ? link : before.Held,
                    Note(Note(before.Skips, decision.Skip), decision.StandIn));
                IEnumerable<string?> deeds =
                [
                    commit is null ? null : $"commits {Describe(commit.Value)}",
                    decision.Skip is { } skip ? $"skips from {skip.From} to slot {skip.To}" : null,
                    decision.StandIn is { } standIn ? $"stands in from {standIn.From} to slot {standIn.To}" : null,
                ];
                yield return new Move(_members[after], commit, $"one {string.Join(" and ", deeds.OfType<string>())}");
            }
        }
    }

    private IEnumerable<Move> Restore(char member)
    {
        VotingState state = StateOf(member);
        ulong first = Math.Max(Math.Max(state.SkippedBefore, 1), state.Committed?.Duty.Slot + 1 ?? 0);
        for (ulong slot = first; slot <= (ulong)slots; slot++)
        {
            Member after = new(_stored[VotingState.New with { UnknownBefore = slot }], null, _members[member].Skips);
            yield return new Move(_members[after], null, "one is restored");
        }
    }

    /// <summary>Adds a range as far as it says anything new. No proposal passes the adversary's last slot.</summary>
    private string Note(string skips, SkipRange? signed)
    {
        if (signed is not { } range || range.From.Slot + 2 > (ulong)slots)
        {
            return skips;
        }

        range = range with { To = Math.Min(range.To, (ulong)slots - 2) };
        return skips.Any(known => Includes(_ranges[known], range))
            ? skips
            : Add(string.Concat(skips.Where(known => !Includes(range, _ranges[known]))), _ranges[range]);

        static bool Includes(SkipRange wide, SkipRange narrow) =>
            wide.IsStandIn == narrow.IsStandIn && wide.Covers(narrow.From, narrow.To);
    }

    /// <summary>Of all ranges that each member has ever signed, the one that passes most before a slot.</summary>
    private SkipBook BookOf(string skips, ulong slot) => Remember(_books, (skips, slot), () => skips
        .Split(char.MaxValue)
        .SelectMany((ranges, member) => ranges.Select(range => _ranges[range]).Where(range => range.To + 1 >= slot)
            .GroupBy(static range => range.IsStandIn)
            .Select(kind => (Member: _rollup.Committee.Members[member], Range: kind.MinBy(static one => one.From))))
        .Aggregate(_rollup.SkipsOf(faulty), static (book, skip) => book.With(skip.Member, skip.Range)));

    /// <summary>Checks what is final, and finds the checkpoints that any member can be brought to sign off.</summary>
    private (Finding? Finding, string[] SignedOff) Judge(State state, string skips)
    {
        char[] final = [.. state.Certified.Where(link => IsFinal(state, link))];
        foreach (char older in final)
        {
            foreach (char newer in final.Where(link => link != older && ViewOf(link) >= ViewOf(older)))
            {
                if (ViewOf(older) == ViewOf(newer)
                    || !Extends(TextOf(newer), TextOf(older), _links[older].Proposal.Next.Slot))
                {
                    return (new Finding(Finding.Harm.Fork, $"{Describe(older)} and {Describe(newer)} are final"), []);
                }
            }
        }

        // Two sign-offs that pass this are on one chain, and of different slots.
        string[] signedOff =
        [
            .. state.Certified.SelectMany(link => SignOff(link, false, skips))
                .Concat(final.SelectMany(link => SignOff(link, true, skips)))
                .Select(header => _rollup.TextOf(header.Hash)).Distinct(),
        ];
        string? wrong = signedOff.FirstOrDefault(chain => final.Length == 0
            || !Extends(TextOf(final.MaxBy(ViewOf)), chain, SmallRollup.SlotAt(chain, chain.Length - 2) + 1));
        return (wrong is null ? null : new Finding(Finding.Harm.WrongSignOff, $"\"{wrong}\" is signed off"), signedOff);
    }

    private CheckpointHeader[] SignOff(char link, bool isCommit, string skips) =>
        Remember(_signOffs, (link, isCommit, skips), () =>
        {
            CertifiedViews views = ViewsOf(link, isCommit);
            Situation now = _rollup.Start with
            {
                Chain = new ChainStanding { Views = views, Closed = _rollup.FindClosed(views) },
                Skips = BookOf(skips, ViewOf(link).Slot + 1),
                Building = ViewOf(link).Slot,
            };
            return [.. _rollup.Decide(VotingState.New, now).SignOffs];
        });

    /// <summary>The newest certificate is one that a member has stored, or a newer one that was hidden.</summary>
    private Finding? Heal(State state)
    {
        (_, string stored, string shape, char? held) = Summarize(state.Members);
        Finding? finding = held is null ? Heal(null, false, stored, shape) : null;
        foreach (char link in state.Certified)
        {
            if (held is null || ViewOf(link) >= ViewOf(held.Value))
            {
                finding ??= Heal(link, false, stored, shape)
                    ?? (IsFinal(state, link) ? Heal(link, true, stored, shape) : null);
            }
        }

        return finding;
    }

    private Finding? Heal(char? link, bool isCommit, string stored, string shape)
    {
        string tip = link is { } known ? _tips.GetValueOrDefault(known) ?? (_tips[known] = ShapeOf(known)) : "";
        return _healed.Add((tip, isCommit, shape)) ? HealAnew(link, isCommit, stored) : null;
    }

    /// <summary>Heals from a state, and from those in which more members have skipped the last slot.</summary>
    private Finding? HealAnew(char? link, bool isCommit, string stored)
    {
        foreach (Healing.Kind kind in Enum.GetValues<Healing.Kind>())
        {
            foreach (bool isLocked in isCommit && kind != Healing.Kind.RuledOut ? [false, true] : (bool[])[false])
            {
                Healing healing = new(_rollup, [.. stored.Select(member => _stored[member])], (ulong)slots, kind);
                if (!healing.Succeeds(ViewsOf(link, isCommit), isLocked))
                {
                    return new Finding(
                        Finding.Harm.Halt,
                        $"{stored.Count(member => _stored[member].SkippedBefore == (ulong)slots)} skip all; "
                        + $"{kind} proposers know {(link is null ? "nothing" : Describe(link.Value))}"
                        + $"{(isCommit ? ", committed" : "")}{(isLocked ? ", locked" : "")}");
                }
            }
        }

        Situation late = _rollup.Start with
        {
            Skips = _rollup.SkipsOf(1), OverdueBefore = (ulong)slots, Building = (ulong)slots,
        };
        return stored
            .Select((member, i) => Add(stored.Remove(i, 1), _stored[_rollup.Decide(_stored[member], late).Store]))
            .Select(after => Heal(link, isCommit, after, ShapeOf(after)))
            .FirstOrDefault(static finding => finding is not null);
    }

    private string ShapeOf(char link) =>
        $"{ViewOf(link)} {_links[link].Proposal.IsLast} {_links[link].Proposal.Checkpoints.IsEmpty} "
        + string.Concat(TextOf(link).Where(char.IsAsciiDigit));

    private string ShapeOf(string stored) => string.Concat(stored.Select(member => _stored[member])
        .Select(state => _marks[(state.Uncommitted, state.SkippedBefore, state.UnknownBefore)]).Order());

    private Summary Summarize(string members) => _summaries.GetValueOrDefault(members) ?? SummarizeAnew(members);

    private Summary SummarizeAnew(string members)
    {
        Member[] all = [.. members.Select(member => _members[member])];
        string stored = string.Concat(all.Select(static member => member.Stored).Order());
        return _summaries[members] = new Summary(
            string.Join(char.MaxValue, all.Select(static member => member.Skips).Order(StringComparer.Ordinal)),
            stored,
            ShapeOf(stored),
            all.Select(static member => member.Held).MaxBy(link => link is null ? (ViewId?)null : ViewOf(link.Value)));
    }

    /// <summary>A proposal's certificate, and the votes of those that it extends.</summary>
    private CertifiedViews ViewsOf(char? link, bool isCommit) => link is not { } known
        ? CertifiedViews.None
        : Remember(_views, (link, isCommit), () =>
            ViewsOf(_links[known].Previous, false).With(SmallRollup.Certify(_links[known].Proposal, isCommit)));

    private bool IsFinal(State state, char link) => state.Commits.AsSpan().Count(link) >= Needed;

    private VotingState StateOf(char member) => _stored[_members[member].Stored];

    private ViewId ViewOf(char link) => _links[link].Proposal.View;

    private string TextOf(char link) => _rollup.TextOf(_links[link].Proposal.Head);

    private string Describe(char link) => _rollup.Describe(_links[link].Proposal);

    /// <summary>Each part is a bag of numbers, as a sorted string, which compares by value.</summary>
    /// <param name="Certified">The proposals with a vote certificate.</param>
    /// <param name="Commits">A proposal for each honest commit, until it has its certificate.</param>
    /// <param name="Voters">What each honest member has stored of its votes.</param>
    /// <param name="Members">All else of each honest member.</param>
    private readonly record struct State(string Certified, string Commits, string Voters, string Members);

    /// <summary>What a member has stored, the certificate of its newest commit, and all its skips.</summary>
    private readonly record struct Member(char Stored, char? Held, string Skips);

    /// <summary>All members' skips, their states with and without hashes, and their newest certificate.</summary>
    private sealed record Summary(string Skips, string Stored, string Shape, char? Held);

    private readonly record struct Move(char Member, char? Commit, string Step);

    /// <summary>A proposal, and the one that it extends.</summary>
    private readonly record struct Link(Proposal Proposal, char? Previous)
    {
        public bool Equals(Link other) => (Proposal.Hash, Previous) == (other.Proposal.Hash, other.Previous);

        public override int GetHashCode() => Proposal.Hash.GetHashCode();
    }

    /// <summary>Gives equal values one number.</summary>
    private sealed class Numbers<T>
        where T : notnull
    {
        private readonly Dictionary<T, char> _numbers = [];
        private readonly List<T> _values = [];

        internal T this[char number] => _values[number];

        internal char this[T value]
        {
            get
            {
                if (!_numbers.TryGetValue(value, out char number))
                {
                    _numbers[value] = number = checked((char)_values.Count);
                    _values.Add(value);
                }

                return number;
            }
        }
    }
}
