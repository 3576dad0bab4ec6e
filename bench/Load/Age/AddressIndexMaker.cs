using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Blocks;
using Cloud.Gateway.Addresses;
using Cloud.Replica.Blocks;
using Cloud.Replica.Views;

namespace Cloud.Load.Age;

/// <summary>Gives a made chain the address index of a node that has run all along.</summary>
/// <remarks>Without it, the measured node would index the old blocks in the background.</remarks>
internal static class AddressIndexMaker
{
    private const int BlocksPerCommit = 4096;

    internal static string FolderOf(MadeChain chain) =>
        Path.Combine(chain.Data, ReplicaFolder.Name, AddressIndexer.FolderName);

    /// <summary>Indexes the blocks that the index lacks.</summary>
    internal static void Fill(MadeChain chain, CancellationToken token)
    {
        string replica = Path.Combine(chain.Data, ReplicaFolder.Name);
        using BlockStore store = BlockStore.OpenReadOnly(ReplicaFolder.BlocksOf(replica));
        using AddressIndex index = new(FolderOf(chain));
        int first = (int)((index.ReadRange()?.High + 1) ?? 0);
        foreach (int[] numbers in Enumerable.Range(first, (int)store.Head!.Value + 1 - first).Chunk(BlocksPerCommit))
        {
            token.ThrowIfCancellationRequested();
            BlockView[] blocks = [.. numbers.Select(number => Read(store, (ulong)number))];
            foreach (Transaction[] batch in blocks.SelectMany(static block => block.Transactions)
                .Where(static transaction => transaction.KnownSender is null).Chunk(Secp256k1Batch.MaxCount))
            {
                Transaction.RecoverSenders(batch);
            }

            index.Add(blocks, new IndexedRange(0, blocks[^1].Number, blocks[^1].Hash), 0);
        }
    }

    private static BlockView Read(BlockStore store, ulong number)
    {
        Block block = store.TryGetBlock(number)!;
        return new BlockView(block.Header, block.Hash, block.Transactions, store.TryGetReceipts(number));
    }
}
