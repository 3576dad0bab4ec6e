using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>
/// Every 400th L1 block has a message, a checkpoint and its proof, so the second part has checkpoints 3 and 4. The new
/// node begins at checkpoint 8, and L1 serves nothing.
/// </summary>
public sealed class LogArchiveTests : IDisposable
{
    private const ulong Distance = 400;
    private const int Last = 8;

    private static readonly WatcherOptions Options = new()
    {
        Rollup = Address.Parse(new string('1', 40)),
        GenesisHash = default,
        DeploymentBlock = 7,
    };

    private readonly TemporaryFolder _folder = new();
    private readonly List<WatchedBlock> _blocks = [];
    private readonly List<L1TransactionData> _transactions = [];
    private readonly List<PostingRecord> _postings = [];
    private readonly RefusingRpc _l1 = new();
    private readonly LogArchive _archive;
    private readonly StoredWatcher _old;
    private readonly StoredWatcher _new;

    public LogArchiveTests()
    {
        _archive = new LogArchive(new FolderStore(PathOf("store")));
        RollupState state = RollupState.Genesis(default);
        for (ulong number = 1; number <= Last; number++)
        {
            Hash256 parent = state.Pending.Record.PayloadHash;
            (LoggedBlock block, L1TransactionData transaction) = BlockOf(number, parent, state.Inbox);
            _blocks.Add(WatchedBlock.Of(block.Header, block.Logs, state).Block);
            _transactions.Add(transaction);
            state = _blocks[^1].After;
            _postings.Add(PostingRecord.Of(state.Pending, transaction));
        }

        (_old, _new) = (Open("old", 0), Open("new", Last - 1));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string SecondPart => PartOf(1000);

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_new_node_gets_the_checkpoints_and_messages_that_L1_has_expired()
    {
        await WriteAsync(Last);
        Assert.Null(await FillAsync());
        await AssertWholeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_part_of_an_earlier_release_gives_the_postings_in_its_transactions(bool isForged)
    {
        await WriteAsync(Last);
        LogPart part = LogPart.Decode(await File.ReadAllBytesAsync(SecondPart, Cancel), Options);
        L1TransactionData fourth = isForged ? _transactions[3] with { BlobHashes = [Word(99)] } : _transactions[3];
        byte[] body = RecordFields.Encode(writer =>
        {
            writer.Write("preconf-cloud log 1");
            writer.WriteAddress(Options.Rollup);
            writer.WriteHash(Options.GenesisHash);
            writer.Write(part.From);
            writer.Write(part.End);
            writer.WriteList(part.Blocks, static (fields, block) => fields.WriteData(WatchCodec.Encode(block)));
            writer.WriteList([_transactions[2], fourth], static (list, one) => list.WriteData(RecordFields.Encode(
                fields =>
                {
                    fields.WriteHash(one.Hash);
                    fields.WriteData(one.Input.Span);
                    fields.WriteList(one.BlobHashes, RecordFields.WriteHash);
                })));
        });
        await File.WriteAllBytesAsync(SecondPart, [.. body, .. SHA256.HashData(body)], Cancel);

        if (isForged)
        {
            Assert.Contains("the transaction that posted checkpoint 4", await FillAsync(), StringComparison.Ordinal);
            return;
        }

        Assert.Null(await FillAsync());
        await AssertWholeAsync();
    }

    [Fact]
    public async Task A_later_snapshot_writes_only_the_last_part_and_new_ones_unless_the_end_is_deleted()
    {
        await WriteAsync(4);
        byte[] first = await File.ReadAllBytesAsync(PartOf(0), Cancel);
        File.Delete(PartOf(0));
        await WriteAsync(Last);
        Assert.Contains("0000000000.events is missing", await FillAsync(), StringComparison.Ordinal);
        Assert.NotNull(_new.FindCheckpoint(3));

        await MendAsync();
        Assert.Equal(first, await File.ReadAllBytesAsync(PartOf(0), Cancel));
    }

    [Fact]
    public async Task A_node_writes_the_log_only_once_it_has_the_older_events_itself()
    {
        LogArchive second = new(new FolderStore(PathOf("second")));
        Assert.False(await second.AppendAsync(_new, _blocks[^1].After.Pending, Cancel));
        Assert.False(Directory.Exists(PathOf("second")));

        await WriteAsync(Last);
        Assert.Null(await FillAsync());
        Assert.True(await second.AppendAsync(_new, _blocks[^1].After.Pending, Cancel));
        Assert.Equal(
            await File.ReadAllBytesAsync(SecondPart, Cancel),
            await File.ReadAllBytesAsync(PartOf(1000, "second"), Cancel));
    }

    [Fact]
    public async Task The_store_does_not_stand_in_for_an_L1_that_is_only_busy()
    {
        await WriteAsync(Last);
        _l1.Code = L1Failure.Refused.LimitExceeded;
        Assert.NotNull(await FillAsync());
        Assert.Null(_new.FindCheckpoint(Last - 1));
    }

    [Theory]
    [InlineData("cut off", "is cut off or damaged")]
    [InlineData("empty", "is cut off or damaged")]
    [InlineData("endless list", "is malformed")]
    [InlineData("foreign", "is of another rollup")]
    [InlineData("renamed", "has L1 blocks 2000 to 2999 only")]
    [InlineData("misplaced block", "has events of other blocks")]
    [InlineData("forged checkpoint", "has another checkpoint 4")]
    [InlineData("forged blobs", "lacks the transaction that posted checkpoint 4")]
    [InlineData("forged header", "lacks the transaction that posted checkpoint 4")]
    [InlineData("parent without a header", "lacks the transaction that posted checkpoint 4")]
    [InlineData("left out", "lacks checkpoint 4")]
    [InlineData("early proof", "has a proof of checkpoint 8")]
    [InlineData("stolen hash", "the hash of L1 block 3200")]
    public async Task A_bad_part_is_named_gives_nothing_and_is_mended_by_the_remedy(string damage, string cause)
    {
        await WriteAsync(Last);
        byte[] file = await File.ReadAllBytesAsync(SecondPart, Cancel);
        LogPart part = LogPart.Decode(file, Options);
        (LoggedBlock third, LoggedBlock fourth) = (part.Blocks[0], part.Blocks[1]);
        (LoggedBlock other, L1TransactionData sent) = BlockOf(4, Word(99), _blocks[2].After.Inbox);
        PostingRecord posting = PostingRecord.Of(PostedCheckpoint.In(other.Header, other.Logs).Single(), sent);
        byte[] endless = [.. (part with { Blocks = [], Postings = [] }).Encode(Options)[..^34], 255, 255, 255, 127];
        byte[] bad = damage switch
        {
            "cut off" => file[..^1],
            "empty" => [],
            "endless list" => [.. endless, .. SHA256.HashData(endless)],
            "foreign" => part.Encode(Options with { Rollup = Address.Parse(new string('2', 40)) }),
            "renamed" => await File.ReadAllBytesAsync(PartOf(2000), Cancel),
            "misplaced block" => With(fourth with { Header = fourth.Header with { Number = Last * Distance } }),
            "forged checkpoint" => With(other, posting),
            "forged blobs" => With(fourth, _postings[3] with { Own = [Word(99)] }),
            "forged header" => With(fourth, _postings[3] with { Header = posting.Header }),
            "parent without a header" => With(fourth, _postings[3] with { Header = null, Listed = [Word(99)] }),
            "left out" => (part with { Blocks = [third] }).Encode(Options),
            "early proof" => With(fourth with { Logs = fourth.Logs.Add(_blocks[^1].Events[^1].Log) }),
            _ => With(fourth with { Header = fourth.Header with { Hash = _blocks[^1].Header.Hash } }),
        };
        await File.WriteAllBytesAsync(SecondPart, bad, Cancel);

        string? problem = await FillAsync();
        Assert.Contains("log/0000001000.events", problem, StringComparison.Ordinal);
        Assert.Contains(cause, problem, StringComparison.Ordinal);
        Assert.All((ulong[])[3, 4], number => Assert.Null(_new.FindCheckpoint(number)));
        Assert.Empty(await new HistoryReader(_new).PollAsync(Cancel));
        await MendAsync();

        byte[] With(LoggedBlock block, PostingRecord? its = null) =>
            new LogPart(1000, 2000, [third, block], [_postings[2], its ?? _postings[3]]).Encode(Options);
    }

    [Fact]
    public async Task A_forged_message_stops_the_replay_and_the_mended_log_replaces_its_block()
    {
        await WriteAsync(Last);
        LogPart part = LogPart.Decode(await File.ReadAllBytesAsync(SecondPart, Cancel), Options);
        LoggedBlock forged = BlockOf(5, default, Inbox.After(4, Word(99))).Block;
        forged = new(forged.Header with { Number = 1999, Hash = Word(99) }, [forged.Logs[0]], 0);
        await File.WriteAllBytesAsync(
            SecondPart, (part with { Blocks = part.Blocks.Add(forged) }).Encode(Options), Cancel);

        Assert.Null(await FillAsync());
        InvalidDataException fault =
            await Assert.ThrowsAsync<InvalidDataException>(() => new HistoryReader(_new).PollAsync(Cancel));
        Assert.Contains("message 5 does not give its running hash", fault.Message, StringComparison.Ordinal);
        await MendAsync();
    }

    [Fact]
    public async Task A_part_cannot_supply_the_posting_of_a_checkpoint_after_the_snapshot()
    {
        await WriteAsync(Last);
        LogPart part = LogPart.Decode(await File.ReadAllBytesAsync(SecondPart, Cancel), Options);
        PostingRecord whole = _postings[^1];
        PostedCheckpoint unstored = _blocks[^1].After.Pending with { Transaction = Word(99) };
        PostingRecord[] forged = [whole with { Own = [] }, whole with { Id = PostingRecord.IdOf(unstored) }];
        await File.WriteAllBytesAsync(
            SecondPart, (part with { Postings = [.. part.Postings, .. forged] }).Encode(Options), Cancel);

        Assert.Null(await FillAsync());
        await AssertWholeAsync();
        Assert.Null(await _new.ReadPostingAsync(unstored, Cancel));
    }

    private static Hash256 Word(ulong number) => new(new AbiTuple().Add(number).Encode());

    private static (LoggedBlock Block, L1TransactionData Transaction) BlockOf(ulong number, Hash256 parent, Inbox inbox)
    {
        ulong height = number * Distance;
        L1Block block = new(height, Word(height), Word(height - 1), height, default, 0, 0, 0);
        Hash256 inHash = inbox.Add(new InboxMessage(number, default, default, 1, 21_000, default)).InHash;
        Hash256 key = Word(number);
        CheckpointHeader header = new(number, parent, number, 1, key, key, key, inHash, default, height, default, 0);
        L1TransactionData transaction = new(Word(height + 1), header.Encode(), [key]);
        Hash256 blobs = CheckpointRecord.HashOfBlobs([key]);
        ImmutableArray<L1Log> logs =
        [
            Log("DepositQueued", [key, default, default], new AbiTuple().Add(1UL).Add(21_000UL).AddBytes([])
                .Add(inHash)),
            Log("CheckpointProposed", [key, header.Hash], new AbiTuple().Add(blobs).Add(number).Add(number)),
            Log("EpochProven", [key, key], new AbiTuple().Add(header.Hash)),
        ];
        return (new LoggedBlock(block, logs, 0), transaction);

        L1Log Log(string name, Hash256[] keys, AbiTuple data)
        {
            ImmutableArray<Hash256> topics = [ContractArtifact.Rollup.Topic(name), .. keys];
            return new L1Log(Options.Rollup, topics, data.Encode(), height, block.Hash, transaction.Hash, 0);
        }
    }

    private string PathOf(string name) => Path.Combine(_folder.Path, name);

    private string PartOf(ulong height, string store = "store") =>
        Path.Combine(PathOf(store), LogArchive.NameOf(height, Options));

    /// <summary>A watcher that has read L1 from a checkpoint on.</summary>
    private StoredWatcher Open(string name, int skipped)
    {
        StoredWatcher watcher = StoredWatcher.Open(PathOf(name), new L1Client(_l1), Options);
        _ = watcher.Find(log =>
        {
            if (skipped > 0)
            {
                log.Begin(new LogPoint(_blocks[skipped].Header.Number, _blocks[skipped].Before, 0));
            }

            L1BlockRef newest = _blocks[^1].After.Pending.Block;
            log.Append(
                [.. _blocks.Skip(skipped).Select(static block => new WatchStep.Added(block))],
                _postings.Skip(skipped),
                new WatchPlace(newest, newest, newest));
            return log;
        });
        return watcher;
    }

    private async Task WriteAsync(int checkpoint) =>
        Assert.True(await _archive.AppendAsync(_old, _blocks[checkpoint - 1].After.Pending, Cancel));

    /// <returns>What stopped it; null once the log is whole.</returns>
    private async Task<string?> FillAsync()
    {
        try
        {
            for (bool hasMore = true; hasMore;)
            {
                hasMore = await _new.ReadEarlierAsync(_archive, null, Cancel);
            }

            return null;
        }
        catch (L1Exception exception)
        {
            return exception.Message;
        }
    }

    private async Task MendAsync()
    {
        File.Delete(Path.Combine(Path.GetDirectoryName(SecondPart)!, "end"));
        await WriteAsync(Last);
        Assert.Null(await FillAsync());
        await AssertWholeAsync();
    }

    private async Task AssertWholeAsync()
    {
        for (ulong number = 1; number <= Last; number++)
        {
            CheckpointTrace found = _new.FindCheckpoint(number)!;
            PostedCheckpoint posted = _blocks[(int)number - 1].After.Pending;
            Assert.Equal((posted, posted.Block), (found.Posted, found.ProvenIn!.Value));
            Assert.Equal(Word(number), Assert.Single(found.Blobs));
        }

        ImmutableArray<WatchStep> steps = await new HistoryReader(_new).PollAsync(Cancel);
        Assert.Equal(
            _blocks.Select(static block => block.After.Inbox.InHash),
            steps.OfType<WatchStep.Added>().Select(static added => added.Block.After.Inbox.InHash));
    }

    private sealed class RefusingRpc : IJsonRpc
    {
        public string Endpoint => "refusing";

        public long Code { get; set; } = L1Failure.Refused.PrunedHistory;

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromResult<JsonElement>(method == "eth_call"
                ? JsonSerializer.SerializeToElement($"0x{32:x64}{0:x64}")
                : throw new L1Exception(new L1Failure.Refused(Endpoint, method, Code, "no", default)));
    }
}
