using System.Text.Json.Nodes;
using Cloud.Ethereum.Transactions;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.Host.Tests.Repair;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests;

/// <summary>What the Status API says of the past, after its process has ended and started again.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class StatusDocumentTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("documents-").FullName;
    private readonly HttpClient _http = new();
    private readonly int _port = SiloPorts.FindFree();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Finalized_dropped_and_broken_transactions_keep_all_documents_after_kill_9_and_SIGTERM()
    {
        await using LocalL1 l1 = await LocalL1.StartWithAsync(
            Path.Combine(_folder, "l1"), TimeProvider.System.GetUtcNow(), new L1Habits { EpochBlocks = 4 }, Cancel);
        l1.StopSaving();
        await l1.RunAsync(TimeSpan.FromSeconds(1), Cancel);
        PreconfCloudOptions deployment = new()
        {
            DataFolder = Path.Combine(_folder, "data"),
            L1 = l1.Address,
            Plan = PreconfCloudOptions.Quick with { Slot = TimeSpan.FromSeconds(6), EpochSlots = 4 },
            Accounts = 3,
        };
        await (await PreconfCloud.StartAsync(deployment, Cancel)).DisposeAsync();
        Hash256 kept;
        string[] paths;
        List<string> before;
        using (HostProcess first = Start(l1))
        {
            await first.StartedAsync();
            ulong chain = Convert.ToUInt64((await first.AskAsync(_http, "eth_chainId")).GetString(), 16);
            Hash256 dropped = await SendAsync(first, Transfer(chain, 1, nonce: 5, fee: 1));
            Hash256 waiting = await SendAsync(first, Transfer(chain, 1, nonce: 5, fee: 2));
            Hash256 broken = await SendAsync(first, Transfer(chain, 0, nonce: 0, fee: 1));
            await ReorganiseAsync(
                l1, (ulong)(await UntilAsync(broken, "checkpointed"))["detail"]!["l1Block"]!["number"]!);
            await HostApi.UntilAsync(async () =>
                (await GetAsync($"transactions/{broken}"))["broken"]!.AsArray().Count > 0);
            kept = await SendAsync(first, Transfer(chain, 2, nonce: 0, fee: 1));
            await UntilAsync(broken, "finalized");
            await UntilAsync(kept, "finalized");
            Assert.Equal("dropped", $"{(await GetAsync($"transactions/{dropped}"))["state"]}");
            paths = await ListAsync([dropped, waiting, broken, kept]);
            before = await ReadAsync(paths);
            first.KillNow();
        }

        foreach (bool isLast in (bool[])[false, true])
        {
            using HostProcess next = Start(l1);
            await next.StartedAsync();

            // Stakes are read from L1 again.
            await HostApi.UntilAsync(async () => (await GetAsync(paths[2])).ToJsonString()
                .Contains("\"slashable\"", StringComparison.Ordinal));
            Assert.All(before.Zip(await ReadAsync(paths)), static pair => Assert.Equal(pair.First, pair.Second));
            await (isLast ? VerifyAsync(l1, kept, TestAccount.Of(2)) : Task.CompletedTask);
            next.Terminate();
            Assert.Equal(0, (await next.EndedAsync()).ExitCode);
        }

        await AssertTheArchiveKeepsBrokenPromisesAsync(l1);
    }

    private static Transaction Transfer(ulong chain, int account, ulong nonce, ulong fee) =>
        TestAccount.Of(account).Sign(new TransactionFields
        {
            ChainId = chain,
            Nonce = nonce,
            GasLimit = 21_000,
            MaxFeePerGas = fee * 50_000_000_000,
            MaxPriorityFeePerGas = fee * 1_000_000,
            To = TestAccount.Of(3).Address,
            Value = 1,
        });

    /// <summary>Replaces L1's blocks from one on with empty ones.</summary>
    private static async Task ReorganiseAsync(LocalL1 l1, ulong from)
    {
        using HttpJsonRpc anvil = new(l1.Address, TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);
        ulong head = Convert.ToUInt64((await anvil.CallAsync("eth_blockNumber", [], Cancel)).GetString(), 16);
        _ = await anvil.CallAsync("anvil_rollback", [head - from + 2], Cancel);
    }

    /// <summary>A checkpoint's depth grows with L1.</summary>
    private static JsonNode? WithoutDepth(JsonNode? node)
    {
        (node as JsonObject)?.Remove("depth");
        foreach (JsonNode? child in node as JsonArray ?? (node as JsonObject)?.Select(one => one.Value) ?? [])
        {
            WithoutDepth(child);
        }

        return node;
    }

    private HostProcess Start(LocalL1 l1, params string[] more) =>
        new(Path.Combine(_folder, "data"), _port, ["--l1", $"{l1.Address}", .. more]);

    private async Task AssertTheArchiveKeepsBrokenPromisesAsync(LocalL1 l1)
    {
        string archive = Path.Combine(_folder, "archive");
        string[] listed;
        using (HostProcess first = Start(l1, "--blobs", archive))
        {
            await first.StartedAsync();
            listed = await ListBrokenAsync();
            first.Terminate();
            Assert.Equal(0, (await first.EndedAsync()).ExitCode);
        }

        Assert.NotEmpty(listed);
        Assert.Equal(listed, await ListWithoutFolderAsync());

        // As if the gateway that this one replaces had written it. A crash has left half of another copy.
        string copy = Assert.Single(Directory.GetFiles(archive, "of-node", SearchOption.AllDirectories));
        File.Move(copy, $"{copy}-before");
        await File.WriteAllBytesAsync($"{copy}.0", new byte[100], Cancel);
        Assert.Equal(listed.Select(WithoutId).Order(), (await ListWithoutFolderAsync()).Select(WithoutId).Order());

        static string WithoutId(string incident) => incident[incident.IndexOf(',', StringComparison.Ordinal)..];

        async Task<string[]> ListWithoutFolderAsync()
        {
            Directory.Delete(Path.Combine(_folder, "data", "status"), recursive: true);
            using HostProcess next = Start(l1, "--blobs", archive);
            await next.StartedAsync();
            string[] found = await ListBrokenAsync();
            next.Terminate();
            Assert.Equal(0, (await next.EndedAsync()).ExitCode);
            return found;
        }

        async Task<string[]> ListBrokenAsync() =>
            [.. (await GetAsync("broken-promises"))["items"]!.AsArray().Select(static one => one!.ToJsonString())];
    }

    /// <summary>Every resource about the transactions, and about all that is finalized.</summary>
    private async Task<string[]> ListAsync(Hash256[] transactions)
    {
        List<string> paths =
            [.. transactions.Select(static hash => $"transactions/{hash}"), "reorgs", "broken-promises", "evidence"];
        foreach (Hash256 hash in transactions)
        {
            JsonNode status = await GetAsync($"transactions/{hash}");
            paths.AddRange([$"search?q={hash}", $"addresses/{status["from"]}"]);
            paths.AddRange(status["dropped"] is null ? [$"transactions/{hash}/withdrawals"] : []);
            paths.AddRange(status["rungs"]!.AsArray().Append(status["committed"])
                .Select(static rung => (string?)rung?["proof"]?["href"]).OfType<string>());
        }

        ulong final = (ulong)(await GetAsync("tips"))["finalized"]!["number"]!;
        JsonNode last = await GetAsync($"blocks/{final}");
        (ulong slots, ulong checkpoints) = ((ulong)last["slot"]! + 1, (ulong)last["checkpoint"]!["number"]!);
        paths.AddRange(["blocks/0", $"slots?before={slots}", $"checkpoints?before={slots}", "committee?epoch=0"]);
        for (ulong number = 1; number <= final; number++)
        {
            JsonNode block = await GetAsync($"blocks/{number}");
            string chunk = $"slots/{block["slot"]}/chunks/{block["index"]}";
            paths.AddRange([$"blocks/{number}", $"slots/{block["slot"]}", $"search?q={block["hash"]}"]);
            paths.AddRange([chunk, $"{chunk}/signatures"]);
            paths.AddRange(number <= checkpoints ? [$"checkpoints/{number}"] : []);
        }

        JsonNode checkpoint = await GetAsync($"checkpoints/{checkpoints}");
        Assert.All(["l1Transaction", "cost", "provenAt"], key => Assert.NotNull(checkpoint[key]));
        return [.. paths.Distinct()];
    }

    private async Task<List<string>> ReadAsync(string[] paths)
    {
        List<string> documents = [];
        foreach (string path in paths)
        {
            documents.Add($"{path} {WithoutDepth(await GetAsync(path))!.ToJsonString()}");
        }

        return documents;
    }

    private async Task<Hash256> SendAsync(HostProcess host, Transaction transaction)
    {
        await HostApi.UntilAsync(async () =>
            $"{(await GetAsync($"addresses/{TestAccount.Of(2).Address}"))["balance"]}" != "0");
        await host.AskAsync(_http, "eth_sendRawTransaction", transaction.Raw.ToString());
        return transaction.Hash;
    }

    private async Task<JsonNode> UntilAsync(Hash256 transaction, string status)
    {
        JsonNode? rung = null;
        await HostApi.UntilAsync(async () => (rung = (await GetAsync($"transactions/{transaction}"))["rungs"]!.AsArray()
            .FirstOrDefault(one => $"{one!["rung"]}" == status)) is not null);
        return rung!;
    }

    /// <summary>Both verifiers confirm a finalized transaction on L1. Under another number it is not there.</summary>
    private async Task VerifyAsync(LocalL1 l1, Hash256 transaction, TestAccount sender)
    {
        JsonNode proof = await GetAsync($"transactions/{transaction}/proof");
        string file = Path.Combine(_folder, "proof.json");
        string[] options = [file, "--l1", $"{l1.Address}", "--json"];
        await File.WriteAllTextAsync(file, proof.ToJsonString(), Cancel);
        string[] verdicts =
        [
            (await RepairTests.CloudAsync(_folder, ["verify", .. options])).Output,
            await Command.NodeJsAsync("clients/verify", ["--import", "tsx", "src/cli.ts", .. options]),
        ];
        Assert.All(verdicts.Select(static text => JsonNode.Parse(text)!), verdict => Assert.Equal(
            ("finalized", sender.Address, "[]"),
            ($"{verdict["proven"]}", Address.Parse($"{verdict["sender"]}"), verdict["logs"]!.ToJsonString())));

        foreach (JsonNode anchor in proof["rungs"]!.AsArray().Select(static rung => rung!["l1"]).OfType<JsonNode>())
        {
            anchor["checkpoint"] = (ulong)anchor["checkpoint"]! + 1;
        }

        await File.WriteAllTextAsync(file, proof.ToJsonString(), Cancel);
        (int code, string output, _) = await RepairTests.CloudAsync(_folder, ["verify", .. options]);
        Assert.Equal((1, "attested"), (code, $"{JsonNode.Parse(output)!["proven"]}"));
    }

    private async Task<JsonNode> GetAsync(string path)
    {
        using HttpResponseMessage response =
            await _http.GetAsync(new Uri(new Uri($"http://127.0.0.1:{_port}/api/v1/"), path), Cancel);
        string text = await response.Content.ReadAsStringAsync(Cancel);
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonNode.Parse(text)!;
    }
}
