using System.Collections.Immutable;
using Cloud.L1.Contracts;

namespace Cloud.Deployment.Governance;

/// <summary>Who can change a rollup and what is about to change, as of one L1 block. Times are Unix seconds.</summary>
public sealed record GovernanceState
{
    /// <summary>The rollup and its governor.</summary>
    public required GovernanceCalls Calls { get; init; }

    /// <summary>Number of the L1 block.</summary>
    public ulong Block { get; init; }

    /// <summary>Time of the L1 block.</summary>
    public ulong Time { get; init; }

    /// <summary>The contract's version.</summary>
    public IRollupContract Contract { get; init; } = ContractVersions.Newest;

    /// <summary>Epochs after its own in which an epoch may be proven.</summary>
    public uint ProofWindow { get; init; }

    /// <summary>The verifier whose provers can take over when proofs stop; zero for none.</summary>
    public Address Standby { get; init; }

    /// <summary>Whether a standby has taken over. <see cref="Standby"/> is then the former verifier.</summary>
    public bool IsTakenOver { get; init; }

    /// <summary>Whether the standby is still the verifier. A second take-over brings the former one back.</summary>
    internal bool IsSwapped { get; init; }

    /// <summary>Acts without the delay while the chain is stalled or vetoed; zero for nobody.</summary>
    public Address Council { get; init; }

    /// <summary>Whether there is a council, and the chain is in a state in which it can act.</summary>
    public bool CouncilMayAct { get; init; }

    /// <summary>Schedules and cancels changes; zero once that is renounced.</summary>
    public Address Owner { get; init; }

    /// <summary>Seconds from the scheduling of a change to its execution.</summary>
    public ulong Delay { get; init; }

    /// <summary>Seconds that a forced withdrawal takes. A fork has that much notice.</summary>
    public ulong ExitTime { get; init; }

    /// <summary>The part of <see cref="ExitTime"/> that governance can change, in seconds.</summary>
    public ulong ChallengePeriod { get; init; }

    /// <summary>Pauses payouts; zero for nobody.</summary>
    public Address Guardian { get; init; }

    /// <summary>Seconds that a pause lasts.</summary>
    public ulong MaxPause { get; init; }

    /// <summary>End of the last pause; zero if there was none.</summary>
    public ulong PausedUntil { get; init; }

    /// <summary>The L2's forks, oldest first.</summary>
    public ImmutableArray<L2Fork> Forks { get; init; } = [];

    /// <summary>The governor's list, by the time at which each entry is ready. It includes expired ones.</summary>
    public ImmutableArray<ScheduledChange> Scheduled { get; init; } = [];

    /// <summary>The treasury with the fee terms; null for a rollup without one.</summary>
    public TreasuryState? Treasury { get; init; }

    /// <summary>Whether payouts are paused.</summary>
    public bool IsPaused => Time < PausedUntil;

    /// <summary>The changes that can still be executed, now or later.</summary>
    public IEnumerable<ScheduledChange> Pending => Scheduled.Where(change => Time < change.ExpiresAt);

    /// <summary>A change that can decide about funds before an exit that begins now is paid; null for none.</summary>
    internal ScheduledChange? InescapableChange => Pending.FirstOrDefault(pending =>
        pending.ReadyAt < Time + ExitTime + MaxPause && pending.Changes.Any(static change => change.DecidesFunds));

    /// <summary>The time before which no fork can be added, moved or cancelled any more.</summary>
    /// <remarks>A pending change can shorten the notice of a fork, by ending the challenge period.</remarks>
    public ulong ForksFixedUntil => Time + (Pending.Any() ? 0 : Delay) + ExitTime - ChallengePeriod;

    /// <summary>The forks that this release does not know, in the contract or in a pending change.</summary>
    public IEnumerable<L2Fork> UnknownForks => Pending.SelectMany(static pending => pending.Changes)
        .OfType<GovernedChange.SetFork>().Select(static change => change.Fork).Concat(Forks)
        .Where(static fork => fork is { IsKnown: false, Time: > 0 }).OrderBy(static fork => fork.Time);
}
