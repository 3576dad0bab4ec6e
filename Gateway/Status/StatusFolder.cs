namespace Cloud.Gateway.Status;

/// <summary>Where the status API stores incidents and proofs. Without this service they are kept in memory.</summary>
/// <param name="Path">A folder for one gateway alone.</param>
public sealed record StatusFolder(string Path);
