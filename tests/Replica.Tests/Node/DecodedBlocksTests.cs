using Cloud.Ethereum.Blocks;
using Cloud.Execution.Blocks;
using Cloud.Replica.Blocks;

namespace Cloud.Replica.Tests.Node;

public sealed class DecodedBlocksTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("decoded-blocks-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_block_in_use_is_decoded_once_and_never_given_for_another_or_after_it_is_removed()
    {
        using BlockStore store = BlockStore.Open(_folder.FullName);
        Hash256 parent = default;
        for (ulong number = 0; number < 3; number++)
        {
            Block block = new(new BlockHeader { Number = number, ParentHash = parent }, []);
            store.Append(block, []);
            parent = block.Hash;
        }

        DecodedBlocks blocks = new(store);
        (Block? first, Block? last) = (blocks.Find(0), blocks.Find(2));
        Assert.Equal(parent, last!.Hash);
        Assert.Same(first, blocks.Find(0));
        Assert.Empty(blocks.FindReceipts(0));

        store.RemoveBefore(1);
        Assert.True(blocks.FindReceipts(0).IsDefault);
        Assert.All(Enumerable.Range(3, 200), number => Assert.Null(blocks.Find((ulong)number)));
        GC.KeepAlive((first, last));
    }
}
