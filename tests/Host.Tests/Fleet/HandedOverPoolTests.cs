using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Fleet;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Replica.Options;
using Cloud.Replica.Statuses;
using Cloud.Silo.Health;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Tests.Support;
using Cloud.Storage;
using Cloud.Storage.Journals;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Fleet;

public sealed class HandedOverPoolTests : IDisposable
{
    private static readonly byte[] Key = [.. Enumerable.Repeat((byte)1, 32)];
    private static readonly Address Sender = Secp256k1.TryGetAddress(Key, out Address address) ? address : default;

    private readonly string _folder = Directory.CreateTempSubdirectory("pool").FullName;
    private readonly DateTimeOffset _start =
        DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string File => Path.Combine(_folder, HandedOverPool.FileName);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_bundle_that_waits_moves_to_another_host_with_its_conditions_and_a_refusal_is_a_drop()
    {
        Transaction[] sent = [Transfer(0), Transfer(1)];
        Conditions conditions = new() { MinBlock = 9, Bundle = [new(sent[0].Hash, false), new(sent[1].Hash, true)] };
        await using ReplicaNode former = await OpenAsync("former");
        Assert.IsType<SubmitOutcome.Accepted>(await former.SubmitAsync([sent[0].Raw, sent[1].Raw], conditions));
        Assert.False(ReplicaBacklog.HasDue(former));
        DurableFile.Write(File, HandedOverPool.Of(former, _folder).Encode());

        await using ReplicaNode next = await OpenAsync("next");
        HandedOverPool pool = HandedOverPool.Load(_folder)!;
        Transaction lost = Transfer(2);
        pool = pool with { Transactions = [.. pool.Transactions, new(lost.Raw.ToArray(), lost.Hash.ToArray())] };
        Assert.Equal(2, await pool.SubmitAsync(next, _folder, null, TimeProvider.System, Cancel));
        Assert.All(sent, one => Assert.Equal(conditions, next.Pool.TermsOf(one.Hash)?.Conditions));
        Assert.IsType<TransactionStatus.Dropped>(next.FindReport(lost.Hash)?.Status);
    }

    [Fact]
    public async Task A_dropped_transaction_keeps_its_reason_at_the_next_host()
    {
        Transaction dropped = Transfer(0);
        await using ReplicaNode former = await OpenAsync("former");
        await former.ReportDroppedAsync(dropped.Raw.Memory, default, "its conditions have failed");
        DurableFile.Write(File, HandedOverPool.Of(former, _folder).Encode());

        await using ReplicaNode next = await OpenAsync("next");
        await HandedOverPool.Load(_folder)!.SubmitAsync(next, _folder, null, TimeProvider.System, Cancel);

        Assert.Equal(former.FindReport(dropped.Hash)!.Status, next.FindReport(dropped.Hash)?.Status);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Nothing_is_dropped_while_a_block_that_the_former_host_has_not_seen_is_missing(
        ulong missingBlocks, bool waits)
    {
        using MemoryChainStorage storage = new() { MissingBlocks = missingBlocks };
        await using ReplicaNode next = await OpenAsync("next", storage: storage);
        Hash256 dropped = Transfer(0).Hash;
        Transaction valid = Transfer(1);
        HandedOverPool pool =
            new(0, [new(valid.Raw.ToArray(), null)]) { Dropped = { [$"{dropped}"] = "it has expired" } };
        List<string> lines = [];

        await pool.SubmitAsync(next, _folder, RestoreHistory, new InstantTime(), Cancel);

        Assert.Equal(waits, lines.Any(static line => line.EndsWith("still being restored", StringComparison.Ordinal)));
        Assert.IsType<TransactionStatus.Dropped>(next.FindReport(dropped)?.Status);
        Assert.IsType<TransactionStatus.Pending>(next.FindReport(valid.Hash)?.Status);

        void RestoreHistory(string line)
        {
            Assert.IsType<TransactionStatus.Pending>(next.FindReport(valid.Hash)?.Status);
            Assert.Null(next.FindReport(dropped));
            lines.Add(line);
            storage.MissingBlocks = 0;
        }
    }

    [Fact]
    public async Task The_file_stays_and_nothing_is_dropped_if_the_host_stops_before_those_blocks_are_back()
    {
        using MemoryChainStorage storage = new() { MissingBlocks = 2 };
        await using ReplicaNode next = await OpenAsync("next", storage: storage);
        Hash256 dropped = Transfer(0).Hash;
        HandedOverPool pool = new(0, []) { Dropped = { [$"{dropped}"] = "it has expired" } };
        DurableFile.Write(File, pool.Encode());
        using CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => pool.SubmitAsync(next, _folder, _ => stop.Cancel(), new InstantTime(), stop.Token));

        Assert.Null(next.FindReport(dropped));
        Assert.Equal(pool.Dropped, HandedOverPool.Of(next, _folder).Dropped);
    }

