using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Network.Gossiping;

/// <summary>Signs and sends notes. No two of them are a fault, so slashing protection records none.</summary>
internal sealed class NoteSigner(
    Gossip gossip, GossipPool pool, IValidatorKeys keys, RollupSettings rollup, DutyScope scope)
{
    /// <summary>Whether this installation has the key, and no note of it is at the position yet.</summary>
    internal bool IsDue(GossipKey position) => keys.Find(position.Signer) is not null && !pool.Has(position);

    /// <summary>Sends a note if it is due. A signer's failure is logged, and leaves it due.</summary>
    /// <param name="position">Topic, slot, round and signer.</param>
    /// <param name="body">What it carries.</param>
    /// <param name="epoch">The epoch of the signer's committee; null for that of the slot.</param>
    internal async Task PublishAsync(GossipKey position, Bytes body, ulong? epoch = null)
    {
        if (!IsDue(position))
        {
            return;
        }

        PeerNote note = new(
            rollup.Context,
            (byte)position.Topic,
            position.Slot,
            epoch ?? rollup.Committees.EpochOf(position.Slot),
            position.Index,
            body);
        try
        {
            note = note with
            {
                Signature = await keys.Find(position.Signer)!.SignAsync(default, note.ToMessage(), scope.Stopped),
            };
        }
        catch (Exception exception) when (!scope.Stopped.IsCancellationRequested)
        {
            scope.Runner.Failures.Report(DutyKind.Notify, position.Slot, exception);
            return;
        }

        await gossip.PublishAsync([note]);
    }
}
