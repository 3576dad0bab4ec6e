using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Cloud.Duties;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.BlobStores;

/// <summary>One beacon node (Beacon API, /eth/v1/beacon/blobs). Thread-safe.</summary>
/// <remarks>Each blob is checked against its hash, so the node need not be trusted.</remarks>
internal sealed class BeaconEndpoint : IBlobSource, IDisposable
{
    // All blobs of a block in hex, as some nodes send: 21 at present, and forks raise it.
    private const int MaxReplyLength = 64 << 20;
    private const int MaxWords = 300;

    /// <summary>A node that follows is now and then a slot or two behind.</summary>
    private const ulong MaxSlotsBehind = 8;

    private const string Retention = "nodes keep blobs for 4,096 epochs, 18 days on Ethereum";

    private readonly BeaconOptions _options;
    private readonly TimeProvider _time;
    private readonly HttpClient _http =
        new() { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MaxReplyLength };
    private Dialect? _dialect;

    /// <summary>Makes a source.</summary>
    /// <param name="options">How it is reached.</param>
    /// <param name="time">The clock of time-outs.</param>
    public BeaconEndpoint(BeaconOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
        _time = time;
        _http.DefaultRequestHeaders.Authorization = BasicAuthentication.Of(options.Endpoint);
    }

    /// <summary>Without the password and the path, which may hold an access key.</summary>
    private string Name => _options.Endpoint.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);

    /// <inheritdoc/>
    public async Task<BlobReading> ReadAsync(
        L1BlockRef block,
        ulong timestamp,
        ImmutableArray<Hash256> versionedHashes,
        CancellationToken cancellationToken = default)
    {
        try
        {
            Dialect dialect = _dialect ??= await FindDialectAsync(cancellationToken).ConfigureAwait(false);
            string path = $"eth/v1/beacon/blobs/{dialect.IdOf(block, timestamp)}";

            // A transaction may name a blob twice, and Lodestar refuses a request that does.
            string query = dialect.IsBySlot
                ? string.Join('&', versionedHashes.Distinct().Select(hash => $"versioned_hashes={hash}"))
                : $"versioned_hashes={string.Join(',', versionedHashes.Distinct())}";
            (JsonDocument? reply, string refusal) =
                await GetAsync($"{path}?{query}", cancellationToken).ConfigureAwait(false);
            using JsonDocument? given = reply;
            return given is null
                ? Missing(block, refusal)
                : await BackgroundWork.RunAsync(
                    () => Pick(given.RootElement, block, versionedHashes), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (IsNodesFault(exception) && !cancellationToken.IsCancellationRequested)
        {
            return Missing(block, CauseOf(exception));
        }
    }

    /// <summary>Looks whether it is a node of L1 that has caught up, before its blobs are needed.</summary>
    /// <param name="chainId">L1's chain id.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What is wrong; null where nothing is, or the node does not say.</returns>
    public async Task<BeaconFault?> FindFaultAsync(ulong chainId, CancellationToken cancellationToken = default)
    {
        try
        {
            (JsonDocument? genesis, string refusal) =
                await GetAsync("eth/v1/beacon/genesis", cancellationToken).ConfigureAwait(false);
            genesis?.Dispose();
            if (genesis is null)
            {
                return Fault(
                    $"answers no Beacon API ({refusal}), as execution nodes do",
                    "Name a beacon node with --l1-beacon, or a store that keeps all blobs with --blobs");
            }

            if (await ReadNumberAsync("eth/v1/config/spec", "DEPOSIT_CHAIN_ID", cancellationToken).ConfigureAwait(false)
                is { } its && its != chainId)
            {
                BeaconFault foreign = Fault(
                    $"is of the network with chain id {its}, and L1 is chain {chainId}",
                    "Name a beacon node of the same network with --l1-beacon");
                return foreign with { IsLasting = true };
            }

            ulong? behind =
                await ReadNumberAsync("eth/v1/node/syncing", "sync_distance", cancellationToken).ConfigureAwait(false);
            return behind > MaxSlotsBehind
                ? Fault($"is {behind} slots behind", "Wait until it is in sync, or name another one with --l1-beacon")
                : await FindLackOfColumnsAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (IsNodesFault(exception) && !cancellationToken.IsCancellationRequested)
        {
            return Fault($"does not answer ({CauseOf(exception)})", "Check it, or name another one with --l1-beacon");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private static bool IsNodesFault(Exception exception) => exception is HttpRequestException or JsonException
        or FormatException or OperationCanceledException or InvalidOperationException or KeyNotFoundException;

    private string CauseOf(Exception exception) => exception switch
    {
        OperationCanceledException => $"no answer within {_options.RequestTimeout.TotalSeconds:0.#} s",

        // This class words these two.
        FormatException or HttpRequestException { InnerException: null } => exception.Message.TrimEnd('.'),
        _ => PublicCause.Of(exception),
    };

    private async Task<ulong?> ReadNumberAsync(string path, string name, CancellationToken cancellationToken)
    {
        using JsonDocument? reply = (await GetAsync(path, cancellationToken).ConfigureAwait(false)).Reply;
        return reply is null ? null : Number(reply.RootElement.GetProperty("data"), name);
    }

    /// <summary>Asks for a blob that does not exist. A node with too few columns says so before it looks.</summary>
    private async Task<BeaconFault?> FindLackOfColumnsAsync(CancellationToken cancellationToken)
    {
        string path = $"eth/v1/beacon/blobs/head?versioned_hashes=0x01{new string('0', 62)}";
        (HttpStatusCode status, byte[] body) = await SendAsync(path, cancellationToken).ConfigureAwait(false);
        string words = status == HttpStatusCode.OK ? "" : WordsOf(status, body);
        return status == HttpStatusCode.ServiceUnavailable
            || words.Contains("column", StringComparison.OrdinalIgnoreCase)
                ? Fault($"serves no blobs ({words})", "Let it keep 64 columns, or name another one with --l1-beacon")
                : null;
    }

    private BeaconFault Fault(string what, string remedy) =>
        new($"The beacon node {Name} {what}: blobs that are not stored here cannot be read from it. {remedy}.", false);

    private BlobReading.Unavailable Missing(L1BlockRef block, string why) => new(
        $"The blobs of L1 block {block.Number} cannot be read from {Name}: {why}. Name a beacon node that has all "
        + $"blobs (--l1-beacon), or a store that keeps them (--blobs); {Retention}.");

    private BlobReading Pick(JsonElement reply, L1BlockRef block, ImmutableArray<Hash256> versionedHashes)
    {
        // Nodes give them in the order of the block, and some give all of it: the hash decides which is which.
        Dictionary<Hash256, Bytes> found = [];
        foreach (JsonElement item in reply.GetProperty("data").EnumerateArray())
        {
            Bytes blob = Json.Data(item);
            foreach (Hash256 hash in versionedHashes)
            {
                if (!found.ContainsKey(hash) && BlobCheck.Is(blob.Span, hash))
                {
                    found[hash] = blob;
                    break;
                }
            }
        }

        return versionedHashes.All(found.ContainsKey)
            ? new BlobReading.Found([.. versionedHashes.Select(hash => found[hash])])
            : Missing(block, $"it gave {found.Count} of {versionedHashes.Length} blobs");
    }

    private async Task<Dialect> FindDialectAsync(CancellationToken cancellationToken)
    {
        if (_options.BlockId == BeaconBlockId.Number)
        {
            return new Dialect(false, 0, _options.SecondsPerSlot);
        }

        (JsonDocument? configuration, _) =
            await GetAsync("eth/v1/config/spec", cancellationToken).ConfigureAwait(false);
        using JsonDocument? spec = configuration;
        if (spec is null && _options.BlockId == BeaconBlockId.Detected)
        {
            return new Dialect(false, 0, _options.SecondsPerSlot);
        }

        ulong? seconds = spec is null ? null : SecondsOf(spec.RootElement.GetProperty("data"));
        (JsonDocument? reply, string refusal) =
            await GetAsync("eth/v1/beacon/genesis", cancellationToken).ConfigureAwait(false);
        using JsonDocument genesis = reply ?? throw new FormatException($"it names no genesis time ({refusal})");
        ulong begin = Number(genesis.RootElement.GetProperty("data"), "genesis_time")
            ?? throw new FormatException("it names no genesis time");
        return new Dialect(true, begin, seconds ?? _options.SecondsPerSlot);
    }

    /// <summary>The slot's length has two names, of which newer nodes may have only the second.</summary>
    private static ulong? SecondsOf(JsonElement spec) =>
        Number(spec, "SECONDS_PER_SLOT") ?? Number(spec, "SLOT_DURATION_MS") / 1000;

    private static ulong? Number(JsonElement container, string name) =>
        container.TryGetProperty(name, out JsonElement value)
        && ulong.TryParse(value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
        && number > 0
            ? number
            : null;

    /// <summary>An answer, or the node's words for why it has none, such as that it has pruned the blobs.</summary>
    private async Task<(JsonDocument? Reply, string Refusal)> GetAsync(string path, CancellationToken cancellationToken)
    {
        (HttpStatusCode status, byte[] body) = await SendAsync(path, cancellationToken).ConfigureAwait(false);
        if (status is >= HttpStatusCode.OK and < HttpStatusCode.Ambiguous)
        {
            JsonDocument reply = JsonDocument.Parse(new ReadOnlySequence<byte>(body));
            _ = reply.RootElement.Readable();
            return (reply, "");
        }

        // What is only wrong now must not be taken for an answer.
        string words = WordsOf(status, body);
        return status is HttpStatusCode.Unauthorized or HttpStatusCode.PaymentRequired or HttpStatusCode.Forbidden
            or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError
                ? throw new HttpRequestException(words)
                : (null, words);
    }

    private async Task<(HttpStatusCode Status, byte[] Body)> SendAsync(string path, CancellationToken token)
    {
        using CancellationTokenSource limit = new(_options.RequestTimeout, _time);
        using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, token);
        using HttpResponseMessage response = await _http.GetAsync(AddressOf(path), both.Token).ConfigureAwait(false);
        return (response.StatusCode, await response.Content.ReadAsByteArrayAsync(both.Token).ConfigureAwait(false));
    }

    /// <summary>Below the path of the endpoint, which may hold a provider's access key, and with its query.</summary>
    private Uri AddressOf(string path)
    {
        UriBuilder address = new(_options.Endpoint);
        string[] parts = path.Split('?', 2);
        address.Path = $"{address.Path.TrimEnd('/')}/{parts[0]}";
        address.Query = string.Join(
            '&', ((string[])[address.Query.TrimStart('?'), .. parts[1..]]).Where(part => part.Length > 0));
        return address.Uri;
    }

    private static string WordsOf(HttpStatusCode status, byte[] body)
    {
        try
        {
            using JsonDocument reply = JsonDocument.Parse(body);
            return reply.RootElement.Readable().ValueKind == JsonValueKind.Object
                && reply.RootElement.TryGetProperty("message", out JsonElement message)
                && message.ToString() is { Length: > 0 } words
                ? $"HTTP status {(int)status}, {(words.Length > MaxWords ? words[..MaxWords] : words)}"
                : $"HTTP status {(int)status}";
        }
        catch (JsonException)
        {
            return $"HTTP status {(int)status}";
        }
    }

    /// <summary>How the node names blocks.</summary>
    private sealed record Dialect(bool IsBySlot, ulong GenesisTime, ulong SecondsPerSlot)
    {
        public ulong IdOf(L1BlockRef block, ulong timestamp) =>
            !IsBySlot ? block.Number
            : timestamp >= GenesisTime ? (timestamp - GenesisTime) / SecondsPerSlot
            : throw new FormatException(
                $"its chain began at {GenesisTime}, after the block ({timestamp}): it is on another network");
    }
}
