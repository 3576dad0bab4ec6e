using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>The views from one on, to the end of a slot, in which a member commits nothing.</summary>
/// <param name="From">The first view.</param>
/// <param name="To">The last slot.</param>
/// <param name="IsStandIn">Whether the member cannot know that it has committed none. No contract judges these.</param>
/// <param name="IsUnbonded">Whether it is a skip that counts like any other, but cannot cost stake.</param>
internal readonly record struct SkipRange(ViewId From, ulong To, bool IsStandIn, bool IsUnbonded = false)
{
    /// <summary>Whether the contract takes it as evidence against a commit of its signer.</summary>
    internal bool IsSlashable => !IsStandIn && !IsUnbonded;

    internal Duty Duty => Duty.Skip(To, IsStandIn);

    internal bool Covers(ViewId from, ulong to) => From <= from && To >= to;

    internal TypedMessage MessageOf(SigningContext context) =>
        SignedSkip.MessageOf(context, From.Slot, From.Index, To, IsStandIn, IsUnbonded);
}
