using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.Load.Operators;
using Cloud.Silo;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>Deploys a seed's rollup, and sets up its machines, by the options that operators have.</summary>
internal sealed class Site(Run run, PublicL1 l1, CloudCommand cloud) : IAsyncDisposable
{
    internal const string HostedName = "drill";
    internal const int EpochSlots = 2;

    /// <summary>The proof window in epochs where a prover is to miss it: the least that a standby allows.</summary>
    internal const int ShortProofWindow = 15;

    /// <summary>The least close delay that this proof window allows.</summary>
    internal const int CloseSlots = (ShortProofWindow + 1) * EpochSlots;

    /// <summary>The governance delay, rounded up.</summary>
    internal const int GovernanceSlots = 34;

    private static readonly string BuilderSecret = new('7', 64);

    /// <summary>Has nothing on L1 but what the treasury pays it.</summary>
    internal static readonly Address FeeRecipient = Address.Parse(new string('e', 40));

    /// <summary>The third prover. It runs no process.</summary>
    internal static readonly TestAccount IdleProver = TestAccount.Of(31);

    /// <summary>A close delay below the governance delay needs a council. This one never acts.</summary>
    private static readonly Address IdleCouncil = Address.Parse(new string('c', 40));

    private static readonly TestAccount OutsideProver = TestAccount.Of(30);
    private static readonly TestAccount SecondKey = TestAccount.Of(33);
    private static readonly TestAccount SpareSecondKey = TestAccount.Of(34);
    private static readonly TestAccount StandbyKey = TestAccount.Of(35);
    private static readonly TestAccount SecondStandbyKey = TestAccount.Of(36);
    private static readonly TestAccount HostPayer = TestAccount.Of(1);

    private readonly List<Machine> _all = [];

    // The first is the founder's, whose silos and hosts share it.
    private readonly List<MountedArchive> _archives = [new()];

    /// <summary>The folder that <c>cloud deploy</c> wrote. No node runs on it.</summary>
    internal string Origin => run.PathOf("origin");

    /// <summary>The deployment's keys unencrypted, to be dealt out. A first start encrypts them.</summary>
    private string PlainKeys => run.PathOf("plain-keys.json");

    internal RollupDeployment Deployment { get; private set; } = null!;

    internal Address Rollup => Deployment.Genesis.Rollup;

    /// <summary>The honest machines with validators. The first one has the deployment's keys for L1.</summary>
    internal List<Machine> Signers { get; } = [];

    /// <summary>The honest machines that serve users. A move replaces the list.</summary>
    internal IReadOnlyList<Machine> Gateways { get; set; } = [];

    /// <summary>Every honest machine that has the chain.</summary>
    internal Machine[] Nodes => [.. Signers.Union(Gateways).Append(GuestHost).OfType<Machine>()];

    /// <summary>The second of the two provers that a proof needs; null where the node's own is enough.</summary>
    internal Machine? Prover { get; private set; }

    /// <summary><c>preconf-prover</c>.</summary>
    internal Machine SecondProver { get; private set; } = null!;

    /// <summary>The host to which the rollup will move; null for none.</summary>
    internal Machine? NextHost { get; private set; }

    /// <summary>Another operator's host, empty until a customer has it join or follow; null for none.</summary>
    internal Machine? GuestHost { get; private set; }

    internal LinkProxy? Links { get; private set; }

    internal PostgreSqlServer? Database { get; private set; }

    internal SignerServer? Signer { get; private set; }

    /// <summary>The keys of the deployment.</summary>
    internal RollupKeys Keys { get; private set; } = null!;

    /// <summary>The one validator that has shown ill will; null for none.</summary>
    internal Address? Faulty { get; set; }

