using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;

namespace Cloud.Gateway.Tests.Status;

public sealed class ChunkRecordTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(10, 10)]
    [InlineData(11, 10)]
    [InlineData(407, 10)]
    public void Without_its_proofs_a_chunk_lists_a_few_flashblocks_that_still_add_up(int shown, int listed)
    {
        ChunkRecord chunk = new(4, 1, 42, default, default);
        for (int i = 0, total = 0; i < shown; i++)
        {
            total += i % 7;
            chunk.Flashblocks.Add(new FlashblockDocument(4, 1, (uint)i, 42, default, default, default, i % 7, total, 0, i == shown - 1));
        }

        chunk.ForgetProofs();

        Assert.Null(chunk.Proofs);
        Assert.Equal(listed, chunk.Flashblocks.Count);
        Assert.True(chunk.Flashblocks[^1].IsLast);
        Assert.Equal(
            chunk.Flashblocks.Select(static flashblock => flashblock.TotalTransactions),
            Enumerable.Range(1, listed).Select(first => chunk.Flashblocks.Take(first).Sum(static flashblock => flashblock.Transactions)));
    }
}
