namespace Cloud.Gateway.JsonRpc;

/// <summary>A trace has used up the <c>timeout</c> of its request. A tracer can stop execution only so.</summary>
internal sealed class TraceTimeoutException() : Exception("execution timeout");
