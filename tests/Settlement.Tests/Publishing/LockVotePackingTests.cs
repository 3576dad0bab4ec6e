using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Publishing;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class LockVotePackingTests(Anvil anvil)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_voter_gets_blobs_without_their_deposits_on_L1_and_learns_whether_they_are_stored()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        using TemporaryFolder folder = new();

        // A file in the place of its folder makes a store fail.
        (string local, string archive) = (Path.Combine(folder.Path, "local"), Path.Combine(folder.Path, "archive"));
        BlobStorePair stores = new(new FolderStore(local), new FolderStore(archive));
        await File.WriteAllTextAsync(local, "", Cancel);
        await File.WriteAllTextAsync(archive, "", Cancel);
        RollupL1Options options = new()
        {
            Watcher = new WatcherOptions { Rollup = rollup.Address, GenesisHash = default },
            Context = rollup.Context,
            Clock = RollupClock.Of(rollup.Parameters),
        };
        using RollupL1 l1 = new(anvil.Client, null, new BlobArchive(stores, null), options, TimeProvider.System);
        while (l1.View?.State.Committees.ContainsKey(0) != true)
        {
            await l1.StepAsync(Cancel);
        }

        CheckpointData data = SampleCheckpoint.Of(1, 1, 0, slot: 1);
        ChunkProposal chunk = new(rollup.Context, data.Chunks[0].Header, default, data.Chunks[0].Transactions);
        CheckpointCertificate? certificate = rollup.Attest(data.Header).ToCertificate(rollup.Context, data.Header);
        CheckpointPublication publication = new(data.Header, certificate, [chunk], default, DateTimeOffset.MaxValue);
        Assert.IsType<PackingOutcome.Early>(await l1.PackAsync(publication, Cancel));

        CheckpointPublication vote = publication with { IsForLockVote = true };
        Assert.False(Assert.IsType<PackingOutcome.Packed>(await l1.PackAsync(vote, Cancel)).IsKept);
        File.Delete(local);
        PackingOutcome.Packed own = Assert.IsType<PackingOutcome.Packed>(await l1.PackAsync(vote, Cancel));
        Assert.True(own.IsKept);

        // A member names no blobs in a lock that readers would refuse.
        Assert.True(CheckpointBatch.Pack([data], rollup.Attest(data.Header))
            .TryGet(out ImmutableArray<Bytes> framed, out _));
        ImmutableArray<Hash256> hashes = [.. framed.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)];
        _ = await new BlobArchive(new FolderStore(local), null).KeepAsync(hashes, framed, Cancel);
        Assert.True(await l1.IsDataOfAsync(data.Header, new(own.VersionedHashes), Cancel));
        Assert.False(await l1.IsDataOfAsync(data.Header, new(hashes), Cancel));
    }
}
