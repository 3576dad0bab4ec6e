using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>What a member must remember across a crash. Each value only rises.</summary>
/// <param name="Voted">Its newest vote; null for none.</param>
/// <param name="Committed">Its newest commit; null for none.</param>
/// <param name="SkippedBefore">It commits nothing more in the slots before this one.</param>
/// <param name="UnknownBefore">It may have signed anything in the slots before this one, as after a restore.</param>
internal sealed record VotingState(Statement? Voted, Statement? Committed, ulong SkippedBefore, ulong UnknownBefore)
{
    internal static VotingState New { get; } = new(null, null, 0, 0);

    /// <summary>Whether the key has never decided with this database, which may therefore replace a lost one.</summary>
    internal bool IsEmpty => Voted is null && Committed is null && SkippedBefore == 0;

    /// <summary>The first view above its commits, of which it knows that it has committed none.</summary>
    internal ViewId Uncommitted => ViewId.Max(
        Committed is { Duty: var duty } ? new ViewId(duty.Slot, duty.Chunk + 1) : default,
        new ViewId(UnknownBefore, 0));

    /// <summary>The same for a database that is known to be the key's own. Slot 0 is over by then.</summary>
    internal VotingState AsUsed() => this with { SkippedBefore = Math.Max(SkippedBefore, 1) };

    /// <summary>The first view in which it certainly has not voted.</summary>
    internal ViewId Unvoted => ViewId.Max(
        Voted is { Duty: var duty } ? new ViewId(duty.Slot, duty.Chunk + 1) : default, new ViewId(UnknownBefore, 0));
}
