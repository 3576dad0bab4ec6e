using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>L1 has expired checkpoint 1. Checkpoint 2 came through a contract that hides its header.</summary>
public sealed class HiddenHeaderTests
{
    private static readonly WatcherOptions Options =
        new() { Rollup = Address.Parse(new string('1', 40)), GenesisHash = default, DeploymentBlock = 7 };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_archive_is_tied_to_the_oldest_checkpoint_on_L1_by_its_blobs()
    {
        using TemporaryFolder folder = new();
        CheckpointHeader first = SampleCheckpoint.Of(1, 1, 1, slot: 1, default(Hash256)).Header;
        CheckpointData second = SampleCheckpoint.Of(1, 1, 2, slot: 2, first.Hash);
        Assert.True(second.ToFrame(new BlobAttestations(AttestationKind.Executed, 0, [])).Encode()
            .TryGet(out ImmutableArray<Bytes> blobs, out _));
        Hash256 blob = KnownBlobs.HashOf(blobs[0].Span)!.Value;
        BlobArchive store = new(new FolderStore(Path.Combine(folder.Path, "blobs")), null);
        Assert.True(await store.KeepAsync([blob], blobs, Cancel));
        WatchedBlock expired = BlockOf(first, blob, RollupState.Genesis(default));
        WatchedBlock oldest = BlockOf(second.Header, blob, expired.After);
        PostedCheckpoint hidden = oldest.After.Pending;
        WatchPlace place = new(hidden.Block, hidden.Block, hidden.Block);
        L1Client l1 = new(new ExpiredL1(hidden.Transaction, blob));

        using StoredWatcher old = StoredWatcher.Open(Path.Combine(folder.Path, "old"), l1, Options);
        _ = old.Find(log =>
        {
            PostingRecord direct = new(PostingRecord.IdOf(expired.After.Pending), [blob], [], first, []);
            log.Append([new WatchStep.Added(expired), new WatchStep.Added(oldest)], [direct], place);
            return log;
        });
        LogArchive archive = new(new FolderStore(Path.Combine(folder.Path, "store")));
        Assert.True(await archive.AppendAsync(old, hidden, Cancel));
        using StoredWatcher late = StoredWatcher.Open(Path.Combine(folder.Path, "late"), l1, Options);
        _ = late.Find(log =>
        {
            log.Begin(new LogPoint(2000, oldest.After, 0));
            log.Append([], [], place);
            LoggedBlock block = new(oldest.Header, [.. oldest.Events.Select(static one => one.Log)], 0);
            log.Prepend(new LogPart(1000, 2000, [block], []), [hidden], new LogGap(1000, 1));
            return log;
        });

        CheckpointReader reader = new(late, store, new SigningDomains(new SigningContext(1, Options.Rollup)), 4);
        Assert.True(await late.ReadEarlierAsync(archive, reader, Cancel));
        Assert.Equal(expired.After.Pending, late.FindCheckpoint(1)?.Posted);
        Assert.Equal((second.Header, blob), (late.FindPosting(hidden)?.Header, late.FindCheckpoint(2)?.Blobs.Single()));
    }

    private static Hash256 Word(ulong number) => new(new AbiTuple().Add(number).Encode());

    /// <summary>The block that posts and proves the checkpoint whose number is its slot.</summary>
    private static WatchedBlock BlockOf(CheckpointHeader header, Hash256 blob, RollupState before)
    {
        ulong height = header.Slot * 700;
        L1Block block = new(height, Word(height), Word(height - 1), height, default, 0, 0, 0);
        Hash256 number = Word(header.Slot);
        AbiTuple posted = new AbiTuple().Add(CheckpointRecord.HashOfBlobs([blob])).Add(header.Slot).Add(0UL);
        ImmutableArray<L1Log> logs =
        [
            Log("CheckpointProposed", [number, header.Hash], posted),
            Log("EpochProven", [number, number], new AbiTuple().Add(header.Hash)),
        ];
        return WatchedBlock.Of(block, logs, before).Block;

        L1Log Log(string name, Hash256[] keys, AbiTuple data) => new(
            Options.Rollup, [Topic(name), .. keys], data.Encode(), height, block.Hash, number, 0);

        static Hash256 Topic(string name) => ContractArtifact.Rollup.Topic(name);
    }

    private sealed class ExpiredL1(Hash256 transaction, Hash256 blob) : IJsonRpc
    {
        public string Endpoint => "expired";

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            Task.FromResult<JsonElement>(method == "eth_call"
                ? JsonSerializer.SerializeToElement($"0x{32:x64}{0:x64}")
                : method == "eth_getTransactionByHash"
                ? JsonSerializer.SerializeToElement(new JsonObject
                {
                    ["hash"] = $"{transaction}",
                    ["input"] = "0x00",
                    ["blobVersionedHashes"] = new JsonArray($"{blob}"),
                })
                : throw new L1Exception(
                    new L1Failure.Refused(Endpoint, method, L1Failure.Refused.PrunedHistory, "no", default)));
    }
}
