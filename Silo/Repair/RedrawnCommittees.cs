using Cloud.Consensus.Settings;
using Cloud.Grains.Committees;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.Journaling;
using Cloud.Replica.Views;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Repair;

/// <summary>Finds certificates of a committee whose settled draw a reorganisation has taken back.</summary>
/// <remarks>L1 never takes such a lock, and the chain would wait behind it until it expires.</remarks>
internal sealed class RedrawnCommittees(RollupSettings rollup, ICommitteeSource settled)
{
    private delegate CertificateCheck Check(SigningDomains domains, Committee committee);

    /// <summary>A locked or certified slot above L1's for which settled L1 has another committee, or none.</summary>
    internal async Task<ulong?> FindVoidSlotAsync(ReplicaView view, CancellationToken token)
    {
        // One certificate stands for its epoch, because each check recovers a quorum's signatures.
        foreach ((ulong slot, Check check) in view.Locks
            .Select(static held => (held.Checkpoint.Slot, (Check)held.Check))
            .Concat(view.Views.All.Select(static agreed => (agreed.View.Slot, (Check)agreed.Check)))
            .Where(one => !(one.Slot <= view.CheckpointedSlot)).DistinctBy(one => rollup.Committees.EpochOf(one.Slot)))
        {
            ulong epoch = rollup.Committees.EpochOf(slot);
            if (await settled.GetAsync(epoch, token).ConfigureAwait(false) is { } committee
                ? check(rollup.Domains, committee) is not CertificateCheck.Valid
                : await settled.IsSkippedAsync(epoch, token).ConfigureAwait(false))
            {
                return slot;
            }
        }

        return null;
    }

    /// <summary>Whether a repair leaves out a record of an old journal. It cannot wait for a draw to settle.</summary>
    internal bool IsVoid(NodeRecord record, WatcherView l1) => record switch
    {
        NodeRecord.Locked { Certificate: var held } => IsVoid(held.Checkpoint.Slot, held.Check, l1),
        NodeRecord.Agreed { Certificate: var agreed } => IsVoid(agreed.View.Slot, agreed.Check, l1),
        _ => false,
    };

    // An L1 block from before the slot may only be too old to have the draw.
    private bool IsVoid(ulong slot, Check check, WatcherView l1) =>
        l1.State.Committees.GetValueOrDefault(rollup.Committees.EpochOf(slot)) is { } committee
            ? check(rollup.Domains, committee) is not CertificateCheck.Valid
            : (long)l1.Head.Timestamp >= rollup.Timetable.Consensus.FrameStart(slot).ToUnixTimeSeconds();
}
