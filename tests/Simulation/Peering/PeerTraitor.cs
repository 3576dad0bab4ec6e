using Cloud.Ethereum.Crypto;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Messages;
using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Peering;

/// <summary>What a <see cref="Traitor"/> does on links, beside its own installation.</summary>
/// <remarks>
/// It sends each forgery to one silo, names wrong blobs, chooses another certificate for each silo, declares every
/// slot timed out, denies its locks in view changes, and leaves every pull unanswered.
/// </remarks>
internal sealed class PeerTraitor(SimulatedPipeline pipeline, Address self)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ScriptedPeer?[] _peers = new ScriptedPeer?[pipeline.Setup.Silos];
    private readonly HashSet<Hash256> _sent = [];

    private Random Random => pipeline.Context.Random;

    internal async Task RunAsync(Func<bool> hasEnded)
    {
        for (ulong next = 0; !hasEnded(); await pipeline.Delay(Pause))
        {
            await ConnectAsync();
            ulong building = pipeline.Timetable.BuildingSlotAt(pipeline.Now) ?? 0;
            if (building >= next)
            {
                next = building + 1;
                BeginSlot();
            }
        }

        pipeline.Keys.WithoutNotes.Remove(self);
    }

    /// <summary>Sends a message to one silo, unless it was sent before.</summary>
    internal void Spread(IMessage message)
    {
        // A committee that lacks its key would only close the link.
        GossipItem item = GossipItem.Of(message);
        if (pipeline.CommitteeOf(item.Key.Slot).IndexOf(self) < 0
            || _peers[Random.Next(_peers.Length)] is not { IsOpen: true } peer
            || !_sent.Add(Keccak256.Hash(item.Encode())))
        {
            return;
        }

        peer.Gossip(message);
        if (message is CheckpointAttestation { Data: not null } vote && Random.Next(2) == 0)
        {
            LockedBlobs wrong = new([Keccak256.Hash(vote.Encode())]);
            Hash256 digest = wrong.MessageOf(vote.Context, vote.Slot, vote.CheckpointHash).Digest;
            peer.Gossip(vote with { Data = new DataVote(wrong, SimulatedSignatures.Sign(self, digest)) });
        }
    }

    private async Task ConnectAsync()
    {
        for (int silo = 0; silo < _peers.Length; silo++)
        {
            if (_peers[silo] is not { IsOpen: true, IsAdmitted: true }
                && pipeline.Context.Silos[silo] is { IsAlive: true, Runtime: { IsActive: true, IsPaused: false } })
            {
                _peers[silo] = await ScriptedPeer.ConnectAsync(pipeline, silo, self);
            }
        }
    }

    private void BeginSlot()
    {
        // While its installation signs no notes, it helps with no posting batch.
        _ = Random.Next(2) == 0 ? pipeline.Keys.WithoutNotes.Add(self) : pipeline.Keys.WithoutNotes.Remove(self);
    }
}
