using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Tests.Watching;

public sealed class WatchLogTests
{
    private const ulong PerBlock = 50;
    private const ulong Kept = 256;

    private static readonly Address Rollup = Address.Parse(new string('1', 40));

    [Fact]
    public void A_restart_loads_no_more_deposits_for_an_older_chain_and_every_block_has_those_of_its_checkpoint()
    {
        using TemporaryFolder folder = new();
        using RecordStore store = RecordStore.Open(
            folder.Path,
            new LmdbOptions { Format = "test", MapSize = 1 << 24, SyncMode = LmdbSyncMode.None, Remedy = "None." });
        WatcherOptions options = new() { Rollup = Rollup, GenesisHash = default, SnapshotInterval = 8 };
        WatchLog log = new(store, options);
        log.Load();
        (RollupState state, Inbox whole) = (log.Start.State, Inbox.Empty);
        for (ulong number = 1; number <= 43; number++)
        {
            L1Block header = new(number, Word(number), Word(number - 1), number, default, 0, 0, 0);
            (WatchedBlock block, string? fault) = WatchedBlock.Of(header, LogsOf(header, ref whole), state);
            Assert.Null(fault);
            L1BlockRef id = new(number, header.Hash);
            log.Append([new WatchStep.Added(block)], [], new WatchPlace(id, id, null));
            state = block.After;
            Assert.Equal((number - 1) * PerBlock, state.Inbox.CountAt(whole.HashAt((number - 1) * PerBlock)));
        }

        WatchLog reopened = new(store, options);
        reopened.Load();
        foreach (ulong height in (ulong[])[11, 43])
        {
            Inbox inbox = reopened.Restore(height).State.Inbox;
            Assert.Equal((height * PerBlock, Kept + PerBlock), (inbox.Count, inbox.Count - inbox.Forgotten));
            Assert.Equal(whole.HashAt(inbox.Count), inbox.InHash);
        }

        // A reader that is behind gets the old ones.
        Assert.Equal(whole[1], reopened.Restore(1).State.Inbox[1]);
    }

    [Fact]
    public void Deposits_that_no_proof_covers_are_read_from_disk_also_after_a_restart()
    {
        using TemporaryFolder folder = new();
        using RecordStore store = RecordStore.Open(
            folder.Path, new LmdbOptions { Format = "test", SyncMode = LmdbSyncMode.None, Remedy = "None." });
        WatcherOptions options = new() { Rollup = Rollup, GenesisHash = default, SnapshotInterval = 64 };
        WatchLog log = new(store, options);
        log.Load();
        (RollupState state, Inbox whole, byte[] data) = (log.Start.State, Inbox.Empty, new byte[200_000]);
        for (ulong number = 1; number <= 140; number++)
        {
            L1Block header = new(number, Word(number), Word(number - 1), number, default, 0, 0, 0);
            InboxMessage message = new(number, default, default, 1, 21_000, data) { Timestamp = number };
            whole = whole.Add(message.QueuedAt(header.Hash, 1));
            L1Log queued = new(
                Rollup,
                [ContractArtifact.Rollup.Topic("DepositQueued"), Word(number), default, default],
                new AbiTuple().Add(1UL).Add(21_000UL).AddBytes(data).Add(whole.InHash).Encode(),
                number,
                header.Hash,
                default,
                1);
            WatchedBlock block = WatchedBlock.Of(header, [queued], state, shelf: log.Deposits).Block;
            L1BlockRef id = new(number, header.Hash);
            log.Append([new WatchStep.Added(block)], [], new WatchPlace(id, id, null));
            state = block.After;
        }

        WatchLog reopened = new(store, options);
        reopened.Load();
        Assert.InRange(reopened.Replay(reopened.Start, 140).Blocks.Count, 1, 50);
        Hash256 alias = whole[2].Alias!.Value;
        foreach (Inbox inbox in (Inbox[])[state.Inbox, reopened.Restore(140).State.Inbox, state.Inbox.Forget(1)])
        {
            Assert.InRange(inbox.Bytes, 1, Inbox.KeptBytes + (2 * data.Length));
            for (ulong count = 2; count <= 140; count++)
            {
                Assert.Equal((count, whole[count]), (inbox.CountAt(whole.HashAt(count)), inbox[count]));
            }

            Assert.Equal((whole.Resolve(alias), null), (inbox.Resolve(alias), inbox.CountAt(alias)));
        }

        // A proven message leaves the inbox, and its alias stays.
        Assert.NotEqual(alias, whole.Resolve(alias));
        Assert.Equal(whole.Resolve(alias), reopened.Restore(3).State.Inbox.Forget(3).Resolve(alias));
        Assert.Equal(whole.Resolve(alias), state.Inbox.Forget(140).Resolve(alias));
        LoggedBlock second = reopened.FindBlock(2)!;

        // An earlier value knows no later message, and none calls a message unknown that the disk has lost.
        Assert.Null(reopened.Restore(70).State.Inbox.CountAt(whole.HashAt(71)));
        log.Clear();
        Assert.Throws<IOException>(() => state.Inbox.CountAt(whole.HashAt(2)));

        // A restored node reads the blocks before its snapshot later.
        Assert.Equal(alias, state.Inbox.Resolve(alias));
        log.Prepend(new LogPart(2, 3, [second], []), [], new LogGap(2, 0));
        Assert.Equal(whole.Resolve(alias), state.Inbox.Resolve(alias));
        Assert.False(log.Deposits.Has(2, whole.HashAt(2)));
    }

