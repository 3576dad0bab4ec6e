using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>What the tally of a chunk has: the proposals in order of arrival, and the certificate.</summary>
internal sealed record ChunkSnapshot(ImmutableArray<ChunkProposal> Proposals, ChunkCertificate? Certificate);
