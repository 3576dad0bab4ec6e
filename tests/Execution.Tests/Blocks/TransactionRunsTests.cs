using System.Collections.Immutable;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Blocks;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Tests.State;
using Cloud.Storage.Lmdb;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Execution.Tests.Blocks;

public sealed class TransactionRunsTests
{
    private static readonly ImmutableArray<Transaction> All = [.. Enumerable.Range(0, 3_000).Select(static nonce => Transaction.Unsigned(new TransactionFields { ChainId = 1, Nonce = (ulong)nonce }, Wallet.Somebody))];

    [Fact]
    public void Each_transaction_is_found_at_its_newest_place_whatever_was_merged_or_taken_back() =>
        Prop.ForAll(ArbMap.Default.ArbFor<int>(), Gen.Elements(1, 50, 700, 100_000).ToArbitrary(), static (seed, longest) =>
        {
            Random random = new(seed);
            using TemporaryFolder folder = new();
            using LmdbEnvironment environment = LmdbEnvironment.Open(folder.Path, new LmdbOptions { SyncMode = LmdbSyncMode.None });
            TransactionRuns runs = new(environment.OpenDatabase("runs"), longest);
            List<ImmutableArray<Transaction>> blocks = [];
            for (int step = 0; step < 40; step++)
            {
                int number = random.Next(blocks.Count + 1);
                switch (random.Next(8))
                {
                    case 0:
                        blocks.RemoveRange(number, blocks.Count - number);
                        environment.Write(transaction => runs.RemoveFrom(transaction, (ulong)number));
                        break;
                    default:
                        blocks.Add([.. random.GetItems(All.AsSpan(), random.Next(1 << random.Next(10)))]);
                        environment.Write(transaction => runs.Add(transaction, (ulong)blocks.Count - 1, blocks[^1]));
                        break;
                }
            }

            Dictionary<Transaction, TransactionPlace> expected = [];
            foreach ((int number, ImmutableArray<Transaction> block) in blocks.Index())
            {
                foreach ((int index, Transaction transaction) in block.Index())
                {
                    expected[transaction] = new TransactionPlace((ulong)number, index);
                }
            }

            using LmdbReadTransaction reading = environment.BeginRead();
            foreach (Transaction transaction in All)
            {
                TransactionPlace? found = runs.TryFind(reading, transaction.Hash, out TransactionPlace place) ? place : null;
                Assert.Equal(expected.TryGetValue(transaction, out place) ? place : null, found);
            }
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void Small_blocks_make_few_runs()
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
        });
    }

    [Fact]
    public void A_long_chain_is_searched_in_few_places_and_nothing_is_lost_in_the_middle_of_a_merge()
    {
        using TemporaryFolder folder = new();
        using LmdbEnvironment environment = LmdbEnvironment.Open(folder.Path, new LmdbOptions { SyncMode = LmdbSyncMode.None });
        (LmdbDatabase runTable, LmdbDatabase segmentTable, LmdbDatabase shardTable) =
            (environment.OpenDatabase("runs"), environment.OpenDatabase("segments"), environment.OpenDatabase("shards"));
        TransactionRuns runs = new(runTable, longest: 4);
        Dictionary<Transaction, TransactionPlace> expected = [];
        Random random = new(7);
        for (int number = 0; number < 4_000; number++)
        {
            // The same transaction comes more than once: its newest place counts.
            Transaction included = All[random.Next(All.Length)];
            expected[included] = new TransactionPlace((ulong)number, 0);

            // A new one each time, as after a restart.
            TransactionSegments segments = new(runs, segmentTable, shardTable);
            environment.Write(transaction =>
            {
                runs.Add(transaction, (ulong)number, [included]);
                segments.MergeStep(transaction);
            });
            using LmdbReadTransaction reading = environment.BeginRead();

            // Without segments there would be up to 1,000 runs.
            Assert.InRange(reading.Count(runTable) + reading.Count(segmentTable), 1, 56);
            foreach (Transaction transaction in number % 111 == 0 ? All : [])
            {
                TransactionPlace? found = runs.TryFind(reading, transaction.Hash, out TransactionPlace place)
                    || segments.TryFind(reading, transaction.Hash, out place) ? place : null;
                Assert.Equal(expected.TryGetValue(transaction, out place) ? place : null, found);
            }
        }
    }
}
