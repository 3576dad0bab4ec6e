using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Messages;
using Orleans.Concurrency;

namespace Cloud.Grains.Interfaces.Slots;

/// <summary>One slot: announces its chunks to the silos, and counts its votes. Keyed by the slot's number.</summary>
[Alias("ISlotGrain")]
public interface ISlotGrain : IGrainWithStringKey
{
    /// <summary>A silo takes part in the slot. Repeated, it renews that and shows what was missed.</summary>
    /// <param name="silo">Name of the silo, the same after a restart.</param>
    /// <param name="feed">Where announcements go.</param>
    /// <returns>What the slot has so far; null where the key is no slot that can be entered now.</returns>
    [Alias("Enter")]
    Task<SlotView?> Enter(string silo, ISiloFeed feed);

    /// <summary>A chunk was accepted by its grain: announce it.</summary>
    /// <param name="notice">The chunk.</param>
    /// <returns>When the announcements are on their way.</returns>
    [Alias("Announce")]
    [AlwaysInterleave]
    Task Announce([Immutable] ChunkNotice notice);

    /// <summary>A chunk's grain has its certificate: announce it.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <returns>When the announcements are on their way.</returns>
    [Alias("Certified")]
    [AlwaysInterleave]
    Task Certified([Immutable] ChunkCertificate certificate);

    /// <summary>A chunk's grain has a certificate of what is under construction: pass it on.</summary>
    /// <param name="certificate">The certificate; the silos check it.</param>
    /// <returns>When it is on its way.</returns>
    [Alias("FlashblockCertified")]
    [AlwaysInterleave]
    Task Certified([Immutable] FlashblockCertificate certificate);

    /// <summary>Counts votes, commits, sign-offs and lock votes, and keeps their certificates.</summary>
    /// <param name="messages">At most <see cref="FeedLimits.MaxAttestations"/>. Invalid ones are ignored.</param>
    /// <param name="closed">The slot's final checkpoint, without a signature; null if the caller knows none.</param>
    /// <returns>The certificates of the same views and checkpoint, and the blobs that members sign.</returns>
    [Alias("Count")]
    Task<ImmutableArray<VotingMessage>> Count(
        [Immutable] ImmutableArray<VotingMessage> messages, [Immutable] CheckpointProposal? closed);

    /// <summary>Stores the checkpoint's certificate, unless there is one. Who publishes packs the stored one: after a crash it is still the same, and so are the blobs, which are signed once.</summary>
    /// <param name="certificate">The certificate as whoever asks has it.</param>
    /// <returns>The one that is stored; null where that fails.</returns>
    [Alias("Keep")]
    [AlwaysInterleave]
    Task<CheckpointCertificate?> Keep([Immutable] CheckpointCertificate certificate);

    /// <summary>Removes what is stored of the slot, unless its certificates are still needed.</summary>
    /// <returns>When it is gone, or stays.</returns>
    [Alias("Expire")]
    Task Expire();

    /// <summary>What the slot has.</summary>
    /// <returns>Null where the key is no slot that anything can be known of now.</returns>
    [Alias("View")]
    [AlwaysInterleave]
    [ReadOnly]
    Task<SlotView?> View();
}
