using Cloud.Ethereum.Crypto;
using Cloud.Replica.Head;
using Cloud.Replica.Statuses;

namespace Cloud.Replica.Tests.Node;

public sealed class TransactionTermsTests
{
    [Fact]
    public async Task The_builder_finds_an_anchor_while_turns_add_and_sweep_others()
    {
        (Hash256 transaction, Hash256 anchor) = (HashOf(-1), HashOf(-2));
        Hash256[] others = [.. Enumerable.Range(0, 5_000).Select(HashOf)];
        for (int round = 0; round < 50; round++)
        {
            // A new table in each round, because a reader goes wrong while the table grows.
            TransactionStatuses statuses = new();
            _ = statuses.Accepted(in transaction, DateTimeOffset.UnixEpoch);
            TransactionTerms anchors = new(statuses);
            anchors.Set(in transaction, new(anchor));
            Task turns = Task.Run(
                () => Array.ForEach(others, other => anchors.Set(in other, new(other))),
                TestContext.Current.CancellationToken);
            do
            {
                Assert.Equal(anchor, anchors.Find(transaction).Anchor);
            }
            while (!turns.IsCompleted);

            await turns;
            Assert.Null(anchors.Find(others[0]).Anchor);
        }
    }

    private static Hash256 HashOf(int number) => Keccak256.Hash(BitConverter.GetBytes(number));
}
