using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>What the tally of a chunk has: the proposals in order of arrival, and the certificate.</summary>
internal sealed record ChunkSnapshot(ImmutableArray<ChunkProposal> Proposals, ChunkCertificate? Certificate)
{
    /// <summary>The certificate of the slot's checkpoint up to this chunk. Whoever uses it checks it.</summary>
    public CheckpointCertificate? Prefix { get; init; }
}
