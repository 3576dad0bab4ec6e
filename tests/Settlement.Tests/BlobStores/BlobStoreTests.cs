using System.Net;
using System.Text;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Transactions;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo;

namespace Cloud.Settlement.Tests.BlobStores;

public sealed class BlobStoreTests
{
    private static readonly L1BlockRef Block = new(1, default);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_overloaded_account_is_asked_again()
    {
        using HttpListener server = new();
        int port = SiloPorts.FindFree();
        server.Prefixes.Add($"http://127.0.0.1:{port}/");
        server.Start();
        List<string?> seen = [];
        Task serving = Task.Run(
            async () =>
            {
                for (int i = 0; i < 2; i++)
                {
                    HttpListenerContext context = await server.GetContextAsync();
                    seen.Add(context.Request.QueryString["sig"]);
                    context.Response.StatusCode = i == 0 ? 503 : 200;
                    context.Response.Headers["ETag"] = "\"1\"";
                    if (i > 0)
                    {
                        context.Response.ContentLength64 = 2;
                        await context.Response.OutputStream.WriteAsync("ok"u8.ToArray(), Cancel);
                    }

                    context.Response.Close();
                }
            },
            Cancel);
        Bytes? content = await ArchiveStore.Open($"http://127.0.0.1:{port}/account/blobs?sig=secret")
            .GetAsync(Keccak256.Hash([1]), 10, Cancel);
        await serving;
        Assert.Equal("ok", Encoding.ASCII.GetString(content!.Value.Span));
        Assert.Equal(["secret", "secret"], seen);
    }

    [Fact]
    public async Task What_a_store_gives_is_checked_by_its_versioned_hash()
    {
        using TemporaryFolder folder = new();
        FolderStore store = new(folder.Path);
        BlobSidecar sidecar = Sidecars.Three;
        BlobArchive archive = new(store, null);
        Assert.True(await archive.KeepAsync(sidecar.VersionedHashes, sidecar.Blobs, Cancel));
        BlobReading.Found found = Assert.IsType<BlobReading.Found>(await archive.ReadAsync(Block, 0, sidecar.VersionedHashes, Cancel));
        Assert.Equal(sidecar.Blobs, found.Blobs);

        // Somebody changes a byte on disk.
        string file = Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories).First(file => file.EndsWith(sidecar.VersionedHashes[1].ToString()[2..], StringComparison.Ordinal));
        byte[] content = await File.ReadAllBytesAsync(file, Cancel);
        content[1000] ^= 1;
        await File.WriteAllBytesAsync(file, content, Cancel);
        Assert.IsType<BlobReading.Unavailable>(await archive.ReadAsync(Block, 0, sidecar.VersionedHashes, Cancel));
        Assert.IsType<BlobReading.Found>(await archive.ReadAsync(Block, 0, [sidecar.VersionedHashes[0]], Cancel));
    }
}
