using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Publishing;

[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PartsTests
{
    private static readonly PublishingPolicy AtOnce = new() { MaxWaitBlocks = 0, MaxInFlight = 4 };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_checkpoint_of_more_blobs_than_a_transaction_takes_lands_and_is_read_again()
    {
        await using PublisherWorld world = await PublisherWorld.StartAsync(11, 0, keys: 1, policy: AtOnce);
        await world.MineAsync(world.StartOf(1));
        CheckpointData data = SampleCheckpoint.Of(6, 1_300, 5, slot: 1, over: default(Hash256));
        BlobSidecar sidecar = SidecarOf(data);
        Assert.True(sidecar.Blobs.Length is > BlobSidecar.MaxBlobs and <= 2 * BlobSidecar.MaxBlobs, $"{sidecar.Blobs.Length}");
        Assert.IsType<EnqueueOutcome.Queued>(await world.Publisher.Queue.EnqueueAsync(world.Request(data.Header, sidecar), Cancel));
        await world.TickAsync();

        // The process starts again between the two transactions, and L1 takes the first one back.
        await world.MineAsync();
        await world.ReorgAsync(1);
        world.Restart();
        for (int i = 0; i < 8; i++)
        {
            await world.TickAsync();
            await world.MineAsync();
        }

        await world.TickAsync();
        PostedCheckpoint posted = world.Watcher.State.Pending;
        Assert.True(data.Header.Hash == posted.Record.PayloadHash, string.Join('\n', [.. world.Outcomes, .. world.Alarms]));
        PublicationLedger ledger = await world.LedgerAsync();
        Assert.Empty(ledger.Queue);
        Assert.Equal([PublicationEnd.Landed, PublicationEnd.Landed], ledger.History.Select(record => record.End));
        Assert.Null(await world.Publisher.Queue.FindAsync(data.Header.Hash, Cancel));

        using TemporaryFolder folder = new();
        FolderStore store = new(folder.Path);
        BlobArchive archive = new(store, null);
        Assert.True(await archive.KeepAsync(sidecar.VersionedHashes, sidecar.Blobs, Cancel));
        CheckpointReader reader = new(world.Anvil.Client, archive, world.Rollup.Domains, world.Rollup.Parameters.EpochSlots);
        Assert.Equal(data, Assert.IsType<CheckpointReading.Readable>(await reader.ReadProvenAsync(posted, Cancel)).Data);
    }

    [Fact]
    public async Task Blobs_of_a_checkpoint_that_is_too_late_are_not_posted()
    {
        await using PublisherWorld world = await PublisherWorld.StartAsync(12, 0, keys: 1, policy: AtOnce);
        await world.MineAsync(world.StartOf(3));
        BlobSidecar many = new([.. Enumerable.Repeat(Sidecars.One.Blobs[0], 7)], [], [], [.. Enumerable.Repeat(Sidecars.One.VersionedHashes[0], 7)]);
        await world.Publisher.Queue.EnqueueAsync(world.Request(world.Rollup.Header(2, default(Hash256)), many), Cancel);
        await world.TickAsync();
        Assert.All(world.Outcomes, outcome => Assert.IsType<PublicationOutcome.Expired>(outcome));
        Assert.Empty((await world.LedgerAsync()).Queue);
    }

    [Theory]
    [InlineData(1, "1")]
    [InlineData(6, "6")]
    [InlineData(7, "6 1")]
    [InlineData(10, "6 3 1")]
    [InlineData(42, "6 3 6 3 6 3 6 3 6")]
    public void Any_two_parts_in_a_row_fit_into_a_block_of_nine_blobs(int blobs, string sizes)
    {
        ImmutableArray<int> all = [.. Enumerable.Range(0, blobs)];
        ImmutableArray<int>[] parts = [.. Enumerable.Range(0, PartLayout.Dense.Parts(blobs) + 1).Select(part => PartLayout.Dense.Of(all, part))];
        Assert.Equal(sizes, string.Join(' ', parts.Select(part => part.Length)));
        Assert.Equal(all, parts.SelectMany(part => part));
    }

    [Theory]
    [InlineData(6, 2, 1)]
    [InlineData(3, 3, 2)]
    public void A_stored_publication_keeps_the_parts_that_it_was_queued_with(int smallPart, byte version, int parts)
    {
        PublicationPayload payload = new(SampleCheckpoint.Of(1, 1, 1).Header, default, default, 0, [.. Enumerable.Repeat(Sidecars.One.Blobs[0], 12)])
        {
            VersionedHashes = [.. Enumerable.Repeat(Sidecars.One.VersionedHashes[0], 12)],
            Layout = new PartLayout(smallPart),
        };
        byte[] stored = payload.Encode();

        // Behind the four bytes that begin the list.
        Assert.Equal(version, stored[4]);
        Assert.Equal(parts, PublicationPayload.Decode(stored)!.Parts);
    }

    [Fact]
    public void Calldata_of_any_kind_names_the_blobs_or_none()
    {
        ImmutableArray<Hash256> own = Sidecars.One.VersionedHashes;
        ImmutableArray<Hash256> ahead = Sidecars.Three.VersionedHashes;
        Hash256 all = CheckpointRecord.HashOfBlobs([.. own, .. ahead]);
        byte[] call = RollupCalls.ProposeWith(default, default, new byte[100], 0, new byte[41], [ahead]).ToArray();
        byte[] wrapped = RollupAbi.Multicall([new byte[7], call]).ToArray();
        foreach (byte[] input in (byte[][])[call, wrapped, [1, 2, 3, .. call]])
        {
            Assert.Equal(ahead.AsEnumerable(), PostedBlobs.AheadOf(new L1TransactionData(default, input, own), all)!.Value);
        }

        Assert.Empty(PostedBlobs.AheadOf(new(default, default, own), CheckpointRecord.HashOfBlobs(own.AsSpan()))!.Value);
        Random random = new(1);
        for (int i = 0; i < 2_000; i++)
        {
            byte[] input = [.. call];
            input[random.Next(4, input.Length)] ^= (byte)(1 << random.Next(8));
            input = random.Next(4) == 0 ? input[..random.Next(input.Length)] : input;
            if (PostedBlobs.AheadOf(new L1TransactionData(default, input, own), all) is { } parts)
            {
                Assert.Equal(ahead.AsEnumerable(), parts);
            }
        }
    }

    private static BlobSidecar SidecarOf(CheckpointData data)
    {
        Assert.True(CheckpointBody.Pack(data, new BlobAttestations(AttestationKind.Executed, 0, [])).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        return new BlobSidecar(blobs, [], [], [.. blobs.Select(blob => KnownBlobs.HashOf(blob.Span)!.Value)]);
    }
}