    [Fact]
    public async Task Drops_are_reported_when_those_blocks_come_back_after_the_lifetime_of_the_mempool()
    {
        using MemoryChainStorage storage = new() { MissingBlocks = 2 };
        await using ReplicaNode next = await OpenAsync("next", storage: storage);
        (Transaction valid, Transaction lost) = (Transfer(0), Transfer(1));
        HandedOverPool pool = new(0, [new(valid.Raw.ToArray(), null), new(lost.Raw.ToArray(), lost.Hash.ToArray())]);
        DurableFile.Write(File, pool.Encode());
        int minutes = 0;

        Assert.Equal(1, await pool.SubmitAsync(next, _folder, RestoreLate, new InstantTime(), Cancel));

        Assert.IsType<TransactionStatus.Dropped>(next.FindReport(lost.Hash)?.Status);
        Assert.Null(HandedOverPool.Load(_folder));

        void RestoreLate(string line)
        {
            Assert.Null(next.FindReport(lost.Hash));
            Assert.NotNull(HandedOverPool.Load(_folder));
            storage.MissingBlocks = ++minutes > 2 * next.Options.Pool.Lifetime.TotalMinutes ? 0UL : 2;
        }
    }

    [Fact]
    public async Task After_a_second_move_a_drop_waits_for_the_blocks_that_the_first_host_has_not_seen()
    {
        Hash256 dropped = Transfer(0).Hash;
        DurableFile.Write(File, new HandedOverPool(0, []) { Dropped = { [$"{dropped}"] = "it has expired" } }.Encode());
        await using ReplicaNode second = await OpenAsync("second");

        // The second host has come further, from a snapshot.
        DurableFile.Write(File, (HandedOverPool.Of(second, _folder) with { Block = 1 }).Encode());
        using MemoryChainStorage storage = new() { MissingBlocks = 2 };
        await using ReplicaNode third = await OpenAsync("third", storage: storage);

        await HandedOverPool.Load(_folder)!.SubmitAsync(third, _folder, RestoreHistory, new InstantTime(), Cancel);

        Assert.Equal(0UL, storage.MissingBlocks);
        Assert.IsType<TransactionStatus.Dropped>(third.FindReport(dropped)?.Status);

        void RestoreHistory(string line)
        {
            Assert.Null(third.FindReport(dropped));
            storage.MissingBlocks = line.EndsWith("still being restored", StringComparison.Ordinal) ? 0UL : 2;
        }
    }

    [Fact]
    public async Task A_host_with_nothing_to_report_does_not_wait_for_old_blocks()
    {
        using MemoryChainStorage storage = new() { MissingBlocks = 2 };
        await using ReplicaNode next = await OpenAsync("next", storage: storage);

        await new HandedOverPool(0, []).SubmitAsync(next, _folder, Assert.Fail, new InstantTime(), Cancel);
    }

    [Fact]
    public async Task Each_transaction_is_offered_although_the_time_is_over()
    {
        await using ReplicaNode next = await OpenAsync("next");
        HandedOverPool pool = new(5, [new(Transfer(0).Raw.ToArray(), null), new(Transfer(1).Raw.ToArray(), null)]);

        Assert.Equal(2, await pool.SubmitAsync(next, _folder, null, new InstantTime(), Cancel));
    }

    [Fact]
    public async Task A_drop_is_on_the_disk_before_the_file_is_deleted()
    {
        bool isFlushed = false;
        await using CountedJournal journal = new(new MemoryJournal(), () => isFlushed |= System.IO.File.Exists(File));
        await using ReplicaNode next = await OpenAsync("next", journal);
        Transaction lost = Transfer(0);
        HandedOverPool pool = new(0, [new(lost.Raw.ToArray(), lost.Hash.ToArray())]);
        DurableFile.Write(File, pool.Encode());

        Assert.Equal(0, await pool.SubmitAsync(next, _folder, null, TimeProvider.System, Cancel));

        Assert.True(isFlushed);
    }

    [Fact]
    public void A_file_without_conditions_opens_and_one_with_damaged_conditions_does_not()
    {
        DurableFile.Write(File, """{"block":1,"transactions":[{"raw":"AQ==","anchor":null}]}"""u8);
        Assert.Null(Assert.Single(HandedOverPool.Load(_folder)!.Transactions).Conditions);
        DurableFile.Write(File, """{"block":1,"transactions":[{"raw":"AQ==","anchor":null,"conditions":"wA=="}]}"""u8);
        Assert.Throws<StorageException>(() => HandedOverPool.Load(_folder));
    }

    private static Transaction Transfer(ulong nonce) => new TransactionFields
    {
        ChainId = 901,
        Nonce = nonce,
        MaxPriorityFeePerGas = 1_000,
        MaxFeePerGas = 10_000_000_000,
        GasLimit = 21_000,
        To = Sender,
    }.Sign(Key);

    private async Task<ReplicaNode> OpenAsync(string name, IJournal? journal = null, IChainStorage? storage = null)
    {
        TimeSpan block = TimeSpan.FromSeconds(2);
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = 901 },
            Rollup = Sender,
            Timing = ConsensusTiming.WithDefaults(TimingProfile.Continuous, _start, 6 * block, block, block),
            Committee = new CommitteeRules(32, 1, 2, 2),
            Validators = [Sender],
            Accounts = [new GenesisAccount(Sender, ulong.MaxValue)],
        };
        ReplicaOptions options = new()
        {
            DataFolder = Path.Combine(_folder, name),
            Pool = new PoolOptions { Lifetime = TimeSpan.FromMinutes(5) },
        };
        ReplicaServices services = new() { Journal = journal, Storage = storage };
        return await ReplicaNode.OpenAsync(genesis, options, services);
    }
}
