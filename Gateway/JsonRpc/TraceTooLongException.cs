namespace Cloud.Gateway.JsonRpc;

/// <summary>A trace has more instructions than one may record. An exception, since a tracer has no other way to stop execution.</summary>
/// <param name="limit">Most instructions.</param>
internal sealed class TraceTooLongException(int limit) : Exception(
    $"trace too long: at most {limit} steps are recorded (MaxTraceSteps); "
    + "the opcode logger gives the first ones with limit");
