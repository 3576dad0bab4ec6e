using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;

namespace Cloud.Settlement.Deployment;

/// <summary>Who guards a new rollup's money, and for how long. A period that is null takes its L1's default.</summary>
public sealed record RollupSafeguards
{
    private const int MostProvers = 256;

    private static readonly TimeSpan LongestPause = TimeSpan.FromDays(14);
    private static readonly TimeSpan BlobRetention = TimeSpan.FromDays(18);

    /// <summary>The provers, each of which can also veto a proof; none for the data folder's own prover key.</summary>
    public ImmutableArray<Address> Provers { get; init; } = [];

    /// <summary>How many provers a proof needs; null for more than half.</summary>
    public int? Threshold { get; init; }

    /// <summary>Time in which a proof that not all provers have signed can be vetoed.</summary>
    public TimeSpan? ChallengePeriod { get; init; }

    /// <summary>Whether nobody can ever change the rollup.</summary>
    public bool IsRenounced { get; init; }

    /// <summary>Time from the scheduling of a change to its execution.</summary>
    public TimeSpan? GovernanceDelay { get; init; }

    /// <summary>Who can pause payouts; null for nobody.</summary>
    public Address? Guardian { get; init; }

    /// <summary>Time that a pause lasts, at most 14 days.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>Fewest members of a committee; null for half of its size, rounded up.</summary>
    public int? MinCommittee { get; init; }

    /// <summary>Whether anybody may register a validator, and not only those on the allow-list.</summary>
    public bool OpenRegistration { get; init; }

    /// <summary>Time in which a validator that was reported absent can answer.</summary>
    public TimeSpan? AbsenceWindow { get; init; }

    /// <summary>Wei that a validator deposits; null for 1 ETH.</summary>
    public UInt256? Stake { get; init; }

    internal int ProverCount => Math.Max(1, Provers.Length);

    internal int NeededProvers => Threshold ?? ((ProverCount / 2) + 1);

    /// <summary>Adds these values to parameters that have all others.</summary>
    /// <param name="parameters">The others.</param>
    /// <param name="isPublic">Whether the defaults are those for real money, or short ones for tests.</param>
    internal RollupParameters ApplyTo(RollupParameters parameters, bool isPublic)
    {
        TimeSpan epoch = TimeSpan.FromSeconds((long)parameters.SlotDuration * parameters.EpochSlots);
        ulong challenge = Math.Max(Seconds(Default(days: 3)), parameters.WithdrawalDelay);
        RollupParameters guarded = parameters with
        {
            Stake = Stake ?? parameters.Stake,
            MinCommittee = (uint?)MinCommittee ?? parameters.MinCommittee,
            OpenRegistration = OpenRegistration,
            AbsenceWindow = Seconds(AbsenceWindow ?? (isPublic ? TimeSpan.FromDays(1) : epoch * 4)),
            ChallengePeriod =
                ChallengePeriod is { } given ? Seconds(given) : Math.Min(challenge, parameters.CloseDelay),
            Guardian = Guardian ?? default,
            MaxPause = Seconds(MaxPause ?? Default(days: 3)),
        };
        return guarded with
        {
            GovernanceDelay = GovernanceDelay is { } delay
                ? Seconds(delay)
                : Math.Max(Seconds(Default(days: 10)), guarded.MinGovernanceDelay),
        };

        TimeSpan Default(int days) => isPublic ? TimeSpan.FromDays(days) : TimeSpan.FromSeconds(30);
    }

    /// <summary>What the contracts would refuse, one sentence for each broken rule.</summary>
    /// <param name="parameters">The result of <see cref="ApplyTo"/>.</param>
    internal IEnumerable<string> Check(RollupParameters parameters)
    {
        if (Provers.Length > MostProvers || Provers.Distinct().Count() < Provers.Length || Provers.Contains(default))
        {
            yield return $"The provers must be at most {MostProvers} different addresses, none of them zero.";
        }

        if (NeededProvers < 1 || NeededProvers > ProverCount)
        {
            yield return $"The threshold is {NeededProvers}; it is from 1 to the number of provers, {ProverCount}.";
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

        TimeSpan?[] periods = [ChallengePeriod, GovernanceDelay, MaxPause, AbsenceWindow];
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

    /// <summary>See <see cref="Silo.Rollups.RollupPlan.Risks"/>.</summary>
    /// <param name="parameters">The result of <see cref="ApplyTo"/>.</param>
    internal IEnumerable<string> Risks(RollupParameters parameters)
    {
        if (NeededProvers == ProverCount)
        {
            yield return "every prover is needed for a proof, so none can veto a false one, and one lost key can end "
                + "the chain; name more provers than the threshold";
        }

        if (!IsRenounced && parameters.CloseDelay <= parameters.GovernanceDelay)
        {
            yield return "the close delay is no longer than the governance delay, so one prover's veto can end the "
                + "chain before the owner can overrule it";
        }

        if (parameters.CloseDelay > Seconds(BlobRetention))
        {
            yield return $"the close delay is above the {BlobRetention.Days} days for which L1 keeps blobs, so users "
                + "could claim their money only with somebody's archive";
        }
    }

    private static ulong Seconds(TimeSpan period) => (ulong)Math.Max(0, period.TotalSeconds);
}
