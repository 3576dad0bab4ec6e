using Cloud.Replica.Journaling;

namespace Cloud.Replica.Node;

// What the journal is to the flashblocks that are shown here.
public sealed partial class ReplicaNode
{
    /// <summary>
    /// Whether a shared store has each flashblock before it is signed. It is then shown as soon as it is written to
    /// the journal, without a wait for the disk.
    /// </summary>
    public bool JournalIsCache
    {
        get => _journal.IsCache;
        set => _journal.IsCache = value;
    }

    /// <summary>Waits until the disk has every transaction that was accepted so far.</summary>
    /// <returns>The wait.</returns>
    public Task FlushAsync() => _journal.SyncAsync();

    /// <summary>Whether the journal has every flashblock that a key has signed in a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="producer">The key.</param>
    /// <returns>True after <see cref="BeginTermAsync"/> on this journal, also by an earlier process.</returns>
    public Task<bool> HasTermAsync(ulong slot, Address producer) => _turns.AskAsync(_ => _terms.Has(slot, producer));

    /// <summary>From now on the node shows at most one own flashblock at each position of a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="producer">The key.</param>
    /// <returns>Completes when that is durable.</returns>
    public Task BeginTermAsync(ulong slot, Address producer) => _turns.AskAsync(now =>
    {
        _terms.Begin(new NodeRecord.Term(now, slot, producer, null));
        return true;
    });
}
