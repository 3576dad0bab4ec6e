using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;

namespace Cloud.Network.Gossiping;

/// <summary>The position of a gossiped message. A node keeps only a few messages at each.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Slot">The slot.</param>
/// <param name="Chunk">The chunk, where there is one. 0 for a batch, and 1 for a list.</param>
/// <param name="Index">The flashblock, the kind of attestation, the round or the offence.</param>
/// <param name="Signer">The member, where each has a position of its own.</param>
internal readonly record struct GossipKey(
    GossipTopic Topic, ulong Slot, uint Chunk = 0, uint Index = 0, Address Signer = default)
{
    /// <summary>Who has made the batch or list; zero for other topics.</summary>
    internal Address Producer { get; init; }

    /// <summary>The position of the offer that this is, or answers; null for other topics.</summary>
    internal GossipKey? Offer => Topic is GossipTopic.BatchOffer or GossipTopic.BatchReceipt
        ? this with { Topic = GossipTopic.BatchOffer, Signer = default }
        : null;

    internal bool IsLockVote => Topic == GossipTopic.CheckpointVote && Index == (uint)AttestationKind.Locked;

    /// <summary>Whether it is sent once, and not offered again. A later message or a pull makes up for it.</summary>
    internal bool IsTransient => Topic is GossipTopic.Flashblock or GossipTopic.FlashblockVote;

    /// <summary>How many are kept. Two prove equivocation, and a lock vote may name each member's blobs.</summary>
    /// <remarks>A skip widens when its member's node has caught up, or L1 has taken a checkpoint back.</remarks>
    internal int Capacity => IsLockVote ? SlotTally.BlobsPerMember
        : Topic == GossipTopic.Skip ? 8
        : Topic is <= GossipTopic.CheckpointVote or GossipTopic.Ballot or GossipTopic.BatchOffer ? 2 : 1;

    /// <summary>Whether it is of the agreement and counts at any age, until a later checkpoint is locked.</summary>
    internal bool IsAgeless => Topic is GossipTopic.CheckpointVote or GossipTopic.CheckpointCertificate
        or GossipTopic.Lock or GossipTopic.ViewCertificate or GossipTopic.Skip;

    /// <summary>The position of the certificate that names a proposal here; null for other topics.</summary>
    internal GossipKey? CertifiedBy =>
        Topic == GossipTopic.Chunk ? new GossipKey(GossipTopic.ChunkCertificate, Slot, Chunk) : null;

    /// <summary>The position of the message after which a peer needs this one no more; null for none.</summary>
    internal GossipKey? SupersededBy => Topic switch
    {
        _ when IsLockVote => new GossipKey(GossipTopic.Lock, Slot),
        GossipTopic.ChunkVote => new GossipKey(GossipTopic.ChunkCertificate, Slot, Chunk),
        GossipTopic.CheckpointVote => CertificateOf(Slot),
        GossipTopic.Ballot => new GossipKey(GossipTopic.ViewCertificate, Slot, Chunk, Index),
        GossipTopic.ViewCertificate when Index == 0 => this with { Index = 1 },
        _ when Offer is { } offer => offer with { Topic = GossipTopic.CertifiedBatch },
        _ => null,
    };

    /// <summary>The position of a message about a batch or list.</summary>
    internal static GossipKey Of(GossipTopic topic, BatchHeader batch) =>
        new(topic, batch.Round.Slot, batch.Listing is null ? 0u : 1u, batch.Round.Index) { Producer = batch.Producer };

    /// <summary>The position of a slot's final certificate.</summary>
    internal static GossipKey CertificateOf(ulong slot) =>
        new(GossipTopic.CheckpointCertificate, slot, Index: (uint)AttestationKind.Executed);
}
