using System.Collections.Frozen;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Limits;
using Cloud.Network.Links;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Joining;
using Cloud.Silo.Archiving;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cloud.Silo.Peering;

/// <summary>Serves over HTTP what a new node needs: the rollup's files, blobs and snapshots.</summary>
internal sealed partial class PeerFiles(
    RollupDeployment deployment,
    BlobArchive blobs,
    IOptions<SiloOptions> silo,
    IPeerRouter router,
    PeerDoor door,
    RestTime rest,
    LimitOptions limits,
    TimeProvider time,
    ILogger<PeerFiles> logger,
    NodeArchive? archive = null)
{
    private const int MaxSnapshotFile = 256 << 20;
    private const string JsonType = "application/json";
    private const string BinaryType = "application/octet-stream";

    private readonly FrozenDictionary<string, Lazy<byte[]>> _files = RollupDeployment.FileNames.ToFrozenDictionary(
        static name => name,
        name => new Lazy<byte[]>(
            () => File.ReadAllBytes(Path.Combine(silo.Value.DataFolder, name)), LazyThreadSafetyMode.PublicationOnly));

    private readonly Hash256 _genesisHash = PeerDescription.GenesisHashOf(deployment);

    // A file of a snapshot is in memory while it is sent.
    private readonly ConnectionLimiter _downloads = new(new LimitOptions
    {
        MaxConnections = 4,
        MaxConnectionsPerAddress = 1,
        MaxConnectionsPerKey = 1,
        ExemptLoopback = limits.ExemptLoopback,
    });

    internal void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/peer/node", Guarded((context, _) => SendAsync(context, JsonType, Describe())));
        routes.MapGet("/peer/blobs/{hash}", Guarded((context, _) => SendBlobAsync(context)));
        routes.MapGet("/peer/snapshots/{rollup}/{**name}", Guarded(SendSnapshotAsync));
        foreach ((string name, Lazy<byte[]> content) in _files)
        {
            routes.MapGet($"/peer/{name}", Guarded((context, _) => SendAsync(context, JsonType, content.Value)));
        }
    }

    private static Task NotFoundAsync(HttpContext context) =>
        PeerDoor.RefuseAsync(context, StatusCodes.Status404NotFound, "this node does not have it");

    /// <summary>The names in a rollup's part of a store. Other rollups may share the store.</summary>
    [GeneratedRegex(@"^(index\.json|[0-9]{1,20}-[0-9]{5,10}\.part|log/(end|[0-9]{10,20}\.events))\z")]
    private static partial Regex SnapshotName();

    private RequestDelegate Guarded(Func<HttpContext, ClientId, Task> serve) =>
        context => door.ServeAsync(context, isLink: false, async client =>
        {
            try
            {
                await serve(context, client).ConfigureAwait(false);
            }
            catch (IOException failure) when (!context.Response.HasStarted)
            {
                LogUnreadable(failure.Message);
                await PeerDoor.RefuseAsync(context, StatusCodes.Status503ServiceUnavailable, "the store fails")
                    .ConfigureAwait(false);
            }
        });

    private byte[] Describe() => JsonSerializer.SerializeToUtf8Bytes(
        new PeerDescription(
            deployment.Genesis.Rollup.ToString(),
            _genesisHash.ToString(),
            time.GetUtcNow(),
            SteadyClock.Unwrap(time) != TimeProvider.System,
            [
                .. router.Peers.Select(static peer => new PeerDescription.Link(
                    peer.Member?.ToString(),
                    peer.IsDialed,
                    peer.Since,
                    Math.Round(peer.RoundTrip.TotalMilliseconds, 1))),
            ])
        {
            Rest = rest.Notice,
        },
        PeerDescription.Json);

    private async Task SendBlobAsync(HttpContext context)
    {
        Bytes? blob = Hash256.TryParse(context.GetRouteValue("hash") as string, null, out Hash256 hash)
            ? await blobs.FindUncheckedAsync(hash, context.RequestAborted).ConfigureAwait(false)
            : null;
        await (blob is { } found ? SendAsync(context, BinaryType, found.Memory) : NotFoundAsync(context))
            .ConfigureAwait(false);
    }

    private async Task SendSnapshotAsync(HttpContext context, ClientId client)
    {
        string rollup = deployment.Genesis.Rollup.ToString();
        if (archive is null || context.GetRouteValue("rollup") as string != rollup
            || context.GetRouteValue("name") is not string name || !SnapshotName().IsMatch(name))
        {
            await NotFoundAsync(context).ConfigureAwait(false);
            return;
        }

        // A node that finds no index begins at block 0, so that small file never waits.
        string? refusal = null;
        using IDisposable? download = name is "index.json" ? null : _downloads.TryOpen(in client, out refusal);
        if (refusal is not null)
        {
            context.Response.Headers.RetryAfter = "1";
            await PeerDoor.RefuseAsync(context, StatusCodes.Status429TooManyRequests, refusal).ConfigureAwait(false);
            return;
        }

        byte[]? file = await archive.Store.ReadAsync($"{rollup}/{name}", MaxSnapshotFile, context.RequestAborted)
            .ConfigureAwait(false);
        await (file is null ? NotFoundAsync(context) : SendAsync(context, BinaryType, file)).ConfigureAwait(false);
    }

    private async Task SendAsync(HttpContext context, string type, ReadOnlyMemory<byte> content)
    {
        const int Piece = 64 << 10;
        using CancellationTokenSource deadline = new(PeerClient.DownloadTimeout, time);
        using CancellationTokenRegistration abort = deadline.Token.Register(context.Abort);
        (context.Response.ContentType, context.Response.ContentLength) = (type, content.Length);

        // In pieces, or the server would copy all of it for a slow reader.
        for (int at = 0; at < content.Length && !context.RequestAborted.IsCancellationRequested; at += Piece)
        {
            await context.Response.Body.WriteAsync(content.Slice(at, Math.Min(Piece, content.Length - at)))
                .ConfigureAwait(false);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "A file that a peer asked for cannot be read: {Reason}")]
    private partial void LogUnreadable(string reason);
}
