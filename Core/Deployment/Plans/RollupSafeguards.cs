using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;

namespace Cloud.Deployment.Plans;

/// <summary>Who guards a new rollup's money, and for how long. A period that is null takes its L1's default.</summary>
public sealed record RollupSafeguards
{
    private static readonly int MostProvers = PlanRanges.Provers.Most;
    private static readonly TimeSpan LongestPause = TimeSpan.FromDays(14);

    /// <summary>The provers, each of which can also veto a proof; none for the data folder's own prover key.</summary>
    public ImmutableArray<Address> Provers { get; init; } = [];

    /// <summary>How many provers a proof needs; null for more than half.</summary>
    public int? Threshold { get; init; }

    /// <summary>The provers that run <c>preconf-prover</c>, of whom a proof needs some too.</summary>
    public ImmutableArray<Address> SecondProvers { get; init; } = [];

    /// <summary>How many of them a proof needs; null for more than half.</summary>
    public int? SecondThreshold { get; init; }

    /// <summary>Time in which a proof can be vetoed, unless all provers of both groups have signed it.</summary>
    public TimeSpan? ChallengePeriod { get; init; }

    /// <summary>Whether nobody can ever change the rollup.</summary>
    public bool IsRenounced { get; init; }

    /// <summary>Time from the scheduling of a change to its execution.</summary>
    public TimeSpan? GovernanceDelay { get; init; }

    /// <summary>Who can pause payouts; null for nobody.</summary>
    public Address? Guardian { get; init; }

    /// <summary>Time that a pause lasts, at most 14 days.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>Fewest validators at the start, and after a removal; null for half a committee, rounded up.</summary>
    public int? MinCommittee { get; init; }

    /// <summary>Whether anybody may register a validator, and not only those on the allow-list.</summary>
    public bool OpenRegistration { get; init; }

    /// <summary>Time in which a validator that was reported absent can answer.</summary>
    public TimeSpan? AbsenceWindow { get; init; }

    /// <summary>Wei that a validator deposits; null for 1 ETH.</summary>
    public UInt256? Stake { get; init; }

    /// <summary>The provers that decide a lone veto, and take over when proofs stop; none for no standby.</summary>
    public ImmutableArray<Address> StandbyProvers { get; init; } = [];

    /// <summary>How many of them a proof needs; null for more than half.</summary>
    public int? StandbyThreshold { get; init; }

    /// <summary>The standby's provers that run <c>preconf-prover</c>.</summary>
    public ImmutableArray<Address> StandbySecondProvers { get; init; } = [];

    /// <summary>How many of them a proof of the standby needs; null for more than half.</summary>
    public int? StandbySecondThreshold { get; init; }

    /// <summary>Time without a proof after which they can take over.</summary>
    public TimeSpan? StandbyDelay { get; init; }

    /// <summary>Who can replace all code at once while the chain is stalled or vetoed; null for nobody.</summary>
    public Address? Council { get; init; }

    internal int NeededStandby => StandbyThreshold ?? ((StandbyProvers.Length / 2) + 1);

    internal int ProverCount => Math.Max(1, Provers.Length);

    internal int NeededProvers => Threshold ?? ((ProverCount / 2) + 1);

    internal ProverSet Standby =>
        ProverSet.Of(StandbyProvers, NeededStandby, StandbySecondProvers, StandbySecondThreshold);

    /// <summary>The parties, with an owner and with the prover that stands in for none; zero where unknown.</summary>
    internal GuardingParties PartiesWith(Address owner, Address ownProver) =>
        new(IsRenounced ? default : owner, ProversWith(ownProver), Standby, Council ?? default);

    /// <summary>Both groups, with the prover that stands in for an empty first one.</summary>
    internal ProverSet ProversWith(Address ownProver) =>
        ProverSet.Of(Provers.IsEmpty ? [ownProver] : Provers, NeededProvers, SecondProvers, SecondThreshold);

    /// <summary>Adds these values to parameters that have all others.</summary>
    /// <param name="parameters">The others.</param>
    /// <param name="isPublic">Whether the defaults are those for real money, or short ones for tests.</param>
    /// <param name="contract">The contract's version.</param>
    internal RollupParameters ApplyTo(RollupParameters parameters, bool isPublic, IRollupContract contract)
    {
        TimeSpan epoch = TimeSpan.FromSeconds((long)parameters.SlotDuration * parameters.EpochSlots);

        // The sole prover of a development chain has nobody to wait for, and gets no short period.
        bool isAlone = !isPublic && contract.JudgesVetoes && ProverCount + SecondProvers.Length == 1;
        ulong challenge = Math.Max(isAlone ? 0 : Seconds(Default(days: 3)), parameters.WithdrawalDelay);
        RollupParameters guarded = parameters with
        {
            Stake = Stake ?? parameters.Stake,
            MinCommittee = (uint?)MinCommittee ?? parameters.MinCommittee,
            OpenRegistration = OpenRegistration,
            AbsenceWindow = Seconds(AbsenceWindow ?? (isPublic ? contract.Periods.AbsenceWindow : epoch * 4)),
            ChallengePeriod =
                ChallengePeriod is { } given ? Seconds(given) : Math.Min(challenge, parameters.CloseDelay),
            Guardian = Guardian ?? default,
            MaxPause = Seconds(MaxPause ?? Default(days: 3)),
            Council = Council ?? default,
            L1BlockTime = isPublic ? PublicPeriods.L1BlockTime : 0,
            StandbyDelay = StandbyDelay is { } wait
                ? Seconds(wait)
                : PublicPeriods.StandbyDelayOf(parameters, isPublic),
        };
        return guarded with
        {
            GovernanceDelay = GovernanceDelay is { } delay ? Seconds(delay)
                : isPublic && contract.HasRemedies ? ReactionTime.DelayFor(guarded)
                : Math.Max(Seconds(Default(days: 10)), guarded.MinGovernanceDelay),
        };

        TimeSpan Default(int days) => isPublic ? TimeSpan.FromDays(days) : TimeSpan.FromSeconds(30);
    }

