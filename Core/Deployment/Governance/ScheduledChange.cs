using System.Collections.Immutable;
using Cloud.L1.Client;

namespace Cloud.Deployment.Governance;

/// <summary>An entry of the governor's list.</summary>
/// <param name="Id">Its name for <c>cancel</c> and <c>execute</c>.</param>
/// <param name="Call">What the governor will call.</param>
/// <param name="Salt">Tells equal changes apart.</param>
/// <param name="ReadyAt">Unix seconds from which anyone can execute it.</param>
/// <param name="Changes">What the call does; at least one.</param>
public sealed record ScheduledChange(
    Hash256 Id, L1Call Call, Hash256 Salt, ulong ReadyAt, ImmutableArray<GovernedChange> Changes)
{
    /// <summary>GRACE of contracts/src/Governor.sol, in seconds.</summary>
    internal const ulong Grace = 14 * 86_400;

    /// <summary>Unix seconds from which it can no longer be executed.</summary>
    public ulong ExpiresAt => ReadyAt + Grace;

    /// <summary>What it does, in sentences.</summary>
    public string Description => string.Join(' ', Changes.Select(static change => change.Describe()));

    /// <summary>Says <c>waiting</c>, <c>ready</c> or <c>expired</c>.</summary>
    /// <param name="time">Unix seconds.</param>
    public string StateAt(ulong time) => time < ReadyAt ? "waiting" : time < ExpiresAt ? "ready" : "expired";
}
