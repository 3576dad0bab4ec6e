using Cloud.L1.Contracts;

namespace Cloud.Settlement.LatePublishing;

/// <summary>When a locked checkpoint is posted in place of its proposer.</summary>
public sealed record LatePublisherOptions
{
    /// <summary>The contract's time.</summary>
    public required RollupClock Clock { get; init; }

    /// <summary>Whether this process has the key of a slot's proposer: then it posts what is missing at once, so that its own checkpoint has something to stand on.</summary>
    public Func<ulong, bool> Proposes { get; init; } = static _ => false;

    /// <summary>Slots that it leaves to the proposers before it posts, from 1; null for a process that posts only in its own slots.</summary>
    public ulong? Patience { get; init; } = 1;

    /// <summary>Whether it leaves a backlog to somebody who is posting it, whose batches it would break.</summary>
    public bool YieldsToOthers { get; init; }

    /// <summary>Wait after the first attempt that failed; it doubles with each further one.</summary>
    public TimeSpan FirstRetry { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>The longest wait between two attempts.</summary>
    public TimeSpan LongestRetry { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether this process posts the checkpoint of a slot now: the proposers after it do so first.</summary>
    /// <remarks>After an outage of L1 the current slot may have no proposer, so its own proposer does too.</remarks>
    internal bool IsTurn(ulong current, ulong slot) => current > slot
        && (Proposes(current) || Proposes(slot) || (Patience is { } patience && current > slot + patience));
}
