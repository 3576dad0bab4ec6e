using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>The slots' grains.</summary>
internal sealed class GrainSlotTallies(RollupGrains grains, RollupSettings rollup, ILocalSiloDetails silo)
    : ISlotTallies
{
    /// <summary>Where slots call this silo. It is set before the first slot is entered.</summary>
    internal ISiloFeed? Feed { get; set; }

    public Task<SlotSnapshot?> Enter(ulong slot) => grains.Slot(slot).Enter(silo.Name, Feed!).Map(ToSnapshot);

    public Task<SlotSnapshot?> View(ulong slot) => grains.Slot(slot).View().Map(ToSnapshot);

    // A call without messages still names the closed checkpoint.
    public Task<IReadOnlyList<VotingMessage>> Count(
        ulong slot, ImmutableArray<VotingMessage> messages, CheckpointHeader? closed) =>
        Task.WhenAll(messages.Chunk(FeedLimits.MaxAttestations).DefaultIfEmpty([]).Select(
            some => grains.Slot(slot).Count(
                [.. some], closed is null ? null : new CheckpointProposal(rollup.Context, closed, default))))
        .Map(static IReadOnlyList<VotingMessage> (answers) => [.. answers.SelectMany(static known => known)]);

    public Task<CheckpointCertificate?> Keep(ulong slot, CheckpointCertificate certificate) =>
        grains.Slot(slot).Keep(certificate);

    // There is no other installation to ask. The blob store may have them all the same.
    public Task<bool> PullBlobs(LockedBlobs blobs) => Task.FromResult(true);

    public async Task Expire(ulong slot, uint chunks)
    {
        for (uint chunk = 0; chunk < chunks; chunk++)
        {
            await grains.Chunk(slot, chunk).Expire();
        }

        await grains.Slot(slot).Expire();
    }

    private SlotSnapshot? ToSnapshot(SlotView? view) => view is null ? null : new(
        [.. view.Chunks.Select(GrainCalls.ToAnnouncement)],
        view.Certificates,
        view.Votes,
        view.Certificate,
        view.Lock,
        [.. view.Silos.Select(peer => (peer.Name, (IPeer)new GrainPeer(peer.Feed, silo.Name)))]);
}
