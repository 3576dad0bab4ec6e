using Cloud.L1.Contracts;

namespace Cloud.Settlement.Slashing;

/// <summary>An <see cref="IRollupContract"/> whose calls for checkpoints work otherwise than the newest's.</summary>
/// <remarks>This part of the port needs the watcher's state, which the port's own project does not know.</remarks>
internal interface IOwnCalls
{
    WithholdingCalls CallsOn(RollupClock clock);
}
