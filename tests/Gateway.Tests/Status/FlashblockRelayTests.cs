using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json;
using Cloud.Gateway.Flashblocks;
using Cloud.Gateway.Relays;
using Cloud.Gateway.Tests.Support;
using Cloud.Harness;
using Cloud.Replica.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Tests.Status;

public sealed class FlashblockRelayTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_relay_passes_frames_on_as_they_came_and_serves_those_who_come_back()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        await using WebApplication relay = await StartAsync(chain.Address);
        Uri address = new(relay.Urls.First());
        await TestChain.UntilAsync(() => IsReady(chain.Http, address));
        using ClientWebSocket direct = await ConnectAsync(chain.Address, "?frames=text");
        using ClientWebSocket relayed = await ConnectAsync(address, "?frames=text");
        await UntilSubscribedAsync(chain.Services, 2);
        await UntilSubscribedAsync(relay.Services, 1);
        for (ulong i = 0; i < 3; i++)
        {
            await chain.SendAsync(chain.Transfer(0, i));
            await chain.FlashblockAsync();
            Assert.Equal(await ReadAsync(direct), await ReadAsync(relayed));
        }

        using ClientWebSocket back = await ConnectAsync(address, "?frames=text&block_number=1&flashblock_index=0");
        using JsonDocument missed = JsonDocument.Parse(await ReadAsync(back));
        Assert.Equal(1, missed.RootElement.GetProperty("index").GetInt32());
    }

    [Fact]
    public async Task An_SSZ_library_gives_the_bytes_and_hashes_of_the_gateway_and_the_relay()
    {
        string folder = Path.Combine(Checkout.Root, "clients/verify");
        Assert.SkipUnless(Directory.Exists(Path.Combine(folder, "node_modules")), "run ./test.sh once");

        // Flashblocks close early, so a frame merges several.
        TimeSpan spacing = TimeSpan.FromMilliseconds(5);
        ReplicaOptions options = new();
        await using StatusChain chain = await StatusChain.StartAsync(
            options: options with { Budgets = options.Budgets with { FlashblockSpacing = spacing } });
        await using WebApplication relay = await StartAsync(chain.Address);
        Uri address = new(relay.Urls.First());
        await TestChain.UntilAsync(() => IsReady(chain.Http, address));
        (Uri Server, string Query)[] streams =
            [(chain.Address, ""), (chain.Address, "&metadata=full"), (chain.Address, "&merge=false"), (address, "")];
        List<(ClientWebSocket Json, ClientWebSocket Ssz)> readers = [];
        foreach ((Uri server, string query) in streams)
        {
            readers.Add((
                await ConnectAsync(server, $"?format=json{query}"),
                await ConnectAsync(server, $"?format=ssz&end=true{query}")));
        }

        await UntilSubscribedAsync(chain.Services, 7);
        await UntilSubscribedAsync(relay.Services, 2);
        Address counter = await chain.DeployAsync(Contracts.Counter, 0, 0);
        Address logger = await chain.DeployAsync(Contracts.Logger, 1, 0);
        await chain.SendAsync(chain.Transfer(0, 1, counter, 0, 100_000, new byte[1_000]));
        await chain.SendAsync(chain.Transfer(1, 1, logger, 0, 100_000));
        await chain.SendAsync(chain.Transfer(2, 0, counter, 0, 22_000));
        await chain.SealAsync();
        List<(string Json, string Ssz)> frames = [];
        foreach ((ClientWebSocket json, ClientWebSocket ssz) in readers)
        {
            using (json)
            using (ssz)
            {
                do
                {
                    frames.Add((await ReadAsync(json), Convert.ToHexStringLower(await ReadBytesAsync(ssz))));
                }
                while (!frames[^1].Json.Contains("\"is_last\":true", StringComparison.Ordinal));
                Assert.Equal(frames[^1].Ssz[..24], Convert.ToHexStringLower(await ReadBytesAsync(ssz)));
            }
        }

        string[][] judged = await JudgeAsync(folder, frames.Select(static frame => frame.Json));
        Assert.Equal(judged.Select(static line => line[0]), frames.Select(static frame => frame.Ssz));
        for (int i = 0; i < frames.Count; i++)
        {
            JsonElement frame = JsonElement.Parse(frames[i].Json);
            Assert.Equal(
                frame.GetProperty("index").GetInt32() == 0 ? null : judged[i - 1][1],
                frame.GetProperty("parent_flash_hash").GetString());
        }

        Assert.All(
            ["signed_index", "storage_slots", "contract_address", "topics"],
            (string key) => Assert.Contains(frames, frame => frame.Json.Contains(key, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Readers_that_ask_get_nonces_code_slots_and_gas_too()
    {
        await using StatusChain chain = await StatusChain.StartAsync();
        using ClientWebSocket plain = await ConnectAsync(chain.Address, "?frames=text");
        using ClientWebSocket detailed = await ConnectAsync(chain.Address, "?frames=text&metadata=full");
        await UntilSubscribedAsync(chain.Services, 2);
        Address contract = await chain.DeployAsync(Contracts.Counter, 0, 0);
        await chain.SendAsync(chain.Transfer(0, 1, contract, 0, 100_000));
        await chain.FlashblockAsync();
        using JsonDocument first = JsonDocument.Parse(await ReadAsync(detailed));
        JsonElement created = first.RootElement.GetProperty("metadata").GetProperty("accounts").EnumerateArray().Single(account => account.GetProperty("address").GetString() == contract.ToString());
        Assert.Equal($"0x{Contracts.Counter}", created.GetProperty("code").GetString());
        Assert.Equal(contract.ToString(), first.RootElement.GetProperty("metadata").GetProperty("transactions")[0].GetProperty("contract_address").GetString());
        using JsonDocument second = JsonDocument.Parse(await ReadAsync(detailed));
        JsonElement called = second.RootElement.GetProperty("metadata").GetProperty("accounts").EnumerateArray().Single(account => account.GetProperty("address").GetString() == contract.ToString());
        Assert.Equal($"0x{1:x64}", called.GetProperty("storage_slots")[0].GetProperty("value").GetString());
        Assert.Equal("0x2", second.RootElement.GetProperty("metadata").GetProperty("accounts").EnumerateArray()
            .Single(account => account.GetProperty("address").GetString() == chain.User(0).ToString()).GetProperty("nonce").GetString());
        Assert.DoesNotContain("accounts", await ReadAsync(plain), StringComparison.Ordinal);
    }

    private static async Task<WebApplication> StartAsync(Uri upstream)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.Services.AddFlashblockRelay(new RelayOptions(upstream, null), builder.Configuration);
        WebApplication relay = builder.Build();
        relay.MapFlashblockRelay();
        await relay.StartAsync(Token);
        return relay;
    }

    /// <summary>A server subscribes a reader only after it has answered the upgrade. A relay is a reader too.</summary>
    private static Task UntilSubscribedAsync(IServiceProvider server, int readers) =>
        TestChain.UntilAsync(() => server.GetRequiredService<FlashblockStreams>().Count == readers);

    private static bool IsReady(HttpClient http, Uri relay)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, new Uri(relay, "/health/ready"));
        using HttpResponseMessage response = http.Send(request, Token);
        return response.IsSuccessStatusCode;
    }

    private static async Task<ClientWebSocket> ConnectAsync(Uri address, string query)
    {
        ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{address.Authority}/flashblocks{query}"), Token);
        return socket;
    }

    /// <summary>The SSZ and the hash of each frame, by @chainsafe/ssz.</summary>
    private static async Task<string[][]> JudgeAsync(string folder, IEnumerable<string> frames)
    {
        using Process judge = Process.Start(new ProcessStartInfo("node", ["--import", "tsx", "tests/frames.ts"])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        Task<string> output = judge.StandardOutput.ReadToEndAsync(Token);
        await judge.StandardInput.WriteLineAsync(string.Join('\n', frames));
        judge.StandardInput.Close();
        return [.. (await output).TrimEnd().Split('\n').Select(static line => line.Split(' '))];
    }

    private static async Task<string> ReadAsync(ClientWebSocket socket) =>
        System.Text.Encoding.UTF8.GetString(await ReadBytesAsync(socket));

    private static async Task<byte[]> ReadBytesAsync(ClientWebSocket socket)
    {
        using MemoryStream text = new();
        byte[] buffer = new byte[65_536];
        while (true)
        {
            WebSocketReceiveResult part = await socket.ReceiveAsync(new ArraySegment<byte>(buffer), Token);
            text.Write(buffer, 0, part.Count);
            if (part.EndOfMessage)
            {
                return text.ToArray();
            }
        }
    }
}
