using Cloud.Replica.Head;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Node;

/// <summary>Handles the journal's records again when a node is opened, on top of the stored blocks: the same head, the same statuses.</summary>
internal sealed class JournalReplay(
    TurnQueue turns,
    NodeJournal journal,
    BlockReplay blocks,
    TransactionReplay transactions,
    ChainInputs inputs,
    StoredBatches? batches,
    CurrentView view,
    ReplicaDriver driver)
{
    /// <param name="isWhole">Whether the journal must account for every stored block.</param>
    internal void Run(bool isWhole)
    {
        journal.Replay(Handle, turns.RunAfterwards);
        if (isWhole)
        {
            blocks.RequireWhole();
        }

        inputs.Resume(turns.Now);
        transactions.RefillPool();
        view.Change();
        driver.Show();
    }

    /// <summary>Each kind of record belongs to one part, and the others ignore it.</summary>
    private void Handle(NodeRecord record)
    {
        blocks.Replay(record);
        transactions.Replay(record);
        inputs.Replay(record);
        batches?.Replay(record);
        blocks.Count(record);
    }
}
