using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>A checkpoint in the contract.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Record">What the ring commits to.</param>
/// <param name="Block">The L1 block in which it was posted; the default value for genesis.</param>
/// <param name="Timestamp">The block's timestamp, Unix seconds.</param>
/// <param name="Transaction">The transaction that posted it; zero for genesis.</param>
public sealed record PostedCheckpoint(ulong Number, CheckpointRecord Record, L1BlockRef Block, ulong Timestamp, Hash256 Transaction)
{
    /// <summary>The checkpoints that the contract's logs in a block announce.</summary>
    internal static IEnumerable<PostedCheckpoint> In(L1Block block, IEnumerable<L1Log> logs)
    {
        foreach (L1Log log in logs)
        {
            if (RollupEvent.Read(log) is RollupEvent.CheckpointProposed(ulong number, CheckpointRecord record))
            {
                yield return new(number, record, new(block.Number, block.Hash), block.Timestamp, log.TransactionHash);
            }
        }
    }
}
