using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Following;

/// <summary>Finds the parent of each checkpoint in an L1 block, also where the block removes some.</summary>
/// <param name="block">The block.</param>
internal sealed class BlockPostings(WatchedBlock block)
{
    private readonly Dictionary<ulong, PostedCheckpoint> _posted = [];

    /// <summary>Takes the block's next event that posts a checkpoint. Call it for each, in order.</summary>
    internal (PostedCheckpoint Posted, PostedCheckpoint Parent) Add(RollupEvent.CheckpointProposed proposed, L1Log log)
    {
        L1Block header = block.Header;
        ulong number = proposed.Number;
        _posted[number] = new(
            number, proposed.Record, new L1BlockRef(header.Number, header.Hash), header.Timestamp, log.TransactionHash);
        return (_posted[number], _posted.GetValueOrDefault(number - 1) ?? block.Before.At(number - 1)
            ?? throw new InvalidOperationException($"The watcher has taken checkpoint {number} without its parent."));
    }
}
