using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>What the tally of a slot has, and which silos take part in the slot.</summary>
/// <remarks>The votes are the certificates of its views, and the proposals that have none.</remarks>
internal sealed record SlotSnapshot(
    ImmutableArray<ChunkAnnouncement> Chunks,
    ImmutableArray<ChunkCertificate> Certificates,
    ImmutableArray<VotingMessage> Votes,
    CheckpointCertificate? Certificate,
    LockCertificate? Lock,
    ImmutableArray<(string Name, IPeer Feed)> Silos)
{
    /// <summary>The sign-offs' certificate and the lock, as far as the tally has them.</summary>
    internal IEnumerable<VotingMessage> OfCheckpoint =>
        new VotingMessage?[] { Certificate, Lock }.OfType<VotingMessage>();
}
