using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Http;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Testing.L1;

/// <summary>
/// A consensus node's Beacon API in front of anvil, for tests: blocks have slots and roots, slots can be missed, and blobs are forgotten. It answers by the specification (beacon-APIs), which anvil's own
/// endpoint does not: that takes the execution block's height for a slot.
/// </summary>
public sealed class BeaconNode : IAsyncDisposable
{
    private readonly BeaconNodeOptions _options;
    private readonly WebApplication _server;
    private readonly HttpClient _anvil;
    private readonly HttpJsonRpc _rpc;
    private readonly L1Client _client;
    private readonly ConcurrentDictionary<Hash256, ulong> _slotsByRoot = [];
    private L1Block _genesis = null!;
    private ulong _chainId;

    private BeaconNode(BeaconNodeOptions options, WebApplication server)
    {
        _options = options;
        _server = server;
        _anvil = new HttpClient { BaseAddress = options.Execution };
        _rpc = new HttpJsonRpc(options.Execution, TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
        _client = new L1Client(_rpc);
    }

    /// <summary>Where it listens: a free port of the loopback interface.</summary>
    public Uri Address { get; private set; } = new("http://127.0.0.1");

    private ulong GenesisTime => _options.GenesisTime ?? _genesis.Timestamp;

    /// <summary>Starts one.</summary>
    /// <param name="options">How it behaves.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>The node, listening.</returns>
    public static async Task<BeaconNode> StartAsync(BeaconNodeOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        WebApplicationBuilder builder = WebHosts.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        BeaconNode node = new(options, server);
        node._genesis = (await node._client.GetBlockAsync(BlockTag.Of(0), cancellationToken).ConfigureAwait(false))!;
        node._chainId = await node._client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
        server.MapGet("/eth/v1/beacon/genesis", node.Genesis);
        server.MapGet("/eth/v1/config/spec", node.Specification);
        server.MapGet("/eth/v1/node/syncing", node.SyncingAsync);
        server.MapGet("/eth/v1/beacon/headers/{block}", node.HeaderAsync);
        server.MapGet("/eth/v1/beacon/blobs/{block}", node.BlobsAsync);
        server.MapFallback(static () => Refusal(HttpStatusCode.NotFound, "NOT_FOUND"));
        await server.StartAsync(cancellationToken).ConfigureAwait(false);
        node.Address = new Uri(server.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
        return node;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync().ConfigureAwait(false);
        _anvil.Dispose();
        _rpc.Dispose();
    }

    private static IResult Refusal(HttpStatusCode status, string message) =>
        Results.Json(new JsonObject { ["code"] = (int)status, ["message"] = message }, statusCode: (int)status);

    private static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);

    private static IResult Data(JsonNode data, bool isFinal) => Results.Json(new JsonObject { ["execution_optimistic"] = false, ["finalized"] = isFinal, ["data"] = data });

    /// <summary>The real one commits to the consensus block; a test only needs that no two are the same.</summary>
    private static Hash256 RootOf(L1Block block) => new(System.Security.Cryptography.SHA256.HashData(block.Hash.ToArray()));

    private IResult Genesis() => Results.Json(new JsonObject
    {
        ["data"] = new JsonObject { ["genesis_time"] = Text(GenesisTime), ["genesis_validators_root"] = RootOf(_genesis).ToString(), ["genesis_fork_version"] = "0x00000000" },
    });

    private IResult Specification() => Results.Json(new JsonObject
    {
        ["data"] = new JsonObject
        {
            ["DEPOSIT_CHAIN_ID"] = Text(_options.ChainId ?? _chainId),
            ["SECONDS_PER_SLOT"] = Text(_options.SecondsPerSlot),
            ["SLOT_DURATION_MS"] = Text(_options.SecondsPerSlot * 1000),
            ["SLOTS_PER_EPOCH"] = Text(_options.SlotsPerEpoch),
            ["MIN_EPOCHS_FOR_BLOB_SIDECARS_REQUESTS"] = Text(_options.RetentionSlots / _options.SlotsPerEpoch),
        },
    });

    private async Task<IResult> SyncingAsync(CancellationToken cancellationToken) => Results.Json(new JsonObject
    {
        ["data"] = new JsonObject { ["head_slot"] = Text(SlotOf(await HeadAsync(cancellationToken).ConfigureAwait(false))), ["sync_distance"] = Text(_options.SlotsBehind), ["is_syncing"] = _options.SlotsBehind > 0, ["is_optimistic"] = false, ["el_offline"] = false },
    });

    private async Task<IResult> HeaderAsync(string block, CancellationToken cancellationToken)
    {
        (L1Block? found, IResult? refusal) = await FindAsync(block, cancellationToken).ConfigureAwait(false);
        return found is null ? refusal! : Data(
            new JsonObject
            {
                ["root"] = RootOf(found).ToString(),
                ["canonical"] = true,
                ["header"] = new JsonObject
                {
                    ["message"] = new JsonObject
                    {
                        ["slot"] = Text(SlotOf(found)),
                        ["proposer_index"] = "0",
                        ["parent_root"] = found.ParentHash.ToString(),
                        ["state_root"] = found.Hash.ToString(),
                        ["body_root"] = found.ReceiptsRoot.ToString(),
                    },
                    ["signature"] = $"0x{new string('0', 192)}",
                },
            },
            await IsFinalAsync(found, cancellationToken).ConfigureAwait(false));
    }

    private async Task<IResult> BlobsAsync(string block, HttpRequest request, CancellationToken cancellationToken)
    {
        (L1Block? found, IResult? refusal) = await FindAsync(block, cancellationToken).ConfigureAwait(false);
        if (found is null)
        {
            return refusal!;
        }

        if (_options.HasFewColumns)
        {
            return Refusal(HttpStatusCode.BadRequest, "Insufficient data columns to reconstruct blobs: required 64, but only 4 were found. Run the node with --supernode.");
        }

        ulong head = SlotOf(await HeadAsync(cancellationToken).ConfigureAwait(false));
        if (SlotOf(found) + _options.RetentionSlots < head)
        {
            return Refusal(HttpStatusCode.NotFound, "Blobs not found: the slot is outside of the retention window");
        }

        // In anvil's way: by height, and the hashes in one parameter.
        string?[] hashes = [.. request.Query["versioned_hashes"]];
        if (hashes.Distinct().Count() < hashes.Length)
        {
            // Lodestar's rule.
            return Refusal(HttpStatusCode.BadRequest, "A versioned hash is named twice");
        }

        string query = hashes.Length == 0 ? "" : $"?versioned_hashes={string.Join(',', hashes)}";
        JsonArray blobs = [];
        foreach (ulong number in await HeightsInSlotOfAsync(found, cancellationToken).ConfigureAwait(false))
        {
            JsonNode? reply = await _anvil
                .GetFromJsonAsync<JsonNode>($"eth/v1/beacon/blobs/{number}{query}", cancellationToken).ConfigureAwait(false);
            reply!["data"]!.AsArray().ToList().ForEach(blob => blobs.Add(blob!.DeepClone()));
        }

        return Data(blobs, await IsFinalAsync(found, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>A busy anvil makes two blocks in one slot now and then.</summary>
    private async Task<SortedSet<ulong>> HeightsInSlotOfAsync(L1Block block, CancellationToken cancellationToken)
    {
        SortedSet<ulong> heights = [block.Number];
        while (heights.Min > 1 && await IsInSlotAsync(heights.Min - 1).ConfigureAwait(false))
        {
            heights.Add(heights.Min - 1);
        }

        while (await IsInSlotAsync(heights.Max + 1).ConfigureAwait(false))
        {
            heights.Add(heights.Max + 1);
        }

        return heights;

        async Task<bool> IsInSlotAsync(ulong number) =>
            await _client.GetBlockAsync(BlockTag.Of(number), cancellationToken).ConfigureAwait(false)
                is { } other && SlotOf(other) == SlotOf(block);
    }

    private ulong SlotOf(L1Block block) => (block.Timestamp - GenesisTime) / _options.SecondsPerSlot;

    private async Task<L1Block> HeadAsync(CancellationToken cancellationToken) =>
        (await _client.GetBlockAsync(BlockTag.Latest, cancellationToken).ConfigureAwait(false))!;

    private async Task<bool> IsFinalAsync(L1Block block, CancellationToken cancellationToken) =>
        SlotOf(block) + (2 * _options.SlotsPerEpoch) <= SlotOf(await HeadAsync(cancellationToken).ConfigureAwait(false));

    /// <summary>The block that an identifier of the specification names: head, genesis, finalized, a slot, or a root.</summary>
    private async Task<(L1Block? Block, IResult? Refusal)> FindAsync(string id, CancellationToken cancellationToken)
    {
        L1Block head = await HeadAsync(cancellationToken).ConfigureAwait(false);
        ulong slot;
        switch (id)
        {
            case "head":
                return (head, null);
            case "genesis":
                return (_genesis, null);
            case "finalized":
                return ((await _client.GetBlockAsync(BlockTag.Finalized, cancellationToken)
                    .ConfigureAwait(false))!, null);
            default:
                if (id.StartsWith("0x", StringComparison.Ordinal) && Hex.TryDecode(id, out byte[] root) && root.Length == Hash256.Length)
                {
                    if (!_slotsByRoot.TryGetValue(new Hash256(root), out slot))
                    {
                        return (null, Refusal(HttpStatusCode.NotFound, "Block not found"));
                    }
                }
                else if (!ulong.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out slot))
                {
                    return (null, Refusal(HttpStatusCode.BadRequest, $"Invalid block ID: {id}"));
                }

                break;
        }

        // Heights and slots grow together: the block of a slot is found by halving.
        (ulong low, ulong high) = (0UL, head.Number);
        while (low <= high)
        {
            ulong middle = (low + high) / 2;
            L1Block block =
                (await _client.GetBlockAsync(BlockTag.Of(middle), cancellationToken).ConfigureAwait(false))!;
            ulong its = SlotOf(block);
            if (its == slot)
            {
                _slotsByRoot[RootOf(block)] = slot;
                return (block, null);
            }

            if (its < slot)
            {
                low = middle + 1;
            }
            else if (middle == 0)
            {
                break;
            }
            else
            {
                high = middle - 1;
            }
        }

        return (null, Refusal(HttpStatusCode.NotFound, "Block not found: the slot was missed, or is still to come"));
    }
}
