using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Voting;

/// <summary>The views from one on, to the end of a slot, in which a member commits nothing.</summary>
/// <param name="From">The first view.</param>
/// <param name="To">The last slot.</param>
/// <param name="Kind">What the member's word is worth.</param>
internal readonly record struct SkipRange(ViewId From, ulong To, SkipKind Kind)
{
    internal bool IsSlashable => Kind == SkipKind.Bonded;

    internal bool IsStandIn => Kind == SkipKind.StandIn;

    /// <summary>Whether its member says that it has forgotten these slots. No other kind of range says that.</summary>
    internal bool IsForgotten => IsStandIn && From == default;

    internal Duty Duty => Duty.Skip(To, IsStandIn);

    internal bool Covers(ViewId from, ulong to) => From <= from && To >= to;

    internal TypedMessage MessageOf(SigningContext context) =>
        SignedSkip.MessageOf(context, From.Slot, From.Index, To, Kind);
}
