using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Node;

/// <summary>The slots' tallies of an installation: signatures also go to the peers, and pulls also ask them.</summary>
internal sealed class PeerSlotTallies(
    ISlotTallies inner,
    PeerRouter router,
    Gossip gossip,
    GossipPool pool,
    PeerPulls pulls,
    RollupSettings rollup,
    PeerOptions options,
    TimeProvider time) : ISlotTallies
{
    public Task<SlotSnapshot?> Enter(ulong slot) => inner.Enter(slot);

    public Task<SlotSnapshot?> View(ulong slot) => router.IsActive ? ViewAsync(slot) : inner.View(slot);

    public Task<IReadOnlyList<VotingMessage>> Count(
        ulong slot, ImmutableArray<VotingMessage> messages, CheckpointHeader? closed) =>
        router.IsActive ? CountAsync(slot, messages, closed) : inner.Count(slot, messages, closed);

    public Task<CheckpointCertificate?> Keep(ulong slot, CheckpointCertificate certificate) =>
        inner.Keep(slot, certificate);

    public Task<bool> PullBlobs(LockedBlobs blobs) => pulls.PullBlobsAsync(blobs);

    public Task Expire(ulong slot, uint chunks) => inner.Expire(slot, chunks);

    private async Task<IReadOnlyList<VotingMessage>> CountAsync(
        ulong slot, ImmutableArray<VotingMessage> own, CheckpointHeader? closed)
    {
        Task<IReadOnlyList<VotingMessage>> counting = inner.Count(slot, own, closed);
        bool isNew = await gossip.PublishAsync(own);
        IReadOnlyList<VotingMessage> known = await counting;
        if (isNew || own.IsEmpty)
        {
            return known;
        }

        // A tally keeps signatures in memory only, and peers send theirs once.
        HashSet<GossipKey> positions = [.. own.Select(static message => GossipItem.Of(message).Key)];
        ImmutableArray<VotingMessage> all =
        [
            .. positions.Select(static position => position.Topic).Distinct()
                .SelectMany(topic => pool.Find(topic, slot))
                .Where(item => positions.Contains(item.Key with { Signer = default }))
                .Select(static item => (VotingMessage)item.Message),
        ];
        return await inner.Count(slot, all, closed);
    }

    /// <summary>Null while other installations may have a lock that is not known here.</summary>
    private async Task<SlotSnapshot?> ViewAsync(ulong slot)
    {
        SlotSnapshot? own = await inner.View(slot);
        if (own is not { Lock: null } || time.GetUtcNow() <= rollup.Timetable.Consensus.AttestationDeadline(slot))
        {
            return own;
        }

        (LockCertificate? held, bool isAnswered) = await pulls.PullLockAsync(slot);
        return isAnswered || router.SilosHaveLinks || !options.Dials ? own with { Lock = held } : null;
    }
}
