using Cloud.Protocol.Batches;

namespace Cloud.Consensus.Ports;

/// <summary>A member's signature and BLS share for a stored batch; both are empty if it refuses.</summary>
internal sealed record BatchAnswer(byte[] Signature, byte[] Share, BatchRefusal? Refusal = null);
