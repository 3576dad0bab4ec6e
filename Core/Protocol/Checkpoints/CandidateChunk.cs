using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Checkpoints;

/// <summary>A chunk for a checkpoint.</summary>
/// <param name="Header">The chunk.</param>
/// <param name="BlockHash">Hash of its block.</param>
public readonly record struct CandidateChunk(ChunkHeader Header, Hash256 BlockHash);
