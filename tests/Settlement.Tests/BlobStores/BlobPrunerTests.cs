using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Transactions;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.BlobStores;

public sealed class BlobPrunerTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FolderStore _local;
    private readonly FolderStore _archive;

    public BlobPrunerTests()
    {
        _local = new FolderStore(Path.Combine(_folder.Path, "local"));
        _archive = new FolderStore(Path.Combine(_folder.Path, "archive"));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Old_blobs_move_to_the_archive_and_stay_readable_and_new_ones_stay()
    {
        (Hash256 archived, Bytes first) = await StoreAsync(1);
        (Hash256 missing, Bytes second) = await StoreAsync(2);
        await _archive.PutAsync(archived, first, Cancel);
        BlobPruner pruner = new(_local, _archive);
        Assert.Equal(0, (await pruner.PruneAsync(DateTimeOffset.UnixEpoch, Cancel)).Deleted);

        Assert.Equal(2, (await pruner.PruneAsync(DateTimeOffset.MaxValue, Cancel)).Deleted);

        Assert.Empty(Directory.GetFiles(Path.Combine(_folder.Path, "local"), "*", SearchOption.AllDirectories));
        BlobReading reading = await new BlobArchive(new BlobStorePair(_local, _archive), null)
            .ReadAsync(default, 0, [archived, missing], Cancel);
        Assert.Equal([first, second], Assert.IsType<BlobReading.Found>(reading).Blobs.AsEnumerable());
    }

    [Fact]
    public async Task A_blob_stays_if_the_archives_copy_is_damaged_and_a_damaged_one_is_not_uploaded()
    {
        (Hash256 name, Bytes blob) = await StoreAsync(3);
        await _archive.PutAsync(name, BlobOf(4), Cancel);
        Hash256 damaged = KnownBlobs.HashOf(BlobOf(5))!.Value;
        await _local.PutAsync(damaged, BlobOf(4), Cancel);

        (int deleted, IReadOnlyList<Hash256> kept) =
            await new BlobPruner(_local, _archive).PruneAsync(DateTimeOffset.MaxValue, Cancel);

        Assert.Equal(0, deleted);
        Assert.Equal(((Hash256[])[name, damaged]).Order(), kept.Order());
        Assert.Equal(blob, await _local.GetAsync(name, Kzg.BlobLength, Cancel));
        Assert.Null(await _archive.GetAsync(damaged, Kzg.BlobLength, Cancel));
    }

    [Fact]
    public async Task Nothing_is_deleted_if_the_archive_is_the_local_folder_under_another_name()
    {
        (Hash256 name, Bytes blob) = await StoreAsync(1);
        string link = Path.Combine(_folder.Path, "link");
        Directory.CreateSymbolicLink(link, Path.Combine(_folder.Path, "local"));

        await new BlobPruner(_local, new FolderStore(link)).PruneAsync(DateTimeOffset.MaxValue, Cancel);

        Assert.Equal(blob, await _local.GetAsync(name, Kzg.BlobLength, Cancel));
    }

    [Fact]
    public async Task The_probe_that_a_killed_process_left_is_deleted_and_is_no_unarchived_blob()
    {
        Hash256 probe = new([0, 0, .. Enumerable.Repeat((byte)7, Hash256.Length - 2)]);
        await _local.PutAsync(probe, Bytes.Empty, Cancel);

        (int deleted, IReadOnlyList<Hash256> kept) =
            await new BlobPruner(_local, _archive).PruneAsync(DateTimeOffset.MaxValue, Cancel);

        Assert.Equal((0, 0), (deleted, kept.Count));
        Assert.Null(await _local.GetAsync(probe, Kzg.BlobLength, Cancel));
    }

    private static byte[] BlobOf(byte content)
    {
        byte[] blob = new byte[Kzg.BlobLength];
        blob[Kzg.FieldElementLength - 1] = content;
        return blob;
    }

    private async Task<(Hash256 Name, Bytes Blob)> StoreAsync(byte content)
    {
        byte[] blob = BlobOf(content);
        Hash256 name = KnownBlobs.HashOf(blob)!.Value;
        await _local.PutAsync(name, blob, Cancel);
        return (name, blob);
    }
}
