using Cloud.Protocol.Messages;

namespace Cloud.L1.Contracts;

/// <summary>A pending tip that gives way to a locked checkpoint on the same parent.</summary>
/// <param name="Header">Its header. Only a contract whose locks name no blobs reads it.</param>
/// <param name="Tip">What the contract keeps of it.</param>
/// <param name="Below">The checkpoint below it.</param>
public sealed record ReplacedCheckpoint(CheckpointHeader Header, CheckpointRecord Tip, CheckpointRecord Below);
