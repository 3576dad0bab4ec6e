using System.Runtime.CompilerServices;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Watching;

/// <summary>Finds the data that was posted again for a checkpoint. Anybody can post any, so none is trusted.</summary>
internal static class PostedMends
{
    // In L1 blocks. Most checkpoints are mended within a few, and one that is not can stay for a week.
    private const ulong FirstRange = 32;
    private const ulong LongestRange = 1 << 13;

    /// <summary>The logs of a checkpoint's mends until L1 removes it, oldest first.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The contract.</param>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="start">The L1 block of its posting, or a later one at whose start it is still posted.</param>
    /// <param name="head">The newest L1 block to look at.</param>
    /// <param name="token">Ends the wait.</param>
    internal static async IAsyncEnumerable<L1Log> ListAsync(
        IL1Client client,
        Address rollup,
        PostedCheckpoint posted,
        ulong start,
        ulong head,
        [EnumeratorCancellation] CancellationToken token)
    {
        bool isPosted = start > posted.Block.Number;
        for ((ulong from, ulong range) = (start, FirstRange); from <= head;
            (from, range) = (from + range, Math.Min(2 * range, LongestRange)))
        {
            LogFilter filter = new(rollup, from, Math.Min(head, from + range - 1));
            foreach (L1Log log in await client.GetLogsAsync(filter, token).ConfigureAwait(false))
            {
                RollupEvent read = RollupEvent.Read(log);
                // Its own block can post the same checkpoint, remove it, and post it again.
                isPosted = read == new RollupEvent.CheckpointProposed(posted.Number, posted.Record)
                    || (isPosted && !Removes(read, posted.Number));
                if (!isPosted && log.BlockNumber > posted.Block.Number)
                {
                    yield break;
                }

                if (isPosted && read is RollupEvent.CheckpointMended mend && mend.Number == posted.Number)
                {
                    yield return log;
                }
            }
        }
    }

    private static bool Removes(RollupEvent read, ulong number) => read switch
    {
        RollupEvent.CheckpointInvalidated invalidated => invalidated.Number <= number,
        RollupEvent.ChainPruned pruned => pruned.ProvenNumber < number,
        _ => false,
    };
}
