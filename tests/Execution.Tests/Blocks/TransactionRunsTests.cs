using System.Collections.Immutable;
using Cloud.Execution.Blocks;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Tests.State;
using Cloud.Protocol.Transactions;
using Cloud.Storage.Lmdb;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Execution.Tests.Blocks;

public sealed class TransactionRunsTests
{
    private static readonly ImmutableArray<Transaction> All = [.. Enumerable.Range(0, 3_000).Select(static nonce => Transaction.Unsigned(new TransactionFields { ChainId = 1, Nonce = (ulong)nonce }, Wallet.Somebody))];

    [Fact]
    public void Each_transaction_is_found_at_its_newest_place_whatever_was_merged_taken_back_or_let_go() =>
        Prop.ForAll(ArbMap.Default.ArbFor<int>(), Gen.Elements(1, 50, 700, 100_000).ToArbitrary(), static (seed, longest) =>
        {
            Random random = new(seed);
            using TemporaryFolder folder = new();
            using LmdbEnvironment environment = LmdbEnvironment.Open(folder.Path, new LmdbOptions { SyncMode = LmdbSyncMode.None });
            TransactionRuns runs = new(environment.OpenDatabase("runs"), longest);
            List<ImmutableArray<Transaction>> blocks = [];
            int oldest = 0;
            for (int step = 0; step < 40; step++)
            {
                int number = random.Next(oldest, blocks.Count + 1);
                switch (random.Next(8))
                {
                    case 0:
                        blocks.RemoveRange(number, blocks.Count - number);
                        environment.Write(transaction => runs.RemoveFrom(transaction, (ulong)number));
                        break;
                    case 1:
                        oldest = Math.Min(number, oldest + 2);
                        environment.Write(transaction => runs.RemoveBefore(transaction, (ulong)oldest));
                        break;
                    default:
                        blocks.Add([.. random.GetItems(All.AsSpan(), random.Next(1 << random.Next(10)))]);
                        environment.Write(transaction => runs.Add(transaction, (ulong)blocks.Count - 1, blocks[^1]));
                        break;
                }
            }

            Dictionary<Transaction, TransactionPlace> expected = [];
            foreach ((int number, ImmutableArray<Transaction> block) in blocks.Index().Skip(oldest))
            {
                foreach ((int index, Transaction transaction) in block.Index())
                {
                    expected[transaction] = new TransactionPlace((ulong)number, index);
                }
            }

            using LmdbReadTransaction reading = environment.BeginRead();
            foreach (Transaction transaction in All)
            {
                TransactionPlace? found = runs.TryFind(reading, transaction.Hash, out TransactionPlace place) && place.BlockNumber >= (ulong)oldest ? place : null;
                Assert.Equal(expected.TryGetValue(transaction, out place) ? place : null, found);
            }
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void Small_blocks_make_few_runs_and_old_ones_go()
    {
        using TemporaryFolder folder = new();
        using LmdbEnvironment environment = LmdbEnvironment.Open(folder.Path, new LmdbOptions { SyncMode = LmdbSyncMode.None });
        LmdbDatabase database = environment.OpenDatabase("runs");
        TransactionRuns runs = new(database, longest: 1_024);
        environment.Write(transaction =>
        {
            for (int number = 0; number < All.Length; number++)
            {
                runs.Add(transaction, (ulong)number, [All[number]]);
            }

            // 3,000 = 1,024 + 1,024 + 512 + 256 + 128 + 32 + 16 + 8
            Assert.Equal(8, transaction.Count(database));
            runs.RemoveBefore(transaction, 2_100);
            Assert.Equal(6, transaction.Count(database));
        });
    }
}
