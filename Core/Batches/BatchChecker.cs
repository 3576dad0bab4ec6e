using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Replica.Work;

namespace Cloud.Batches;

/// <summary>Checks the content of a batch, or of a list with the committees that it names.</summary>
internal sealed class BatchChecker(
    BatchValidator validator,
    IWorkRunner work,
    RollupSettings rollup,
    ILocal<IReplicaReader> replica,
    ICommittees committees,
    TimeProvider time)
{
    /// <returns>Null if a member may vote for it.</returns>
    internal Task<BatchRefusal?> CheckAsync(Batch batch, BatchHeader header) =>
        header.Listing is not null && batch.Header == header
            ? CheckListAsync(batch)
            : work.Run(() => validator.Validate(batch, header));

    private async Task<BatchRefusal?> CheckListAsync(Batch batch)
    {
        if (BatchList.Of(batch) is not { } list)
        {
            return new BatchRefusal(
                BatchFault.Malformed, $"a list has a parent and at most {BatchList.MaxCertificates} certificates");
        }

        // The header is checked already. Old slots get no lookup: no valid list names them, and each costs a call.
        DateTimeOffset oldest = validator.Lists.TimeOf(list.Header.Round) - validator.Rules.Lifetime
            - (2 * ConsensusTimetable.ClockTolerance);
        ulong first = rollup.Timetable.Consensus.BuildingSlotAt(oldest) ?? 0;
        Dictionary<ulong, Committee?> known = [];
        foreach (ulong slot in list.Certificates.Append(list.Parent).OfType<BatchCertificate>()
            .Select(static one => one.Header.Round.Slot).Distinct())
        {
            known[slot] = slot < first ? null : await committees.OfNearSlot(rollup, time, slot);
        }

        return await work.Run(() => validator.Lists.Validate(
            list, slot => known[slot], one => replica.Node.Batches!.Find(one.Header.Hash).Certificate == one));
    }
}