    public async ValueTask DisposeAsync()
    {
        _all.ForEach(static machine => machine.Dispose());
        _archives.ForEach(static archive => archive.Dispose());
        foreach (IAsyncDisposable? part in (IAsyncDisposable?[])[Links, Signer, Database])
        {
            await (part?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    internal async Task DeployAsync()
    {
        int validators = run.Scenario.Validators;
        Keys = RollupKeys.LoadOrCreate(PlainKeys, validators);
        File.Copy(PlainKeys, KeyFileIn(Directory.CreateDirectory(Origin).FullName));
        Item profile = run.Scenario.Items.Single(static item => item is >= Item.Continuous and <= Item.Sequential);
        string[] provers = run.Has(Item.TwoOfThreeProvers)
            ?
            [
                "--prover", $"{Keys.Prover.Address}", "--prover", $"{OutsideProver.Address}",
                "--prover", $"{IdleProver.Address}", "--second-prover", $"{SpareSecondKey.Address}",
                "--second-threshold", "1",
            ]
            : [];
        string[] words =
        [
            "deploy", "--data", Origin, "--committee", $"{validators}", "--profile", $"{profile}",
            "--l1-block", $"{Run.L1Slot}", "--slot", $"{Run.Slot}", "--max-backlog", $"{Run.Slot * 6}",
            "--epoch-slots", $"{EpochSlots}", "--withdrawal-delay", "10s", "--challenge-period", "20s",
            "--max-pause", "10s", "--governance-delay", "400s",
            "--owner", $"{CloudCommand.Owner.Address}", "--blobs", _archives[0].Address,
            "--second-prover", $"{SecondKey.Address}", .. provers,
            "--standby-provers", $"{StandbyKey.Address}", "--standby-second-prover", $"{SecondStandbyKey.Address}",
            "--ingest", run.Has(Item.CertifiedBatches) ? "certified" : "leader",

            // Short chunks give many blocks for little CPU. A block keeps room for the largest transaction.
            .. run.Scenario.Blocks > 0 ? (string[])["--chunk", "1s", "--max-gas", "6"] : ["--chunk", "3s"],
            .. run.Has(Item.ExitBelowFloor) ? (string[])["--min-committee", $"{validators}"] : [],
            .. run.Has(Item.Fees) ? (string[])["--fee-recipient", $"{FeeRecipient}"] : [],
            .. run.Has(Item.Resting) ? (string[])["--longest-rest", "1h"] : [],
            .. run.Has(Item.ProverAwayPastWindow) ? (string[])["--proof-window", $"{ShortProofWindow}"] : [],
            .. run.Has(Item.StandingVeto)
                ? (string[])
                [
                    "--proof-window", $"{ShortProofWindow}", "--close-delay", $"{Run.Slot * CloseSlots}",
                    "--council", $"{IdleCouncil}",
                ]
                : [],
        ];
        await l1.AskAsync("anvil_setCode", $"{IdleCouncil}", "0x00");
        Deployment = await cloud.TryAsync(CloudCommand.Payer, words)
            ? RollupDeployment.Load(Origin)!
            : throw new SeedEndedException(Check.Start, "cloud deploy has failed");
        await (run.Has(Item.HostedValidator) ? GiveHostSeatAsync() : Task.CompletedTask);
    }

    internal async Task StartAsync()
    {
        if (run.Has(Item.Operators))
        {
            await AddOperatorsAsync();
        }
        else if (run.Has(Item.Cluster))
        {
            await AddClusterAsync();
        }
        else
        {
            Signers.Add(WithArchive(run.Has(Item.Host) ? AddHost("host") : AddNode("node"), isFounder: true));
            CopyOrigin(Signers[0], withKeys: true);
            Gateways = [.. Signers];
        }

        if (run.Has(Item.RemoteSigner))
        {
            await MoveKeysToSignerAsync();
        }

        string engine = Loopback.FreeAddress();
        Machine? builder = run.Has(Item.Builder) ? AddBuilder(engine) : null;
        Machine[] first = [.. _all.Where(machine => machine != builder && !machine.Arguments.Contains("--join"))];
        Array.ForEach(first, static machine => machine.Start());
        if (builder is not null && run.Has(Item.Host))
        {
            JsonObject terms = new() { ["url"] = engine, ["secret"] = BuilderSecret };
            await run.RequireAsync(
                Check.Start, 10, "the host takes the builder",
                async () => await AskHostAsync(Signers[0], HttpMethod.Put, "/builder", terms) is not null);
        }

        await run.RequireAsync(
            Check.Start, 10, "the rollup's files are served", async () =>
            {
                using HttpResponseMessage answer =
                    await Gateways[0].Node.Http.GetAsync(new Uri("peer/node", UriKind.Relative), run.Token);
                return answer.IsSuccessStatusCode;
            });
        await AddOthersAsync();
        _all.Except(first).ToList().ForEach(static machine => machine.Start());
    }

    /// <summary>Restarts what has ended by itself, until it is cancelled.</summary>
    internal async Task SuperviseAsync(CancellationToken token)
    {
        for (; ; await Task.Delay(TimeSpan.FromSeconds(5), token))
        {
            Array.ForEach([.. _all], static machine => machine.Supervise());
        }
    }

    /// <summary>Calls a route of the rollup in a host's API. Null for a refusal, which it logs.</summary>
    internal async Task<string?> AskHostAsync(Machine host, HttpMethod method, string route, JsonObject? body = null)
    {
        using HttpRequestMessage request =
            new(method, new Uri(host.Node.Url, $"operator/v1/rollups/{HostedName}{route}"));
        request.Headers.Authorization = new("Bearer", CloudCommand.OperatorKey);
        request.Content = body is null ? null : JsonContent.Create(body);
        using HttpResponseMessage answer = await host.Node.Http.SendAsync(request, run.Token);
        string text = await answer.Content.ReadAsStringAsync(run.Token);
        if (!answer.IsSuccessStatusCode)
        {
            run.Say($"{host} refuses {method} {request.RequestUri}: {text}");
        }

        return answer.IsSuccessStatusCode ? text : null;
    }

    /// <summary>Runs <c>cloud govern</c> as the owner, before the faults.</summary>
    internal Task<JsonNode> GovernAsync(params string[] words) =>
        cloud.AskAsync(CloudCommand.Owner, ["govern", .. words, "--data", Origin]);

    internal void KillAll() => _all.ForEach(static machine => machine.Kill());

    /// <summary>Adds a follower whose only peer does not exist, and which has no snapshot and no file.</summary>
    internal async Task<Machine> AddStrangerAsync()
    {
        Machine stranger = AddNode("stranger", "--follow", Loopback.FreeAddress());
        stranger.Settings.Clear();
        await cloud.InsistAsync(CloudCommand.Owner, () => ["fetch", "--rollup", $"{Rollup}", "--data", stranger.Data]);
        return stranger;
    }

    private static string KeyFileIn(string folder) => Path.Combine(folder, RollupKeys.FileName);

    private static void SetValidators(Machine machine, IEnumerable<byte[]> keys)
    {
        JsonNode file = JsonNode.Parse(File.ReadAllText(KeyFileIn(machine.Data)))!;
        file["validators"] = new JsonArray([.. keys.Select(static key => (JsonNode)Hex.Encode(key))]);
        File.WriteAllText(KeyFileIn(machine.Data), file.ToJsonString());
    }

    /// <summary>No node runs during the delay, which saves CPU.</summary>
    private async Task GiveHostSeatAsync()
    {
        await GovernAsync("schedule", "seats", $"{HostPayer.Address}", "1");
        JsonNode change = (await GovernAsync("show"))["changes"]![0]!;
        await Task.Delay((DateTimeOffset)change["readyAt"]! + (2 * Run.L1Slot) - DateTimeOffset.UtcNow, run.Token);
        await GovernAsync("execute", $"{change["id"]}");
    }

    private Machine WithArchive(Machine machine, bool isFounder)
    {
        if (!isFounder)
        {
            _archives.Add(new());
        }

        machine.Archive = _archives[isFounder ? 0 : ^1];
        machine.Arguments.AddRange(["--blobs", machine.Archive.Address]);
        return machine;
    }

    private void CopyOrigin(Machine machine, bool withKeys)
    {
        foreach (string name in RollupDeployment.FileNames)
        {
            File.Copy(Path.Combine(Origin, name), Path.Combine(machine.Data, name));
        }

        if (withKeys)
        {
            File.Copy(PlainKeys, KeyFileIn(machine.Data));
        }
    }

    private Machine AddNode(string name, params string[] arguments)
    {
        Machine machine = Configure(new Machine(run, name));
        machine.Arguments.AddRange(["--data", machine.Data, .. arguments]);
        machine.Arguments.AddRange(arguments.Contains("--follow") ? ["--rollup", $"{Rollup}"] : []);
        return machine;
    }

    private Machine AddHost(string name)
    {
        Machine host = Configure(new Machine(run, name, $"{HostedName}/"));
        host.Arguments.AddRange(["--rollups", host.Node.Folder]);
        host.Settings["PRECONF_L1_KEY"] = HostPayer.PrivateKey;
        host.Settings["Silo__Peers__AllowPrivateAddresses"] = "true";
        return host;
    }

    private Machine Configure(Machine machine)
    {
        _all.Add(machine);
        machine.Arguments.AddRange(
            ["--l1", l1.Urls, "--l1-beacon", $"{l1.Beacon}", "--listen", machine.Node.Url.OriginalString]);
        Dictionary<string, string> settings = machine.Settings;
        settings["Gateway__Keys__OperatorKey"] = CloudCommand.OperatorKey;
        settings["PRECONF_KEY_PASSWORD"] = CloudCommand.KeyPassword;

        // A resting rollup's genesis file overrides this.
        settings["Silo__LongestRest"] = "0s";
        if (!run.Has(Item.PostingBatches))
        {
            settings["Silo__MaxPostDelay"] = "0s";
        }

        if (run.Has(Item.Pruning))
        {
            settings["Silo__BlockHistory"] = settings["Silo__StateHistory"] = "64";
        }

        return machine;
    }

    /// <summary>The deployment's validators are dealt out, so that the members serve from the first slot on.</summary>
    private async Task AddOperatorsAsync()
    {
        int[] seats = run.Has(Item.SeveralSeats) ? [2, 1, 1] : [1, 1, 1, 1];
        List<Machine> members = [.. seats.Select((_, i) => WithArchive(AddNode($"member-{(char)('a' + i)}"), i == 0))];
        Machine? twin = run.Has(Item.TwinMember) ? WithArchive(AddNode("twin"), isFounder: false) : null;
        Links = new LinkProxy([.. _all.Select(static machine => machine.Node)]);
        await Links.StartAsync(run.Token);
        CopyOrigin(members[0], withKeys: true);
        SetValidators(members[0], Keys.Validators.Take(seats[0]));
        members[0].Settings["Silo__Peers__Urls"] = Links.UrlsOf(members[0].Node, members[^1].Node);
        for (int i = 1; i < members.Count; i++)
        {
            await JoinAsync(members[i], Keys.Validators[seats[0] + i - 1], members.Take(Math.Min(i, 2)));
        }

        // Two honest programs with one key sign whatever each of them sees, as a faulty member may.
        if (twin is not null)
        {
            Faulty = Keys.Signers[^1].Address;
            await JoinAsync(twin, Keys.Validators[^1], members.Take(1));
            members.RemoveAt(members.Count - 1);
        }

        Signers.AddRange(members);
        Gateways = members;
    }

    private async Task JoinAsync(Machine member, byte[] validator, IEnumerable<Machine> peers)
    {
        RollupKeys own = RollupKeys.LoadOrCreate(KeyFileIn(member.Data), 0);
        SetValidators(member, [validator]);
        await Task.WhenAll(l1.FundAsync(own.Publisher.Address), l1.FundAsync(own.Keeper.Address));
        member.Arguments.AddRange(["--rollup", $"{Rollup}"]);
        member.Arguments.AddRange(["--join", Links!.UrlsOf(member.Node, [.. peers.Select(static peer => peer.Node)])]);
    }

    private async Task AddClusterAsync()
    {
        Database = await PostgreSqlServer.StartAsync()
            ?? throw new SeedEndedException(Check.Start, "a cluster needs PostgreSQL, which is not installed");
        cloud.Database = Database.Connection;
        await cloud.TryAsync(CloudCommand.Owner, "cluster", "init");
        foreach (string name in (string[])["silo-a", "silo-b"])
        {
            Machine silo = WithArchive(AddNode(name), isFounder: true);
            CopyOrigin(silo, withKeys: true);
            silo.Settings["Silo__GrainStorage"] = "PostgreSql";
            silo.Settings["Silo__StorageConnection"] = Database.Connection;
            silo.Settings["Silo__AdvertisedAddress"] = "127.0.0.1";
            silo.Settings["Silo__SiloPort"] = $"{SiloPorts.FindFree()}";
            silo.Settings["Silo__ClientPort"] = $"{SiloPorts.FindFree()}";
            Signers.Add(silo);
        }

        Gateways = [.. Signers];
    }

    /// <summary>The first operator's validators are in the signer alone.</summary>
    private async Task MoveKeysToSignerAsync()
    {
        RollupKeys own = RollupKeys.LoadOrCreate(KeyFileIn(Signers[0].Data), 0);
        Signer = await SignerServer.StartAsync([.. own.Validators]);
        foreach (Machine machine in run.Has(Item.Cluster) ? Signers : Signers.Take(1))
        {
            SetValidators(machine, []);
            machine.Settings["Silo__Keys__Signer"] = Signer.Address;
            machine.Settings["Silo__Keys__Validators"] = string.Join(',', own.Signers.Select(key => key.Address));
        }
    }

    private Machine AddBuilder(string engine)
    {
        Machine builder = new(run, "builder") { Program = "cloud" };
        _all.Add(builder);
        string secret = run.PathOf("jwt.hex");
        File.WriteAllText(secret, BuilderSecret);
        builder.Arguments.AddRange(
        [
            "builder", $"{Gateways[0].Node.Api}", "--l1", l1.Urls, "--l1-beacon", $"{l1.Beacon}", "--secret", secret,
            "--listen", engine, "--gateway", builder.Node.Url.OriginalString, "--data", builder.Data,
            "--rollup", $"{Rollup}",
        ]);
        foreach (Machine machine in run.Has(Item.Host) ? [] : run.Has(Item.Cluster) ? Signers : Signers.Take(1))
        {
            machine.Arguments.AddRange(["--builder", engine, "--builder-secret", secret]);
        }

        return builder;
    }

    /// <summary>Funds a key, and returns its keystore.</summary>
    private async Task<string> GiveKeyAsync(Machine machine, TestAccount key)
    {
        await l1.FundAsync(key.Address);
        string keystore = run.PathOf($"{machine}.json");
        string password = machine.Settings[KeystoreFile.PasswordVariable] = $"{machine}";
        await File.WriteAllTextAsync(keystore, KeystoreFile.Encrypt(Hex.Decode(key.PrivateKey), password));
        return keystore;
    }

    private async Task<Machine> AddProverAsync(string name, TestAccount key)
    {
        await l1.FundAsync(key.Address);
        Machine prover = new(run, name) { Program = "cloud" };
        _all.Add(prover);
        prover.Settings["PROVER_KEY"] = key.PrivateKey;
        prover.Arguments.AddRange(
        [
            "prove", .. l1.Providers.SelectMany(static provider => (string[])["--l1", $"{provider.Address}"]),
            "--beacon", $"{l1.Beacon}", "--rollup", $"{Rollup}", "--key-env", "PROVER_KEY", "--data", prover.Data,
        ]);
        return prover;
    }

    private async Task<Machine> AddSecondProverAsync(string name, TestAccount key)
    {
        Machine prover = new(run, name) { Program = "node" };
        _all.Add(prover);
        prover.Arguments.AddRange(
        [
            Checkout.PathOf($"{(run.Scenario.Bugs.IsEmpty ? "clients" : "artifacts/planted")}/prover/dist/cli.js"),
            "--l1", l1.Urls, "--beacon", $"{l1.Beacon}", "--rollup", $"{Rollup}", "--data", prover.Data,
            "--keystore", await GiveKeyAsync(prover, key), "--listen", prover.Node.Url.Authority,

            // The silos of a cluster share the reports.
            .. (run.Has(Item.Cluster) ? Gateways.TakeLast(1) : Gateways).Append(NextHost).OfType<Machine>()
                .SelectMany(static gateway => (string[])["--gateway", $"{gateway.Node.Api}rpc"]),
        ]);
        return prover;
    }

    private async Task AddOthersAsync()
    {
        // A follower must name the host to which the rollup will move, too.
        if (run.Has(Item.Move))
        {
            NextHost = WithArchive(AddHost("next-host"), isFounder: true);
            Directory.Delete(NextHost.Data);
        }

        if (run.Has(Item.HostedValidator) || run.Has(Item.HostedFollower))
        {
            GuestHost = WithArchive(AddHost("guest-host"), isFounder: false);
            Directory.Delete(GuestHost.Data);
        }

        string peers = string.Join(',', Gateways.Append(NextHost).OfType<Machine>().Select(one => one.Node.Api));
        if (run.Has(Item.Follower))
        {
            Gateways = [.. Gateways, AddNode("follower", "--follow", peers)];
        }

        if (run.Has(Item.Watchtower))
        {
            Machine tower = AddNode("watchtower", "--follow", peers);
            tower.Settings["Silo__Keys__Watchtower"] = await GiveKeyAsync(tower, TestAccount.Of(32));
            Gateways = [.. Gateways, tower];
        }

        SecondProver = await AddSecondProverAsync("second-prover", SecondKey);
        Prover = run.Has(Item.TwoOfThreeProvers) ? await AddProverAsync("prover", OutsideProver) : null;
        if (run.Has(Item.FalseVeto))
        {
            await AddProverAsync("standby", StandbyKey);
            await AddSecondProverAsync("second-standby", SecondStandbyKey);
        }
    }
}
