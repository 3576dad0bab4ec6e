using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Gateway.Status;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Status;

/// <summary>Slots that have left the journal, the cache or the store.</summary>
public sealed class StoredStatusTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("status").FullName;
    private readonly SchemaCheck _schemas = new();
    private string _store = "first";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Documents_stay_the_same_beyond_the_cache_and_the_journal_and_after_a_restart()
    {
        await using StatusChain chain = await StartAsync();
        Hash256 hash = await FinalizeAsync(chain, 0);
        string[] paths =
        [
            "blocks/1", $"slots/{chain.Slot}/chunks/0/signatures", $"transactions/{hash}", $"transactions/{hash}/proof",
            $"checkpoints/{(await chain.GetAsync("/api/v1/checkpoints/1")).GetProperty("hash")}",
        ];
        string[] before = await ReadAsync(chain, paths);
        for (ulong nonce = 1; nonce <= 8; nonce++)
        {
            await FinalizeAsync(chain, nonce);
        }

        // Idle slots fill the cache.
        for (int idle = 0; idle < 70; idle++)
        {
            chain.Manual!.Advance(chain.Genesis.Timing.Slot);
            chain.Services.GetRequiredService<StatusBook>().Tick();
        }

        Assert.Equal(before, await ReadAsync(chain, paths));
        paths = [.. paths, $"addresses/{chain.User(0)}", "checkpoints?limit=200"];
        before = await ReadAsync(chain, paths);
        await chain.RestartAsync();
        Assert.Equal(before, await ReadAsync(chain, paths));
    }

    [Fact]
    public async Task A_flashblock_is_proven_until_a_day_after_it_is_finalized_and_its_chunk_for_good()
    {
        await using StatusChain chain = await StartAsync();
        string proof = $"/api/v1/transactions/{await FinalizeAsync(chain, 0)}/proof";
        string flashblocks = $"{(await chain.GetAsync("/api/v1/blocks/1")).GetProperty("flashblocks")}";
        StatusBook book = chain.Services.GetRequiredService<StatusBook>();
        DateTimeOffset now = chain.Time.GetUtcNow();
        foreach (double age in (double[])[0.1, 0.9, 1.1])
        {
            book.Save(now + (SlotStore.BodyHistory * age));
            await chain.GetAsync($"{proof}?rung=preconfirmed", age < 1 ? HttpStatusCode.OK : HttpStatusCode.NotFound);
        }

        await chain.GetAsync($"{proof}?rung=attested");
        await chain.GetAsync($"{proof}?rung=finalized");
        Assert.Equal(flashblocks, $"{(await chain.GetAsync("/api/v1/blocks/1")).GetProperty("flashblocks")}");
    }

    [Fact]
    public async Task Without_the_store_the_chain_gives_old_blocks_and_slots_and_block_0()
    {
        await using StatusChain chain = await StartAsync();
        Hash256 hash = await FinalizeAsync(chain, 0);
        ulong slot = chain.Slot;
        for (ulong nonce = 1; nonce <= 8; nonce++)
        {
            await FinalizeAsync(chain, nonce);
        }

        _store = "empty";
        await chain.RestartAsync();
        JsonElement block = await chain.GetAsync("/api/v1/blocks/1");
        _schemas.Matches("ChunkDetail", block);
        _schemas.Matches("ChunkDetail", await chain.GetAsync("/api/v1/blocks/0"));
        Assert.Equal(JsonValueKind.Null, block.GetProperty("hash").ValueKind);
        Assert.Equal(
            (slot, $"{hash}"), (block.GetProperty("slot").GetUInt64(), $"{block.GetProperty("transactionHashes")[0]}"));
        Assert.Equal(1, (await chain.GetAsync($"/api/v1/slots/{slot}")).GetProperty("transactions").GetInt32());
        Assert.Equal("finalized", $"{(await chain.GetAsync($"/api/v1/transactions/{hash}")).GetProperty("state")}");
    }

    private static async Task<Hash256> FinalizeAsync(StatusChain chain, ulong nonce)
    {
        if (nonce > 0)
        {
            chain.Manual!.Advance(chain.Node.Timetable.Consensus.FrameEnd(chain.Slot) - chain.Time.GetUtcNow());
        }

        Hash256 hash = await chain.SendAsync(chain.Transfer(0, nonce));
        await chain.ShowAsync(hash);
        await StatusApiTests.ClimbAsync(chain);
        await chain.GetUntilAsync(
            $"/api/v1/transactions/{hash}", one => one.GetProperty("state").ValueEquals("finalized"));
        return hash;
    }

    private static async Task<string[]> ReadAsync(StatusChain chain, string[] paths)
    {
        List<string> documents = [];
        foreach (string path in paths)
        {
            documents.Add(
                WithoutDepth(JsonNode.Parse((await chain.GetAsync($"/api/v1/{path}")).GetRawText()))!.ToJsonString());
        }

        return [.. documents];

        // It grows with L1.
        static JsonNode? WithoutDepth(JsonNode? node)
        {
            (node as JsonObject)?.Remove("depth");
            foreach (JsonNode? child in node as JsonArray ?? (node as JsonObject)?.Select(one => one.Value) ?? [])
            {
                WithoutDepth(child);
            }

            return node;
        }
    }

    private Task<StatusChain> StartAsync() => StatusChain.StartAsync(
        builder =>
        {
            builder.Services.AddSingleton(new StatusFolder(Path.Combine(_folder, _store)));
            builder.Configuration.AddInMemoryCollection([new("Gateway:Status:MaxSlots", "8")]);
        },
        new() { CompactAfter = 64 });
}
