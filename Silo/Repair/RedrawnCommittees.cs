using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;
using Cloud.Replica.Journaling;
using Cloud.Replica.Views;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Repair;

/// <summary>Finds certificates of a committee whose settled draw a reorganisation has taken back.</summary>
/// <remarks>L1 never takes such a lock, and the chain would wait behind it until it expires.</remarks>
internal sealed class RedrawnCommittees(
    RollupSettings rollup, ICommitteeSource settled, ICommittees cached, TimeProvider time)
{
    private delegate CertificateCheck Check(SigningDomains domains, Committee committee);

    /// <summary>A running, locked or certified slot for which settled L1 has another committee, or none.</summary>
    internal async Task<ulong?> FindVoidSlotAsync(ReplicaView view, CancellationToken token)
    {
        ulong running = rollup.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) ?? 0;
        if (cached.Known(running) is SlotCommittee.Known { Committee: var used }
            && await settled.GetAsync(used.Epoch, token).ConfigureAwait(false) is { } drawn
            && (drawn.Seed != used.Seed || !drawn.Members.SequenceEqual(used.Members)))
        {
            return running;
        }

        // One certificate stands for its epoch, because each check recovers a quorum's signatures.
        foreach ((ulong slot, Check check) in view.Locks
            .Select(static held => (held.Checkpoint.Slot, (Check)held.Check))
            .Concat(view.Views.All.Select(static agreed => (agreed.View.Slot, (Check)agreed.Check)))
            .Where(one => !(one.Slot <= view.CheckpointedSlot)).DistinctBy(one => rollup.Committees.EpochOf(one.Slot)))
        {
            ulong epoch = rollup.Committees.EpochOf(slot);
            if (await settled.GetAsync(epoch, token).ConfigureAwait(false) is { } committee
                ? check(rollup.Domains, committee) is not CertificateCheck.Valid
                : await settled.CountSkippedAsync(epoch, token).ConfigureAwait(false) > 0)
            {
                return slot;
            }
        }

        return null;
    }

    /// <summary>What a repair keeps of an old journal's record. It cannot wait for a draw to settle.</summary>
    internal IEnumerable<NodeRecord> Revise(NodeRecord record, WatcherView l1) => record switch
    {
        NodeRecord.Locked { Certificate: var held } when IsVoid(held.Checkpoint.Slot, held.Check, l1) =>
            [new NodeRecord.Voided(record.At, held.Checkpoint)],

        // Also what it adopts of an earlier epoch: a later committee may build on that. A good lock still counts.
        NodeRecord.Agreed { Certificate: var agreed } when IsVoid(agreed.View.Slot, agreed.Check, l1) =>
            agreed.Proposal.Checkpoints.Select(header => new NodeRecord.Voided(record.At, header)
            {
                IsAdopted = rollup.Committees.EpochOf(header.Slot) < rollup.Committees.EpochOf(agreed.View.Slot),
            }),
        _ => [record],
    };

    /// <summary>Whether a lock has the votes of the committee that L1 shows for its slot.</summary>
    internal bool IsValid(LockCertificate held, WatcherView l1) =>
        l1.State.Committees.GetValueOrDefault(rollup.Committees.EpochOf(held.Checkpoint.Slot)) is { } committee
        && held.Check(rollup.Domains, committee) is CertificateCheck.Valid;

    // An L1 block from before the slot may only be too old to have the draw.
    private bool IsVoid(ulong slot, Check check, WatcherView l1) =>
        l1.State.Committees.GetValueOrDefault(rollup.Committees.EpochOf(slot)) is { } committee
            ? check(rollup.Domains, committee) is not CertificateCheck.Valid
            : (long)l1.Head.Timestamp >= rollup.Timetable.Consensus.FrameStart(slot).ToUnixTimeSeconds();
}