    [Fact]
    public async Task A_reader_of_old_blocks_is_told_after_each_final_proof_that_it_can_forget_the_checkpoints()
    {
        using TemporaryFolder folder = new();
        using StoredWatcher watcher =
            StoredWatcher.Open(folder.Path, null!, new WatcherOptions { Rollup = Rollup, GenesisHash = default });
        watcher.HasLoop = true;
        (RollupState state, Inbox whole) = (RollupState.Genesis(default), Inbox.Empty);
        for (ulong number = 1; number <= 5; number++)
        {
            L1Block header = new(number, Word(number), Word(number - 1), number, default, 0, 0, 0);
            WatchedBlock block = WatchedBlock.Of(header, LogsOf(header, ref whole), state).Block;
            L1BlockRef id = new(number, header.Hash);
            _ = watcher.Find(log =>
            {
                log.Append([new WatchStep.Added(block)], [], new WatchPlace(id, id, new L1BlockRef(3, Word(3))));
                return log;
            });
            state = block.After;
        }

        ImmutableArray<WatchStep> steps =
            await new WatchReader(watcher, null).PollAsync(TestContext.Current.CancellationToken);
        Assert.Equal(
            ["1", "final 1", "2", "final 2", "3", "4", "5", "final 3"],
            steps.Select(static step => step is WatchStep.Finalized final
                ? $"final {final.Block.Number}"
                : $"{((WatchStep.Added)step).Block.Header.Number}"));
    }

    private static Hash256 Word(ulong number) => new(new AbiTuple().Add(number).Encode());

    /// <summary>Deposits, a checkpoint that consumes them, and its proof.</summary>
    private static ImmutableArray<L1Log> LogsOf(L1Block block, ref Inbox inbox)
    {
        List<L1Log> logs = [];
        while (inbox.Count < block.Number * PerBlock)
        {
            InboxMessage message = new(inbox.Count + 1, default, default, 1, 21_000, default);
            inbox = inbox.Add(message with { Timestamp = block.Timestamp });
            AbiTuple data = new AbiTuple().Add(1UL).Add(21_000UL).AddBytes([]).Add(inbox.InHash);
            Add("DepositQueued", [Word(inbox.Count), default, default], data);
        }

        Hash256 number = Word(block.Number);
        Add("CheckpointProposed", [number, number], new AbiTuple().Add(number).Add(number).Add(inbox.Count));
        Add("EpochProven", [number, number], new AbiTuple().Add(number));
        return [.. logs];

        void Add(string name, Hash256[] keys, AbiTuple data)
        {
            ImmutableArray<Hash256> topics = [ContractArtifact.Rollup.Topic(name), .. keys];
            logs.Add(new L1Log(Rollup, topics, data.Encode(), block.Number, block.Hash, default, 0));
        }
    }
}
