using System.Collections.Immutable;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Sending;

/// <summary>What went wrong in one step of a lane.</summary>
/// <param name="Alarms">What the lane cannot solve by itself.</param>
/// <param name="Failure">Why L1 did not answer; null where it did.</param>
internal sealed record LaneStep(ImmutableArray<LaneAlarm> Alarms, L1Failure? Failure);
