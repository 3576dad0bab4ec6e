using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Proving;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Host.Tests.Health;

/// <summary>A whole node among provers on other machines.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class NodeProvingTests : IDisposable
{
    private static readonly UInt256 Funds = UInt256.Parse("10000000000000000000");

    private readonly string _folder = Directory.CreateTempSubdirectory("node-proving-").FullName;
    private readonly CancellationTokenSource _limit =
        CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

    private readonly DevNetL1 _l1 = Realistic.OwnL1();
    private readonly byte[] _key = RollupKeys.CreateKey();

    public NodeProvingTests() => _limit.CancelAfter(TimeSpan.FromMinutes(6));

    private CancellationToken Cancel => _limit.Token;

    private Address Remote => Secp256k1.TryGetAddress(_key, out Address address) ? address : default;

    public void Dispose()
    {
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_node_says_that_it_does_not_prove_then_proves_for_a_lost_prover_and_reports_a_veto()
    {
        Address lost = Address.Parse(new string('1', 40));
        TimeSpan delay = TimeSpan.FromHours(3);
        await using SignerServer signer = await SignerServer.StartAsync(_key);
        await using RollupHost host = await StartAsync(
            new RollupSafeguards { Provers = [lost], ChallengePeriod = TimeSpan.FromHours(1), GovernanceDelay = delay },
            []);
        Address own = host.Deployment.Prover;
        ProvingMonitor monitor = host.Services.GetRequiredService<ProvingMonitor>();
        using HttpClient http = new() { BaseAddress = host.Address };
        string note = $"This node leaves proofs to others, since its key {own} is no prover.";
        while (!(await http.GetStringAsync("/api/v1/health", Cancel)).Contains(note, StringComparison.Ordinal))
        {
            await PauseAsync();
        }

        string doctor = (await CloudAsync("doctor", "--json", "--url", $"{host.Address}")).Output;
        Assert.Contains(note, doctor, StringComparison.Ordinal);
        Assert.DoesNotContain(
            host.Alarms.Active, alarm => alarm.Kind.Name is "prover-failing" or "prover-not-registered");

        await ReplaceProversAsync(host, delay, own, Remote);
        await _l1.Chain.GiveAsync(Remote, Funds, Cancel);
        while (monitor.Present!.Newest is null)
        {
            await PauseAsync();
        }

        (int code, string output) = await CloudAsync(
            "prove", "veto", "1", "--l1", $"{host.L1Address}", "--rollup", $"{host.Deployment.Genesis.Rollup}",
            "--signer", signer.Address, "--address", $"{Remote}");
        Assert.True(code == 0, output);
        while (!host.Alarms.Active.Any(alarm => alarm.Kind.Name == "proof-vetoed"))
        {
            await _l1.Chain.MineAsync(Cancel);
            await PauseAsync();
        }

        JsonElement proving = JsonElement.Parse(await http.GetStringAsync("/api/v1/proving", Cancel));
        JsonElement veto = Assert.Single(proving.GetProperty("vetoes").EnumerateArray());
        Assert.Equal(($"{Remote}", 1), (veto.GetProperty("prover").GetString(), veto.GetProperty("from").GetInt32()));
        Assert.True(proving.GetProperty("newestProof").GetProperty("isVetoed").GetBoolean());
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([new Uri(host.Address, "rpc")], TimeProvider.System);
        ulong chainId = host.Deployment.Genesis.Context.ChainId;
        string raw = $"{Fleet.HostApi.Transfer(TestAccount.Of(0), chainId).Raw}";
        JsonElement hash = await rpc.CallAsync("eth_sendRawTransaction", [raw], Cancel);
        JsonElement sent = JsonElement.Parse(await http.GetStringAsync($"/api/v1/transactions/{hash}", Cancel));
        Assert.True(sent.GetProperty("isUnderVeto").GetBoolean());
        string metrics = await http.GetStringAsync("/metrics", Cancel);
        Assert.Contains("preconf_proof_vetoes{} 1", metrics, StringComparison.Ordinal);
        Assert.Contains("preconf_prover_registered{} 1", metrics, StringComparison.Ordinal);
        Assert.Contains("# TYPE preconf_proof_challenge_seconds ", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_rollup_is_proven_with_a_key_in_a_signer()
    {
        await using SignerServer signer = await SignerServer.StartAsync(_key);
        await using RollupHost host = await StartAsync(
            new RollupSafeguards(),
            new() { ["Silo:Keys:Signer"] = signer.Address, ["Silo:Keys:Prover"] = $"{Remote}" });
        await _l1.Chain.GiveAsync(Remote, Funds, Cancel);
        ProofReader reader = new(host.L1Client, host.Deployment.Genesis.Rollup);
        Assert.Equal([Remote], (await reader.ReadTermsAsync(Cancel)).Provers);
        while (await reader.FindProofAsync(1, Cancel) is null)
        {
            await PauseAsync();
        }
    }

    [Fact]
    public async Task A_node_with_the_standby_key_proves_for_a_lost_prover_and_raises_an_alarm()
    {
        await using SignerServer signer = await SignerServer.StartAsync(_key);
        await using RollupHost host = await StartAsync(
            new RollupSafeguards
            {
                Provers = [Address.Parse(new string('1', 40))],
                StandbyProvers = [Remote],
                StandbyDelay = TimeSpan.FromMinutes(10),
            },
            new() { ["Silo:Keys:Signer"] = signer.Address, ["Silo:Keys:Prover"] = $"{Remote}" });
        await _l1.Chain.GiveAsync(Remote, Funds, Cancel);
        ProvingMonitor monitor = host.Services.GetRequiredService<ProvingMonitor>();
        while (monitor.Present is null || host.Services.GetRequiredService<L1Duties>().Followed.Number == 0)
        {
            await PauseAsync();
        }

        Assert.Contains("standby prover", monitor.Describe(), StringComparison.Ordinal);
        Assert.DoesNotContain(
            host.Alarms.Active, alarm => alarm.Kind.Name is "standby-took-over" or "prover-not-registered");

        await host.Replica.SettleAsync(Cancel);
        await _l1.AdvanceAsync(TimeSpan.FromMinutes(11), Cancel);
        while (!host.Alarms.Active.Any(alarm => alarm.Kind.Name == "standby-took-over"))
        {
            await _l1.Chain.MineAsync(Cancel);
            await PauseAsync();
        }

        Assert.Equal([Remote], monitor.Present.Terms.Provers);
        using HttpClient http = new() { BaseAddress = host.Address };
        JsonElement former =
            JsonElement.Parse(await http.GetStringAsync("/api/v1/proving", Cancel)).GetProperty("standby");
        Assert.Equal(
            ($"0x{new string('1', 40)}", true),
            (former.GetProperty("provers")[0].GetString(), former.GetProperty("isTakenOver").GetBoolean()));
    }

    private static async Task<(int Code, string Output)> CloudAsync(params string[] arguments)
    {
        string cli = Path.Combine(AppContext.BaseDirectory, "cloud.dll");
        (int code, string output, string errors) = await Command.RunAsync(
            Path.GetTempPath(), new Dictionary<string, string?>(), "dotnet", [cli, .. arguments]);
        return (code, output + errors);
    }

    private Task PauseAsync() => Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, Cancel);

    private Task<RollupHost> StartAsync(RollupSafeguards safeguards, Dictionary<string, string?> settings) =>
        RollupHost.StartAsync(
            new RollupHostOptions
            {
                DataFolder = _folder,
                Plan = Realistic.ShortPlan with
                {
                    CommitteeSize = 4, Safeguards = safeguards, Accounts = [new(TestAccount.Of(0).Address, Funds)],
                },
                Payer = LocalL1.Rich,
                OwnL1 = _l1,
                Listen = "http://127.0.0.1:0",
                Settings = new ConfigurationBuilder().AddInMemoryCollection(settings).Build(),
            },
            Cancel);

    /// <summary>Makes either of two keys enough for a proof, through the governor.</summary>
    private async Task ReplaceProversAsync(RollupHost host, TimeSpan delay, Address first, Address second)
    {
        L1Sender owner = new(
            host.L1Client, LocalL1.Rich, host.Deployment.L1ChainId, TimeSpan.FromMinutes(2),
            TimeSpan.FromMilliseconds(50), TimeProvider.System);
        byte[] provers =
            new AbiTuple().AddArray(new AbiTuple().Add(first).Add(second)).Add(1UL).Add(0UL).Add(0UL).Encode();
        SenderOutcome.Mined created =
            await SendAsync(null, (byte[])[.. ContractArtifact.AttestedVerifier.CreationCode.Span, .. provers]);
        Bytes change = ByName.Rollup("setVerifier", created.Receipt.ContractAddress!.Value);
        await GovernAsync("schedule", Operation().Add((ulong)delay.TotalSeconds));
        await host.Replica.SettleAsync(Cancel);
        await _l1.AdvanceAsync(delay + TimeSpan.FromMinutes(1), Cancel);
        await _l1.Chain.MineAsync(Cancel);
        await GovernAsync("execute", Operation());

        AbiTuple Operation() =>
            new AbiTuple().Add(host.Deployment.Genesis.Rollup).Add(0UL).AddBytes(change.Span).Add(0UL).Add(0UL);

        Task GovernAsync(string function, AbiTuple arguments) => SendAsync(
            host.Deployment.Governor, arguments.EncodeCall(ContractArtifact.Governor.Selector(function).Span));

        async Task<SenderOutcome.Mined> SendAsync(Address? to, Bytes data) =>
            Assert.IsType<SenderOutcome.Mined>(await owner.SendAsync(new L1Request(to, data), Cancel));
    }
}
