using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using static Cloud.Deployment.Governance.GovernanceText;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Governance.</summary>
internal sealed record GovernanceDocument(
    Address? Governor,
    DateTimeOffset? ReadAt,
    Address? Owner,
    double? DelayMs,
    double? ExitMs,
    Address? Guardian,
    DateTimeOffset? PausedUntil,
    ImmutableArray<ScheduledChangeDocument> Changes,
    ImmutableArray<ForkDocument> Forks)
{
    /// <summary>The document of a rollup that never changes.</summary>
    public static GovernanceDocument None { get; } = new(null, null, null, null, null, null, null, [], []);

    public Address? Standby { get; init; }

    public bool IsTakenOver { get; init; }

    public Address? Council { get; init; }

    public bool CouncilMayAct { get; init; }

    public static GovernanceDocument Of(GovernanceState state) => new(
        state.Calls.Governor,
        Instant(state.Time),
        state.Owner.IsZero ? null : state.Owner,
        state.Delay * 1000.0,
        state.ExitTime * 1000.0,
        state.Guardian.IsZero ? null : state.Guardian,
        state.IsPaused ? Instant(state.PausedUntil) : null,
        [
            .. state.Scheduled.Select(change => new ScheduledChangeDocument(
                change.Id,
                change.Description,
                change.StateAt(state.Time),
                Instant(change.ReadyAt),
                Instant(change.ExpiresAt),
                change.Call.To,
                change.Call.Data)),
        ],
        [.. state.Forks.Select(fork => new ForkDocument(fork.Name, Instant(fork.Time), fork.IsKnown))])
    {
        Standby = state.Standby.IsZero ? null : state.Standby,
        IsTakenOver = state.IsTakenOver,
        Council = state.Council.IsZero ? null : state.Council,
        CouncilMayAct = state.CouncilMayAct,
    };
}

/// <summary>Schema ScheduledChange.</summary>
internal sealed record ScheduledChangeDocument(
    Hash256 Id,
    string Description,
    string State,
    DateTimeOffset ReadyAt,
    DateTimeOffset ExpiresAt,
    Address To,
    Bytes Data);

/// <summary>Schema Fork.</summary>
internal sealed record ForkDocument(string Name, DateTimeOffset Time, bool IsKnown);
