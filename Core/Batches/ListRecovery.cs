using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Signing;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Replica.Node;

namespace Cloud.Batches;

/// <summary>Finds the lists that another activation of a slot's proposer has signed. In the proposer's turns.</summary>
internal sealed class ListRecovery(
    ulong slot,
    ISigningLedger ledger,
    CertifiedBatches certified,
    ILocal<IBuildingReplica> replica,
    IBatchMembers members,
    SiloTurns turns,
    Requests requests)
{
    internal Batch? Begun => replica.Node.Batches!.Find(BatchList.NewestOf(slot)).Batch;

    /// <summary>Whether another activation has signed a list that is not here.</summary>
    internal bool LacksOwnList => ledger.FindListRound(slot) is { } round && !(Begun?.Header.Round.Index >= round);

    /// <summary>Fetches the members' newest lists, until all have answered or the missing one is here.</summary>
    internal async Task RecoverAsync(Committee committee, CancellationToken ended)
    {
        bool isSearch = LacksOwnList;
        List<Task<Batch[]?>> open =
            [.. members.RequestNewestLists(committee.Members, slot).Select(requests.Ask)];
        while (open.Count > 0 && (!isSearch || LacksOwnList))
        {
            Task<Batch[]?> answered = await Task.WhenAny(open).WaitAsync(ended);
            open.Remove(answered);
            foreach (BatchList list in (await answered ?? []).Where(one => one.Header.Round.Slot == slot)
                .DistinctBy(static one => one.Header).Select(BatchList.Of).OfType<BatchList>())
            {
                // A served list has no signature. Its parent proves itself, and the ledger knows the key's own.
                if (list.Parent is { } parent)
                {
                    await turns.InTurn(() => certified.TakeAsync(parent));
                }

                if (ledger.HasRecorded(list.Header.Proposal))
                {
                    await replica.Node.StoreBatchAsync(list.Batch);
                }
            }
        }
    }
}
