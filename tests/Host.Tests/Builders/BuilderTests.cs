using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Cloud.Builder;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Ordering;
using Cloud.Harness;
using Cloud.Replica.Ingress;
using Cloud.Replica.Statuses;
using Cloud.Silo;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Host.Tests.Builders;

/// <summary>A rollup with a real builder. The interval is a second, so that a busy machine is no silence.</summary>
[Trait("Category", "EndToEnd")]
public sealed class BuilderTests : IAsyncLifetime
{
    private const string OperatorKey = "a-key-of-the-host-that-is-long-enough-for-it";

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(3));
    private readonly string _folder = Directory.CreateTempSubdirectory("builder-").FullName;
    private readonly List<RunningProgram> _builders = [];
    private readonly int _port = SiloPorts.FindFree();
    private PreconfCloud _cloud = null!;
    private HttpClient _http = null!;
    private ulong _nonce;

    private CancellationToken Token => _limit.Token;

    private string Secret => Path.Combine(_folder, "jwt.hex");

    private string Url => $"http://127.0.0.1:{_port}";

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Secret, new string('a', 64), Token);
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        KillBuilders();
        await _cloud.DisposeAsync();
        _http.Dispose();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_builder_in_TypeScript_builds_blocks_and_the_chain_goes_on_without_it()
    {
        StartBuilder(Secret, _cloud.ChainId);
        await UntilBuiltByAsync("builder");

        // The builder is not sent this one, so the mempool has to include it.
        Transaction anchored = Transfer(1, 0);
        Assert.IsType<SubmitOutcome.Accepted>(
            await _cloud.Replica.SubmitAsync(anchored.Raw.Memory, _cloud.Replica.View.Tips.Finalized.Hash));
        Assert.NotEqual("builder", (await BuiltByAsync(anchored.Hash)).By);
        string metrics = await _http.GetStringAsync(new Uri("metrics", UriKind.Relative), Token);
        Assert.Matches("preconf_builder_chunks_total{.*built_by=\"builder\"", metrics);
        KillBuilders();
        await GoesOnWithAsync("unreachable");
        Assert.Empty((await GetAsync("api/v1/broken-promises"))["items"]!.AsArray());
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task A_builder_with_another_secret_or_chain_is_refused_and_the_chain_goes_on()
    {
        string other = Path.Combine(_folder, "other.hex");
        await File.WriteAllTextAsync(other, new string('b', 64), Token);
        StartBuilder(other, _cloud.ChainId);
        await GoesOnWithAsync("unauthorized");
        StartBuilder(Secret, _cloud.ChainId + 1);
        await GoesOnWithAsync("wrong-chain");
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task The_mode_changes_while_running_and_survives_a_restart_with_who_built_each_chunk()
    {
        StartBuilder(Secret, _cloud.ChainId);
        string chunk = await UntilBuiltByAsync("builder");
        Assert.Equal(HttpStatusCode.BadRequest, await SetModeAsync("off"));
        Assert.Equal(HttpStatusCode.OK, await SetModeAsync("dry-run"));
        await UntilBuiltByAsync("local");
        Assert.Equal("set-builder-mode", (string?)(await GetAsync("operator/v1/audit"))[0]!["action"]);

        await _cloud.DisposeAsync();
        _http.Dispose();
        await StartAsync();
        await UntilBuiltByAsync("local");
        Assert.Equal("dry-run", (string?)(await GetAsync("operator/v1/builder"))["mode"]);
        Assert.Equal("builder", (string?)(await GetAsync(chunk))["builtBy"]);
        Assert.Equal(HttpStatusCode.OK, await SetModeAsync("enabled"));
        await UntilBuiltByAsync("builder");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_calls_agree_with_the_schemas_of_the_Engine_API()
    {
        string? checkout = Environment.GetEnvironmentVariable("EXECUTION_APIS_DIR");
        Assert.SkipWhen(string.IsNullOrEmpty(checkout), "Set EXECUTION_APIS_DIR to ethereum/execution-apis.");
        StartBuilder(Secret, _cloud.ChainId);
        await UntilBuiltByAsync("builder");
        string[] calls = _builders[0].Output.Split('\n')[..^1];
        Assert.Contains(calls, call => call.Contains("engine_getPayloadV4", StringComparison.Ordinal));
        string file = Path.Combine(_folder, "calls");
        await File.WriteAllLinesAsync(file, calls, Token);
        Assert.Equal(
            "chunk gasLimit noTxPool transactions\n",
            await Command.NodeJsAsync("clients/verify", "../../tests/clients/engine-schemas.mjs", checkout, file));
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task Cloud_builder_builds_with_true_roots_and_the_policy_of_the_guide_and_bundles_still_land()
    {
        ConcurrentQueue<BuilderFaultKind> faults = new();
        _cloud.Replica.Builder!.Refused += (fault, _) => faults.Enqueue(fault.Kind);
        Launch builder = Launch.Cloud(
            "builder", $"{_cloud.Address}", "--l1", $"{_cloud.Host.L1Address}", "--secret", Secret, "--listen", Url,
            "--gateway", "http://127.0.0.1:0", "--data", Path.Combine(_folder, "builder"),
            "--policy", await CompileGuideAsync());
        _builders.Add(builder.Start());
        await UntilBuiltByAsync("builder");
        using HttpResponseMessage stranger = await _http.PostAsync(new Uri(Url), null, Token);
        Assert.Equal(HttpStatusCode.Unauthorized, stranger.StatusCode);
        using HttpRequestMessage unreadable = new(HttpMethod.Post, Url);
        unreadable.Content = new StringContent("""{"id":"\ud800","method":"eth_chainId"}""");
        byte[] secret = Hex.Decode((await File.ReadAllTextAsync(Secret, Token)).Trim());
        unreadable.Headers.Add("Authorization", new EngineSecret(secret, TimeProvider.System).Authorization());
        using HttpResponseMessage refusal = await _http.SendAsync(unreadable, Token);
        Assert.Contains("-32700", await refusal.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);

        // The mempool would take the first one first: it is earlier, and has the higher tip.
        for (ulong nonce = 0; ; nonce++)
        {
            Hash256 large = await SubmitAsync(Transfer(1, nonce, gas: 50_000));
            Hash256 small = await SubmitAsync(Transfer(2, nonce, gas: 30_000));
            (string Chunk, string By) built = await BuiltByAsync(large);
            if (built == await BuiltByAsync(small) && built.By == "builder" && IndexOf(small) < IndexOf(large))
            {
                break;
            }
        }

        Transaction[] bundle = [Transfer(4, 0), Transfer(5, 0)];
        object[] parameters = [new { txs = bundle.Select(one => $"{one.Raw}") }];
        using HttpResponseMessage sent = await _http.PostAsJsonAsync(
            "rpc", new { jsonrpc = "2.0", id = 1, method = "eth_sendBundle", @params = parameters }, Token);
        Assert.Contains("bundleHash", await sent.Content.ReadAsStringAsync(Token), StringComparison.Ordinal);
        Assert.Equal(await BuiltByAsync(bundle[0].Hash), await BuiltByAsync(bundle[1].Hash));
        Assert.Equal(IndexOf(bundle[0].Hash) + 1, IndexOf(bundle[1].Hash));
        Assert.All(faults, kind => Assert.True(
            kind is BuilderFaultKind.Unreachable or BuilderFaultKind.Silent or BuilderFaultKind.OtherPayload,
            $"{kind}"));
    }

    private int IndexOf(Hash256 hash) => _cloud.Replica.View.FindTransaction(hash)!.Index;

    private async Task StartAsync()
    {
        _cloud = await Realistic.StartAsync(
            new PreconfCloudOptions
            {
                DataFolder = Path.Combine(_folder, "chain"),
                Plan = Realistic.Plan with
                {
                    Chunk = TimeSpan.FromSeconds(1),
                    MaxBacklog = TimeSpan.FromSeconds(144),
                },
                Settings = new Dictionary<string, string?>
                {
                    ["Silo:Builder:Url"] = Url,
                    ["Silo:Builder:SecretFile"] = Secret,
                    ["Silo:Builder:Interval"] = "1s",
                    ["Gateway:Keys:OperatorKey"] = OperatorKey,
                },
            },
            Token);
        _http = new HttpClient { BaseAddress = _cloud.Address };
        _http.DefaultRequestHeaders.Authorization = new("Bearer", OperatorKey);
    }

    /// <summary>Compiles the policy of docs/operate/builders.md into an assembly of its own.</summary>
    private async Task<string> CompileGuideAsync()
    {
        string guide = await File.ReadAllTextAsync(Checkout.PathOf("docs/operate/builders.md"), Token);
        string folder = Directory.CreateDirectory(Path.Combine(_folder, "policy")).FullName;
        string code = guide.Split("```csharp")[1].Split("```")[0];
        await File.WriteAllTextAsync(Path.Combine(folder, "Policy.cs"), code, Token);
        string project = $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <Reference Include="{typeof(IBuilderPolicy).Assembly.Location}" />
                <Reference Include="{typeof(Transaction).Assembly.Location}" />
              </ItemGroup>
            </Project>
            """;
        await File.WriteAllTextAsync(Path.Combine(folder, "Policy.csproj"), project, Token);
        await Command.OutputAsync(
            folder, new Dictionary<string, string?>(), "dotnet", "build", "-o", "out", "--disable-build-servers");
        return Path.Combine(folder, "out", "Policy.dll");
    }

    private void StartBuilder(string secret, ulong chain)
    {
        KillBuilders();
        string[] arguments = ["--import=tsx", "../../tests/clients/builder.ts", $"{_port}", secret, $"{chain}"];
        _builders.Add(new Launch("node", arguments) { Folder = Checkout.PathOf("clients/verify") }.Start());
    }

    private void KillBuilders()
    {
        _builders.ForEach(static builder => builder.Dispose());
        _builders.Clear();
    }

    private async Task<JsonNode> GetAsync(string path) => (await _http.GetFromJsonAsync<JsonNode>(path, Token))!;

    private async Task<HttpStatusCode> SetModeAsync(string mode)
    {
        using HttpResponseMessage answer = await _http.PostAsJsonAsync("operator/v1/builder", new { mode }, Token);
        return answer.StatusCode;
    }

    private Transaction Transfer(int account, ulong nonce, ulong gas = 21_000) =>
        _cloud.Accounts[account].Sign(new TransactionFields
        {
            Type = TransactionType.DynamicFee,
            ChainId = _cloud.ChainId,
            Nonce = nonce,
            To = _cloud.Accounts[3].Address,
            GasLimit = gas,
            MaxFeePerGas = 100_000_000_000UL,
            MaxPriorityFeePerGas = gas,
        });

    private async Task<Hash256> SubmitAsync(Transaction transaction)
    {
        Assert.IsType<SubmitOutcome.Accepted>(await _cloud.Replica.SubmitAsync(transaction.Raw.Memory));
        return transaction.Hash;
    }

    /// <summary>Waits until a transaction's chunk is sealed, and gives its document's path and who built it.</summary>
    private async Task<(string Chunk, string By)> BuiltByAsync(Hash256 hash)
    {
        await _cloud.WaitForAsync<TransactionStatus.Attested>(hash, Token);
        ulong number = _cloud.Replica.View.FindTransaction(hash)!.Block.Header.Number;
        while (true)
        {
            if (_cloud.Replica.View.Recent.FirstOrDefault(block => block.Number == number)?.Proposal?.Header is { } it
                && $"api/v1/slots/{it.Slot}/chunks/{it.Index}" is var path
                && (string?)(await GetAsync(path))["builtBy"] is { } by)
            {
                return (path, by);
            }

            await Task.Delay(50, Token);
        }
    }

    private async Task<string> UntilBuiltByAsync(string wanted)
    {
        while (true)
        {
            (string chunk, string by) = await BuiltByAsync(await SubmitAsync(Transfer(0, _nonce++)));
            Assert.All(_builders, static builder => Assert.False(builder.HasEnded, builder.Errors));
            if (by == wanted)
            {
                return chunk;
            }
        }
    }

    private async Task GoesOnWithAsync(string reason)
    {
        do
        {
            await UntilBuiltByAsync("local");
        }
        while ((string?)(await GetAsync("operator/v1/builder"))["fault"]?["reason"] != reason);
        JsonNode health = await GetAsync("health/ready");
        Assert.Equal("degraded", (string?)health["status"]);
        Assert.Contains(health["reasons"]!.AsArray(), entry => (string?)entry!["check"] == "builder");
    }
}
