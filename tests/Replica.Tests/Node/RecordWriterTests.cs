using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Journaling;
using Cloud.Storage;
using Cloud.Storage.Journals;
using FsCheck;
using FsCheck.Fluent;

namespace Cloud.Replica.Tests.Node;

public sealed class RecordWriterTests
{
    private static readonly DateTimeOffset At = NodeRollup.Start;
    private static readonly ChainStart Start = new(new BlockId(0, default));

    private readonly NodeRollup _rollup = new();

    [Fact]
    public void A_transaction_stands_in_the_journal_once_however_many_messages_have_it()
    {
        ManualTime time = new(_rollup.Timetable.Consensus.FrameStart(1));
        VirtualRun.Run(time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, time);
            Protocol.Transactions.Transaction transfer = _rollup.Send(_rollup.Accounts[0], 0);
            await node.SubmitAsync(transfer);
            await node.BuildAsync(1, 0);
            Assert.Single(node.Journal.Read(), record => record.Content.Span.IndexOf(transfer.Raw.Span) >= 0);
            Assert.Equal(transfer, Assert.Single((await node.RestartAsync()).Node.View.Latest.Transactions));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voided_checkpoint_is_read_back_with_whether_it_was_adopted(bool isAdopted)
    {
        ManualTime time = new(_rollup.Timetable.Consensus.FrameStart(1));
        VirtualRun.Run(time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, time);
            await node.BuildAsync(1, 0, isLast: true);
            NodeRecord.Voided voided = new(At, node.Checkpoint(1)) { IsAdopted = isAdopted };
            MemoryJournal journal = new();
            RecordWriter writer = new(journal);
            _ = writer.Write(new NodeRecord.Rebase(At, Start, 0, []));
            writer.Add(voided);
            await writer.FlushAsync();
            Assert.Equal(voided, new StoredRecords(journal, "").Records.Last().Record);
        });
    }

    [Fact]
    public async Task A_new_base_writes_only_the_stragglers_again_and_lets_go_of_what_lies_around_them()
    {
        MemoryJournal journal = new();
        RecordWriter writer = new(journal);
        NodeRecord[] records = [.. Enumerable.Range(0, 1_000).Select(Submitted)];
        Array.ForEach(records, writer.Add);
        HashSet<NodeRecord> needed = [records[3], .. records[900..]];
        (_, Action truncate) = writer.Rebase(Start, records.Length, needed.Contains, At);
        await writer.FlushAsync();
        truncate();
        Assert.Equal((900, 1_002), (journal.FirstSequence, journal.NextSequence));
        Assert.Equal([records[3], .. records[900..]], new StoredRecords(journal, "").Records.Skip(1).Select(static stored => stored.Record));
    }

    [Fact]
    public void What_is_read_is_what_the_last_whole_base_kept_and_all_after_it_wherever_a_crash_cuts() => Prop.ForAll(ArbMap.Default.ArbFor<int>(), async seed =>
    {
        Random random = new(seed);
        MemoryJournal journal = new();
        RecordWriter writer = new(journal);
        _ = writer.Write(new NodeRecord.Rebase(At, Start, 0, []));
        List<NodeRecord> expected = [];
        long number = 2;
        for (int step = 0; step < 300; step++)
        {
            NodeRecord record = random.Next(3) > 0 ? Submitted(step) : Executed(step, [.. Enumerable.Range(0, random.Next(4)).Select(_ => RawOf(step - random.Next(40)))]);
            writer.Add(record);
            expected.Add(record);
            number++;
            await writer.FlushAsync();
            if (random.Next(20) > 0)
            {
                continue;
            }

            int old = random.Next(expected.Count + 1);
            HashSet<NodeRecord> needed = [.. expected.Where((_, i) => random.Next(20) < (i < old ? 1 : 18))];
            long before = journal.NextSequence;
            (long next, Action truncate) = writer.Rebase(Start, number, needed.Contains, At);
            await writer.FlushAsync();
            if (random.Next(3) > 0)
            {
                truncate();
                expected.RemoveAll(kept => !needed.Contains(kept));
                number = next;
                Assert.Equal(number, new StoredRecords(journal, "").NextNumber);
                continue;
            }

            journal = await CutAsync(journal, random.NextInt64(before, journal.NextSequence));
            StoredRecords stored = new(journal, "");
            (writer, number) = (new RecordWriter(journal), stored.NextNumber);
            stored.Records.Skip(1).ToList().ForEach(replayed => writer.AddReplayed(replayed.Record));
        }

        List<(long Number, NodeRecord Record)> read = new StoredRecords(journal, "").Records;
        Assert.Equal(expected, read.Skip(1).Select(static stored => stored.Record));
        Assert.All(read.Zip(read.Skip(1)), pair => Assert.InRange(pair.Second.Number, pair.First.Number + 1, number - 1));
    }).QuickCheckThrowOnFailure();

    [Fact]
    public void What_is_accepted_after_a_base_of_format_2_that_a_crash_cut_off_survives_the_next_restart()
    {
        ManualTime time = new(_rollup.Timetable.Consensus.FrameStart(1));
        VirtualRun.Run(time, async () =>
        {
            TestNode node = await TestNode.OpenAsync(_rollup, time);
            Hash256 before = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 0));
            await node.Journal.AppendAsync(NodeRecordCodec.Encode(new NodeRecord.Base(At, Start), static _ => 0));
            node = await node.RestartAsync();
            Hash256 after = await node.SubmitAsync(_rollup.Send(_rollup.Accounts[0], 1));
            node = await node.RestartAsync();
            Assert.All([before, after], hash => Assert.True(node.Node.Pool.TryGet(hash, out _)));
        });
    }

    [Fact]
    public async Task A_transaction_that_is_referred_to_and_not_there_is_named()
    {
        MemoryJournal journal = new();
        await journal.AppendAsync(NodeRecordCodec.Encode(new NodeRecord.Rebase(At, Start, 0, []), static _ => 0), TestContext.Current.CancellationToken);
        await journal.AppendAsync(NodeRecordCodec.Encode(Executed(0, [RawOf(0)]), static _ => 5), TestContext.Current.CancellationToken);
        Assert.Equal(StorageFault.CorruptFile, Assert.Throws<StorageException>(() => new StoredRecords(journal, "")).Fault);
    }

    private static Bytes RawOf(int number) => BitConverter.GetBytes(number);

    private static NodeRecord Submitted(int number) => new NodeRecord.Submitted(At, RawOf(number), Keccak256.Hash(RawOf(number).Span), IsOwn: true);

    private static async Task<MemoryJournal> CutAsync(MemoryJournal whole, long end)
    {
        MemoryJournal cut = new();
        JournalRecord[] records = [.. whole.Read()];
        for (long place = 0; place < end; place++)
        {
            await cut.AppendAsync(place < whole.FirstSequence ? default : records[place - whole.FirstSequence].Content);
        }

        cut.TruncateBefore(whole.FirstSequence);
        return cut;
    }

    private NodeRecord.Executed Executed(int slot, Bytes[] bodies) => new(
        At, new ChunkProposal(_rollup.Genesis.Context, new ChunkHeader((ulong)slot, default, 0, false, default, new BlockHeader(), []), default, [.. bodies]));
}
