using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>The slots' grains.</summary>
internal sealed class GrainSlotTallies(RollupGrains grains, ILocalSiloDetails silo) : ISlotTallies
{
    /// <summary>Where slots call this silo. It is set before the first slot is entered.</summary>
    internal ISiloFeed? Feed { get; set; }

    public Task<SlotSnapshot?> Enter(ulong slot) => grains.Slot(slot).Enter(silo.Name, Feed!).Map(ToSnapshot);

    public Task<SlotSnapshot?> View(ulong slot) => grains.Slot(slot).View().Map(ToSnapshot);

    public Task<Delivery> Propose(ulong slot, CheckpointProposal proposal) =>
        grains.Slot(slot).Propose(proposal).Map(GrainCalls.ToDelivery);

    public Task<TallyAnswer> Attest(ulong slot, ImmutableArray<CheckpointAttestation> attestations) =>
        grains.Slot(slot).Attest(attestations).Map(GrainCalls.ToAnswer);

    public Task<CheckpointCertificate?> Keep(ulong slot, CheckpointCertificate certificate) =>
        grains.Slot(slot).Keep(certificate);

    public ValueTask<CheckpointCertificate> Choose(CheckpointCertificate stored, bool mayWait) => new(stored);

    public ValueTask<bool> MayVote(ulong slot) => new(true);

    public Task Remind(ulong slot, CheckpointProposal proposal, CheckpointCertificate certificate) =>
        grains.Slot(slot).Remind(proposal, certificate);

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
        view.Proposal,
        view.Certificate,
        view.Lock,
        [.. view.Silos.Select(peer => (peer.Name, (IPeer)new GrainPeer(peer.Feed, silo.Name)))]);
}