    /// <summary>What the contracts would refuse, one sentence for each broken rule.</summary>
    /// <param name="parameters">The result of <see cref="ApplyTo"/>.</param>
    internal IEnumerable<string> Check(RollupParameters parameters)
    {
        if (ProverCount + SecondProvers.Length > MostProvers || !AreDifferent([.. Provers, .. SecondProvers]))
        {
            yield return $"The provers must be at most {MostProvers} different addresses, none of them zero.";
        }

        if (NeededProvers < 1 || NeededProvers > ProverCount)
        {
            yield return $"The threshold is {NeededProvers}; it is from 1 to the number of provers, {ProverCount}.";
        }

        if (ProversWith(default).CheckSecond() is { } fault)
        {
            yield return $"Among the provers, {fault}.";
        }

        if (MinCommittee < 1 || MinCommittee > parameters.CommitteeSize)
        {
            yield return $"The smallest committee is {MinCommittee}; it is from 1 to the committee's size, "
                + $"{parameters.CommitteeSize}.";
        }

        if (parameters.Stake.IsZero || parameters.Stake >= UInt256.One << 96)
        {
            yield return "The stake must be above 0, and below 79 billion ETH.";
        }

        TimeSpan?[] periods = [ChallengePeriod, GovernanceDelay, MaxPause, AbsenceWindow, StandbyDelay];
        if (periods.Any(period => period < TimeSpan.Zero || period?.TotalSeconds > uint.MaxValue))
        {
            yield return "A period must be from 0 to 136 years.";
            yield break;
        }

        if (parameters.AbsenceWindow == 0)
        {
            yield return "The absence window must be at least 1 s.";
        }

        if (parameters.ChallengePeriod > parameters.CloseDelay)
        {
            yield return $"The challenge period is {parameters.ChallengePeriod} s; it is at most the close delay, "
                + $"{parameters.CloseDelay} s.";
        }

        if (MaxPause > LongestPause)
        {
            yield return $"The guardian's pause is {parameters.MaxPause} s; it is at most {LongestPause.Days} days.";
        }
        else if (parameters.GovernanceDelay < parameters.MinGovernanceDelay)
        {
            yield return $"The governance delay is {parameters.GovernanceDelay} s; users could not leave in it. "
                + $"It must be longer than a forced withdrawal, {parameters.ExitTime} s, and a pause, "
                + $"{parameters.MaxPause} s, together.";
        }
    }

    /// <summary>The same for the standby and the council.</summary>
    internal IEnumerable<string> CheckRemedies(RollupParameters parameters, IRollupContract contract)
    {
        if (!contract.HasRemedies && (!StandbyProvers.IsEmpty || Council is not null))
        {
            yield return $"This deployment began with contracts of version {contract.Version}, which have no standby "
                + "and no council. Finish it without them, and add them with cloud govern upgrade.";
            yield break;
        }

        if (!contract.HasRemedies && !SecondProvers.IsEmpty)
        {
            yield return $"This deployment began with contracts of version {contract.Version}, which have no second "
                + "provers. Finish it without them, and add them after cloud govern upgrade.";
        }

        foreach (string fault in PartiesWith(parameters.Owner, default).Faults())
        {
            yield return fault;
        }

        int count = StandbyProvers.Length;
        if (Standby.CheckSecond() is { } second)
        {
            yield return $"In the standby, {second}.";
        }

        if (count == 0)
        {
            if (StandbyThreshold is not null || StandbyDelay is not null)
            {
                yield return "A threshold and a delay of the standby need --standby-provers.";
            }

            if (!StandbySecondProvers.IsEmpty)
            {
                yield return "The standby's second provers need --standby-provers, who submit the proofs.";
            }

            yield break;
        }

        if (Standby.Provers.Length > MostProvers || !AreDifferent(Standby.Provers))
        {
            yield return $"The standby provers must be at most {MostProvers} different addresses, none of them zero.";
        }

        if (NeededStandby < 1 || NeededStandby > count)
        {
            yield return $"The standby's threshold is {NeededStandby}; it is from 1 to its number of provers, {count}.";
        }

        if (!parameters.HasValidStandbyDelay)
        {
            yield return $"The standby delay is {parameters.StandbyDelay} s; it is longer than proving takes, "
                + $"{parameters.ProvingTime} s, and shorter than the proof window, {parameters.ProofTime} s.";
        }
    }

    /// <summary>See <see cref="Silo.Rollups.RollupPlan.Risks"/>.</summary>
    /// <param name="parameters">The result of <see cref="ApplyTo"/>.</param>
    /// <param name="contract">The contract's version.</param>
    internal IEnumerable<string> Risks(RollupParameters parameters, IRollupContract contract)
    {
        ulong toReact = ReactionTime.Of(contract, parameters.GovernanceDelay, parameters.ExitTime, parameters.MaxPause);
        if (!IsRenounced && toReact < ReactionTime.Wanted)
        {
            yield return $"users have only {ReactionTime.InDays(toReact)} to react to a change; a longer governance "
                + $"delay gives them {ReactionTime.InDays(ReactionTime.Wanted)}";
        }
    }

    private static bool AreDifferent(ImmutableArray<Address> provers) =>
        provers.Distinct().Count() == provers.Length && !provers.Contains(default);

    private static ulong Seconds(TimeSpan period) => (ulong)Math.Max(0, period.TotalSeconds);
}
