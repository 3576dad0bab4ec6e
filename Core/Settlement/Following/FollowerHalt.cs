using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Following;

/// <summary>The checkpoint after a follower's tip, which the contract has and the follower cannot follow.</summary>
/// <param name="Checkpoint">The checkpoint.</param>
/// <param name="Cause">Whose fault it is.</param>
/// <param name="Reason">What is wrong.</param>
public sealed record FollowerHalt(PostedCheckpoint Checkpoint, HaltCause Cause, string Reason)
{
    /// <summary>Whether a quorum has signed it, but its blobs lack its data.</summary>
    internal bool IsUnreadable { get; private init; }

    /// <summary>Whether its attestations are bad, so that an accusation removes it.</summary>
    internal bool IsInvalid { get; private init; }

    /// <summary>The halt that the result for the next checkpoint means; null if it was followed.</summary>
    internal static FollowerHalt? Of(PostedCheckpoint next, FollowerEvent found) => found switch
    {
        FollowerEvent.Diverged diverged => new(next, diverged.Cause, diverged.Reason),
        FollowerEvent.Invalid invalid =>
            new(next, HaltCause.Refuted, $"its attestations are bad: {invalid.Fault}") { IsInvalid = true },
        FollowerEvent.Unreadable unreadable =>
            new(next, HaltCause.Refuted, unreadable.Reason.Message) { IsUnreadable = true },
        FollowerEvent.Waiting waiting => new(next, waiting.Cause, waiting.Message),
        _ => null,
    };
}
