namespace Cloud.L1.JsonRpc;

/// <summary>How one endpoint is doing. Neither text has a credential of its address.</summary>
/// <param name="Name">Its place in the list, from 1, and its host.</param>
/// <param name="Fault">What has been wrong with it for some seconds, in full sentences; null for nothing.</param>
internal sealed record EndpointStatus(string Name, string? Fault);
