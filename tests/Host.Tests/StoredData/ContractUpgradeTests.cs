using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Testing;

namespace Cloud.Host.Tests.StoredData;

/// <summary>A stored rollup goes from contract version 3 or 4 to 5, in a real process.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed partial class ContractUpgradeTests : IDisposable
{
    private const string Withdrawal = "0x0392492573d0bb1b03ca868feaf4e9b2ad5b2df356a04bb076412bc9289e41a2";
    private const uint LongerWindow = 4_200_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("upgrade").FullName;

    public void Dispose() => HostProcess.DeleteFolder(_folder);

    [Theory]
    [InlineData("19255904")]
    [InlineData("30d341c2")]
    public async Task A_node_under_load_takes_the_upgrade_up_and_an_old_withdrawal_is_paid_once(string release)
    {
        string stored = Path.Combine(Checkout.Root, $"../shared/data/stored-{release}");
        Assert.SkipUnless(Directory.Exists(stored), $"{stored} is not there");
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(30));
        CancellationToken token = limit.Token;
        await Command.OutputAsync(
            _folder, new Dictionary<string, string?>(), "tar", "xf", Path.Combine(stored, "folder.tar.xz"));
        string data = Directory.GetDirectories(_folder).Single();
        string url = $"http://127.0.0.1:{SiloPorts.FindFree()}";
        byte[] genesis = await File.ReadAllBytesAsync(Path.Combine(data, "genesis.json"), token);
        using RunningProgram node = Launch.Node("--data", data, "--listen", url, "--tps", "1").Start();
        await node.SaidAsync("gateway:", token);
        Assert.Contains("cloud govern upgrade", (await RunAsync("doctor")).Output, StringComparison.Ordinal);

        JsonElement scheduled = await JsonAsync("govern", "upgrade", "--proof-window", $"{LongerWindow}");
        using HttpClient http = new() { BaseAddress = new Uri(url) };
        await UntilAsync("api/v1/governance", static shown => shown.GetProperty("changes").EnumerateArray()
            .Any(static change => change.GetProperty("state").ValueEquals("ready")));
        await JsonAsync("govern", "execute", $"{scheduled.GetProperty("id")}");
        await node.SaidAsync("gateway:", token);
        RollupDeployment upgraded = RollupDeployment.Load(data)!;
        Assert.Equal((5UL, LongerWindow), (upgraded.Version, upgraded.ProofWindow));
        Assert.Equal(genesis, await File.ReadAllBytesAsync(Path.Combine(data, "genesis.json"), token));
        Assert.Single(Regex.Matches(node.Output + node.Errors, "should run cloud govern upgrade"));

        // The grown ring has no earlier checkpoint, so this needs a proof under the new code and verifier.
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([new Uri(L1())], TimeProvider.System);
        UInt256 before = await BalanceAsync();
        for (int i = 0; i < 2; i++)
        {
            JsonElement paid = await JsonAsync("withdraw", "--transaction", Withdrawal, "--wait");
            Assert.Equal("paid", paid.GetProperty("stage").GetString());
            Assert.Equal(before + 250_000_000_000_000_000UL, await BalanceAsync());
        }

        ulong proven = await ProvenAsync();
        while (await ProvenAsync() == proven)
        {
            await Task.Delay(TimeSpan.FromSeconds(2), token);
        }

        Assert.DoesNotContain("broken", node.Errors, StringComparison.Ordinal);

        string L1() => L1Address().Matches(node.Output)[^1].Groups[1].Value;

        async Task<UInt256> BalanceAsync() =>
            await new L1Client(rpc).GetBalanceAsync(TestAccount.Of(9).Address, BlockTag.Latest, token);

        async Task<ulong> ProvenAsync()
        {
            L1Call tips = new(upgraded.Genesis.Rollup, ByName.Rollup("tips"));
            CallOutcome answer = await new L1Client(rpc).CallAsync(tips, BlockTag.Latest, token);
            return RollupTips.Read(((CallOutcome.Returned)answer).Data)!.ProvenNumber;
        }

        async Task UntilAsync(string path, Func<JsonElement, bool> holds)
        {
            while (!holds(JsonElement.Parse(await http.GetStringAsync(path, token))))
            {
                await Task.Delay(TimeSpan.FromSeconds(2), token);
            }
        }

        async Task<JsonElement> JsonAsync(params string[] arguments)
        {
            (int code, string output, string errors) = await RunAsync([.. arguments, "--json"]);
            Assert.True(code == 0, $"{string.Join(' ', arguments)}: {errors}\n{node.Errors}");
            return JsonElement.Parse(output);
        }

        async Task<(int Code, string Output, string Errors)> RunAsync(params string[] arguments)
        {
            using RunningProgram command = Launch.Cloud([.. arguments, "--data", data])
                .With([("PRECONF_L1", L1()), ("PRECONF_URL", url), ("PRECONF_L1_KEY", TestAccount.Of(0).PrivateKey)])
                .Start();
            return await command.EndAsync(token);
        }
    }

    [GeneratedRegex(@"on L1 chain \d+ at (\S+)")]
    private static partial Regex L1Address();
}
