using System.Net;
using System.Text.Json;
using Cloud.Cli.Clustering;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Provisioning;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Operating;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using SiloBuilderExtensions = Cloud.Silo.Providers.SiloBuilderExtensions;

namespace Cloud.Host.Tests.Clustering;

/// <summary>An operator's tasks on a cluster over PostgreSQL. One test, since a cluster starts slowly.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ClusterOperationTests : IDisposable
{
    private const string Validators = "operator/v1/validators";

    private static readonly RollupPlan Plan =
        Realistic.Plan with { CommitteeSize = 1, ProofWindow = 30, Accounts = SponsoredShop.Accounts };

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-operation-").FullName;
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(31, false)]
    [InlineData(32, true)]
    public void A_short_key_opens_no_route_of_a_silo(int length, bool opens)
    {
        string key = new('k', length);
        DefaultHttpContext context = new();
        context.Request.Headers.Authorization = $"Bearer {key}";
        Assert.Equal(opens, new HostKeyFilter(key).Admits(context));
    }

    [Fact]
    public async Task A_cluster_shows_its_publisher_hosts_validators_keeps_a_budget_and_answers_drain_and_doctor()
    {
        await using PostgreSqlServer? server = await PostgreSqlServer.StartAsync();
        Assert.SkipWhen(server is null, "PostgreSQL is not installed");
        Assert.Null(await ClusterTables.CreateAsync(server.Connection, _token));
        await using LocalL1 l1 = await Realistic.StartL1Async(
            Path.Combine(_folder, "l1"), DateTimeOffset.UtcNow.AddMinutes(-1), _token);
        RollupKeys keys = await DeployAsync(l1, Plan, _folder, _token);
        byte[] secret = RollupKeys.CreateKey();
        Address restored = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(secret)).Signer.Address;
        await using RollupHost first = await StartAsync("first", SiloRole.Silo);
        await using RollupHost gateway = await StartAsync("gateway", SiloRole.Gateway);
        using HostApi api = new(gateway.Address);

        await DoctorChecksThePublishersBalanceAsync(l1, gateway, keys.Publisher.Address);
        Address validator = await RegisterWithinALimitAsync(api, l1);
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync(HttpMethod.Get, $"{Validators}/{restored}")).Status);
        Assert.Equal("earlier", (await api.GetAsync($"{Validators}/payments"))[0].GetProperty("owner").GetString());
        await TwoActivationsShareALimitAndAnotherKeeperPaysNothingAsync(first, l1);

        // This silo was not there when the key came. It signs with it, and its backup has it.
        await using RollupHost second = await StartAsync("second", SiloRole.Both);
        await HostApi.UntilAsync(() => Task.FromResult(second.Node.Validators.Contains(validator)));
        RollupKeys stored = RollupKeys.LoadOrCreate(Path.Combine(_folder, "second", RollupKeys.FileName), 0);
        Assert.Contains(validator, stored.Signers.Select(signer => signer.Address));
        Assert.Contains(restored, stored.Signers.Select(signer => signer.Address));
        Assert.False(File.Exists(Path.Combine(_folder, "gateway", RollupKeys.FileName)));

        SponsoredShop shop = await SponsoredShop.OpenAsync(gateway, second);
        await shop.UseUpBudgetAsync(gateway, second);

        await DrainAsync(first);
        await first.DisposeAsync();
        RollupGrains grains = second.Services.GetRequiredService<RollupGrains>();
        await HostApi.UntilAsync(async () => (await grains.Validator(validator).Wake(0)).CanSign);
        string withdraw = $"operator/v1/validators/{validator}/withdraw";
        (HttpStatusCode Status, JsonElement Body) answer = default;
        await HostApi.UntilAsync(async () =>
            (answer = await api.SendAsync(HttpMethod.Post, withdraw)).Status != HttpStatusCode.ServiceUnavailable);
        Assert.Contains("cannot be withdrawn", answer.Body.ToString(), StringComparison.Ordinal);

        // The last silo would otherwise try to hand its grains to the gateway.
        await gateway.DisposeAsync();

        // No process of the cluster is left, so only the database has the sponsor's book.
        await second.DisposeAsync();
        await using RollupHost restarted = await StartAsync("second", SiloRole.Both);
        await shop.UseUpBudgetAsync(restarted);

        async Task<RollupHost> StartAsync(string name, SiloRole role)
        {
            string folder = Directory.CreateDirectory(Path.Combine(_folder, name)).FullName;
            foreach (string file in RollupDeployment.FileNames.Concat(role == SiloRole.Gateway ? [] : ["keys.json"])
                .Where(file => !File.Exists(Path.Combine(folder, file))))
            {
                File.Copy(Path.Combine(_folder, file), Path.Combine(folder, file));
            }

            if (name == "first")
            {
                // The folder comes from a process that hosted a validator alone.
                FolderValidatorStore alone = new(folder, null);
                alone.Keep(secret);
                await alone.BookAsync(all => all.Add(new(default, "earlier", restored, "register", default, 1UL, 0UL)));
            }

            Dictionary<string, string?> settings = new()
            {
                ["Silo:Role"] = role.ToString(),
                ["Silo:GrainStorage"] = "PostgreSql",
                ["Silo:StorageConnection"] = server.Connection,
                ["Silo:AdvertisedAddress"] = "127.0.0.1",
                ["Silo:SiloPort"] = $"{SiloPorts.FindFree()}",
                ["Silo:ClientPort"] = $"{SiloPorts.FindFree()}",

                // No silo is evicted for a pause of this busy process.
                ["Silo:ProbeInterval"] = "00:01:00",
                ["Silo:StorageTimeout"] = "00:01:00",
                ["Gateway:Keys:OperatorKey"] = HostApi.Key,
                ["Gateway:Rpc:MethodTimeout"] = "00:01:00",
            };
            RollupHostOptions options = new()
            {
                DataFolder = folder,
                Listen = "http://127.0.0.1:0",
                Plan = Plan,
                Payer = LocalL1.Rich,
                L1 = [l1.Address],
                Overrides = settings,
            };
            return await RollupHost.StartAsync(options, _token);
        }
    }

    private async Task DoctorChecksThePublishersBalanceAsync(LocalL1 l1, RollupHost gateway, Address publisher)
    {
        using HostApi api = new(gateway.Address);
        await l1.GiveAsync(publisher, 1000UL, _token);
        await HostApi.UntilAsync(async () => (await api.GetAsync("api/v1/publishers")).EnumerateArray()
            .Any(shown => shown.GetProperty("balance").ValueEquals("1000")));

        JsonElement balance = Assert.Single(await DoctorAsync(gateway), one => IsNamed(one, "balance"));
        Assert.StartsWith($"send ETH to {publisher}", $"{balance.GetProperty("remedy")}", StringComparison.Ordinal);
        await l1.GiveAsync(publisher, 10_000_000_000_000_000_000UL, _token);
    }

    private async Task<Address> RegisterWithinALimitAsync(HostApi api, LocalL1 l1)
    {
        object owner = new { id = "acme", scopes = (string[])["validators"], maxEther = 1.5 };
        string key = $"{(await api.SendAsync(HttpMethod.Post, "operator/v1/keys", owner)).Body.GetProperty("secret")}";
        ulong before = await NonceAsync();

        (HttpStatusCode Status, JsonElement Body)[] answers = await Task.WhenAll(
            api.SendAsync(HttpMethod.Post, Validators, "{}", key),
            api.SendAsync(HttpMethod.Post, Validators, "{}", key),
            api.SendAsync(HttpMethod.Post, Validators, """{"keystore":{},"password":"wrong"}""", key));

        Assert.True(
            answers.Select(answer => (int)answer.Status).Order().SequenceEqual([200, 400, 403]),
            string.Join('\n', answers));
        Assert.Equal(before + 1, await NonceAsync());
        string validator = $"{answers.Single(one => one.Status == HttpStatusCode.OK).Body.GetProperty("validator")}";
        Assert.Equal(validator, Assert.Single((await api.GetAsync(Validators, key)).EnumerateArray()).GetString());
        Assert.Equal("acme", (await api.GetAsync($"{Validators}/payments"))[1].GetProperty("owner").GetString());
        return Address.Parse(validator);

        async Task<ulong> NonceAsync() =>
            await l1.Client.GetNonceAsync(LocalL1.Rich.Address, BlockTag.Pending, _token);
    }

    private async Task TwoActivationsShareALimitAndAnotherKeeperPaysNothingAsync(RollupHost silo, LocalL1 l1)
    {
        TimeSpan poll = TimeSpan.FromMilliseconds(20);
        L1Sender payer =
            new(l1.Client, LocalL1.Rich, AnvilProcess.ChainId, TimeSpan.FromMinutes(1), poll, TimeProvider.System);
        ValidatorRegistry registry = new(l1.Client, payer, silo.Deployment.Genesis.Rollup);
        SharedValidatorStore shared = silo.Services.GetRequiredService<SharedValidatorStore>();
        HostedOutcome[] outcomes = await Task.WhenAll(RegisterAsync(shared, "twice"), RegisterAsync(shared, "twice"));
        Assert.Single(outcomes, outcome => outcome is HostedOutcome.TooDear);
        Assert.Single(outcomes, outcome => outcome is HostedOutcome.Asked { Outcome: ValidatorOutcome.Done });

        string folder = Directory.CreateDirectory(Path.Combine(_folder, "stranger")).FullName;
        IL1Signer keeper = RollupKeys.LoadOrCreate(Path.Combine(folder, RollupKeys.FileName), 0).Keeper;
        using SharedValidatorStore stranger = ActivatorUtilities.CreateInstance<SharedValidatorStore>(
            silo.Services,
            new FolderValidatorStore(folder, null),
            silo.Services.GetRequiredKeyedService<IGrainStorage>(SiloBuilderExtensions.StateStorage),
            silo.Deployment.Genesis.Rollup,
            silo.Node.Parts.Keys,
            new ValidatorKeyCipher(keeper, isOfDeployment: false));
        ValidatorOutcome refused = Assert.IsType<HostedOutcome.Asked>(await RegisterAsync(stranger, "other")).Outcome;
        SenderOutcome unsent = Assert.IsType<ValidatorOutcome.NotDone>(refused).Outcome;
        Assert.Contains("keys.json", Assert.IsType<SenderOutcome.NotSent>(unsent).Message, StringComparison.Ordinal);
        Assert.DoesNotContain(stranger.Book.All, payment => payment.Owner == "other");

        async Task<HostedOutcome> RegisterAsync(SharedValidatorStore store, string owner)
        {
            using HostedValidators hosted = new(silo.Node.Add, registry, Plan.ChainId, store, TimeProvider.System);
            UInt256 limit = 1_500_000_000_000_000_000UL;
            return await hosted.RegisterAsync(new HostedRegistration(owner, limit, null, null, null), _token);
        }
    }

    private async Task DrainAsync(RollupHost silo)
    {
        const string Drain = "operator/v1/drain";
        using HostApi api = new(silo.Address);
        Assert.Equal(HttpStatusCode.Unauthorized, (await api.SendAsync(HttpMethod.Post, Drain, null, "wrong")).Status);
        Assert.False((await api.GetAsync("operator/v1/state")).GetProperty("canShutdown").GetBoolean());
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync(HttpMethod.Post, Drain)).Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await api.SendAsync(HttpMethod.Get, "health/ready")).Status);
        JsonElement[] findings = await DoctorAsync(silo);
        Assert.Contains(findings, one => IsNamed(one, "silo") && one.GetProperty("said").ValueEquals("answers"));
        Assert.Contains(findings, one => IsNamed(one, "drain"));
        await HostApi.UntilAsync(async () =>
            (await api.GetAsync("operator/v1/state")).GetProperty("canShutdown").GetBoolean());
    }

    private static bool IsNamed(JsonElement finding, string name) => finding.GetProperty("name").ValueEquals(name);

    private async Task<JsonElement[]> DoctorAsync(RollupHost host)
    {
        string cloud = Path.Combine(AppContext.BaseDirectory, "cloud.dll");
        (_, string output, _) = await Command.RunAsync(
            _folder, new Dictionary<string, string?>(), "dotnet", cloud,
            "doctor", "--json", "--url", $"{host.Address}");
        return [.. JsonElement.Parse(output).GetProperty("findings").EnumerateArray()];
    }

    /// <summary>Deploys on an L1 that mines at once and is a minute behind, then lets it run in the present.</summary>
    internal static async Task<RollupKeys> DeployAsync(
        LocalL1 l1, RollupPlan plan, string folder, CancellationToken cancellationToken)
    {
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(folder, RollupKeys.FileName), plan.CommitteeSize);
        RollupProvisioner provisioner =
            new(l1.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(5), TimeProvider.System);
        DateTimeOffset genesis = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        ProvisioningOutcome outcome = await provisioner.DeployAsync(
            plan, keys, genesis, (_, token) => l1.SetTimeAsync(DateTimeOffset.UtcNow, token), null, cancellationToken);
        Assert.IsType<ProvisioningOutcome.Deployed>(outcome).Deployment.Save(folder);
        await l1.RunAsync(TimeSpan.FromSeconds(1), cancellationToken);
        return keys;
    }
}
