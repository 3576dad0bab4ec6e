using System.Collections.Immutable;
using System.Net.Sockets;
using System.Reflection;
using System.Runtime.InteropServices;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Crypto;
using Cloud.Fleet;
using Cloud.L1.Keys;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Roles;
using Cloud.Storage;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Testing.Load;

namespace Cloud.Host;

/// <summary>The main job: a whole rollup in one process, for as long as is asked.</summary>
internal static class Node
{
    private const int Done = 0;
    private const int CouldNotStart = 1;
    private const int BrokePromise = 3;

    private static readonly ProgressWriter Progress = new(Console.Out, ProgressWriter.TerminalColumns);

    /// <summary>Runs until the token is cancelled, the process is asked to end, or the load is over.</summary>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    /// <returns>The exit code: 0 where all is well, 1 where it could not start or go on, 3 where a promise was broken.</returns>
    public static async Task<int> RunAsync(RunOptions options, CancellationToken cancellationToken)
    {
        if (Preflight.Check(options) is { } problem)
        {
            return Fail(problem.What, problem.Remedy);
        }

        if (Preflight.FindIgnored() is { } ignored)
        {
            Say($"ignored: {ignored}");
        }

        // While it starts; then the host listens too, and ends in order.
        using CancellationTokenSource stopped = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using PosixSignalRegistration interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using PosixSignalRegistration terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stopped.Cancel();
        }

        RollupHost? host = null;
        using StartingServer starting = new();
        try
        {
            if (options.Dev)
            {
                await DevRun.RunAsync(options, stopped.Token).ConfigureAwait(false);
                return Done;
            }

            await starting.ListenAsync(options.Listen, stopped.Token).ConfigureAwait(false);
            Secp256k1.EnsureLoaded();
            Kzg.EnsureLoaded();
            if (Preflight.ReadPassword(options, out string? password) is { } unreadable)
            {
                return Fail(unreadable.What, unreadable.Remedy);
            }

            if (options.Rollups is { } rollups)
            {
                // A fleet would report this for each rollup, and go on.
                NativeLibraries.LoadForPrecompiles();
                await starting.CloseAsync().ConfigureAwait(false);
                RollupHostOptions each = OptionsOf(options) with { KeyPassword = password };
                await FleetRun.RunAsync(rollups, options.Listen, each, Launcher.Cli, stopped.Token)
                    .ConfigureAwait(false);
                return Done;
            }

            RollupHostOptions start = OptionsOf(options) with { KeyPassword = password };
            FundingCheck funding = new();
            if (start.OwnL1 is not null)
            {
                start = start with { Configure = start.Configure + funding.AddTo };
            }

            start = start with { Configure = start.Configure + starting.YieldTo };
            host = await RollupHost.StartAsync(start, stopped.Token).ConfigureAwait(false);
            ImmutableArray<TestAccount> accounts = await FundedAccounts.FindAsync(host, LoadOptions.FundedAccounts, Say, stopped.Token).ConfigureAwait(false);
            funding.MarkFunded();
            if (RoleChoice.Describe(options.Participation) is { } role)
            {
                Say(role);
            }

            if (options.L1 is not null && !RoleChoice.NeedsPeer(options.Participation) && !accounts.IsEmpty)
            {
                Say($"everybody knows the keys of {accounts.Length} accounts with funds on this rollup: if its ETH has value, deploy with {Launcher.Cli} deploy");
            }

            if (options.DifferenceTo(host.Deployment) is { } difference)
            {
                return Fail(
                    $"the data folder {options.Data} holds a rollup with {difference.Has}, and {difference.Option} asks for another one",
                    $"leave {difference.Option} out to resume it, or name another folder with --data for a new rollup");
            }

            if (options.HasLoad && accounts.Length < LoadOptions.FundedAccounts)
            {
                return Fail(
                    $"the rollup in {options.Data} has no accounts for a load: it was deployed without them",
                    "leave --demo, --tps and --duration out, and send with cloud load from a funded account");
            }

            await using LocalSecondProver? prover = start.OwnL1 is DevNetL1 local
                ? await LocalSecondProver.StartAsync(host, local.Chain, options, Say, stopped.Token)
                : null;
            if (host.IsGateway)
            {
                Greet(host, accounts.FirstOrDefault(), options);
            }
            else
            {
                Console.WriteLine($"== silo of rollup {host.Deployment.Genesis.Rollup}, data in {options.Data}, health at {host.Address}health/ready");
            }

            return await ServeAsync(host, options, cancellationToken).ConfigureAwait(false);
        }
        catch (RollupStartException e)
        {
            return Fail(e.What, e.Remedy);
        }
        catch (StorageException e)
        {
            return Fail($"{e.File}: {e.Rule}", e.Remedy);
        }
        catch (NativeLibraryMissingException e)
        {
            return Fail(e.Message, Launcher.NativeRemedy);
        }
        catch (IOException e) when (e.GetBaseException() is SocketException)
        {
            return Fail(Preflight.PortTaken(options.Listen, e.Message), Preflight.PortRemedy);
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            return Done;
        }
        finally
        {
            if (host is not null)
            {
                await host.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private static RollupHostOptions OptionsOf(RunOptions options) => new()
    {
        DataFolder = options.Data,
        Plan = FundedAccounts.AddTo(options.Plan, LoadOptions.FundedAccounts, throughInbox: options.L1 is null),
        Payer = options.L1 is not null && Preflight.ReadPayer() is KeyResult.Loaded loaded ? loaded.Signer : LocalL1.Rich,
        HasDefaultPayer = Preflight.ReadPayer() is not KeyResult.Loaded,
        L1 = options.L1 is { } l1 ? [l1, .. options.L1Fallbacks] : [],
        OwnL1 = options.L1 is null ? new DevNetL1(Say) { Habits = options.L1Habits, KeepsPort = true } : null,
        L1Beacon = options.L1Beacon,
        L1BeaconFallbacks = options.L1BeaconFallbacks,
        Participation = options.Participation,
        Peers = options.Join ?? options.Follow ?? [],
        Rollup = options.Rollup,
        Listen = options.Listen,
        Settings = options.Settings,
        Overrides = options.BuilderSettings,
        Blobs = options.Blobs,
        FlashblockInterval = FlashblockOf(options),
        Progress = Say,
        Configure = static host => host.Services.AddSingleton<IFatalErrorHandler, FatalExit>(),
    };

    private static TimeSpan FlashblockOf(RunOptions options) => options.Flashblock ?? TimeSpan.FromMilliseconds(200);

    private static void Greet(RollupHost host, TestAccount? account, RunOptions options)
    {
        string version = Assembly.GetExecutingAssembly().GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";
        GenesisConfig genesis = host.Deployment.Genesis;
        string url = host.Address.ToString().TrimEnd('/');
        string? title = host.Services.GetRequiredService<IConfiguration>()["Gateway:Status:Name"];
        string where = options.Listen == RunOptions.DefaultListen ? "" : $" --url {url}";
        string funded =
            account is null ? "" : $"\n  account    {account.Address} has 10000 ETH, key {account.PrivateKey}";
        Console.WriteLine($"""
            Preconf Cloud {version.Split('+')[0]}, data in {options.Data}
              rollup     {genesis.Rollup} on L1 chain {host.Deployment.L1ChainId} at {host.L1Address.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)}
              chain      id {host.ChainId}, a block every {genesis.Timing.Chunk.TotalSeconds} s, slots of {genesis.Timing.Slot.TotalSeconds} s, committee of {genesis.Committee.CommitteeSize}
              JSON-RPC   {url}/rpc   WebSocket {host.WebSocketUrl}{funded}
              for viem   defineChain({ChainDefinition.Of(host.Deployment, url, host.WebSocketUrl, title, FlashblockOf(options))})
            gateway: {url}
            Open that address for the dashboard, or run: {Launcher.Cli} status --watch{where}
            Stop with Ctrl-C; the next start resumes from here.
            """);
    }

    private static async Task<int> ServeAsync(RollupHost host, RunOptions options, CancellationToken cancellationToken)
    {
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task asked = host.WaitForShutdownAsync(ended.Token);
        Task<LoadReport>? load = null;
        if (options.HasLoad)
        {
            load = Task.Run(() => LoadAsync(host, options, ended.Token), CancellationToken.None);
        }

        Task first = load is null ? await Task.WhenAny(asked, host.Replica.Completion).ConfigureAwait(false)
            : await Task.WhenAny(asked, host.Replica.Completion, load).ConfigureAwait(false);
        if (first == host.Replica.Completion && host.Replica.Completion.Exception?.GetBaseException() is { } failure)
        {
            await ended.CancelAsync().ConfigureAwait(false);
            if (load is not null)
            {
                // It reads the chain, whose files are closed after this.
                await ((Task)load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (failure is Silo.Governance.RollupUpgradedException)
            {
                Say(failure.Message);
                return RepairingRun.Again;
            }

            return failure is StorageException storage
                ? Fail($"{storage.File}: {storage.Rule}", storage.Remedy)
                : Fail($"the node has stopped: {failure.Message}", "start again; nothing that was published is lost");
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await asked.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (load is null)
        {
            return Done;
        }

        if (first != load)
        {
            // Stopped by hand. Nothing more reaches L1, so a report would count the newest transactions as lost.
            await ((Task)load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return options.Duration is null
                ? Done
                : Fail("the load was stopped before all of it was on L1", "let it run to its end for a report");
        }

        return Show(await load.ConfigureAwait(false), options);
    }

    private static async Task<LoadReport> LoadAsync(RollupHost host, RunOptions options, CancellationToken cancellationToken)
    {
        LoadOptions load = new()
        {
            Duration = options.Duration,
            Rate = options.Rate ?? 20,
            ProgramSeed = options.ProgramSeed,
        };
        using LoadRun run = new(host, options.Duration is null ? load with { SettleLimit = TimeSpan.Zero } : load)
        {
            ChainStopped = cancellationToken,
        };
        return await run.RunAsync(Say, cancellationToken).ConfigureAwait(false);
    }

    private static int Show(LoadReport report, RunOptions options)
    {
        Console.WriteLine(report.ToJson());
        if (options.Report is { } file)
        {
            try
            {
                File.WriteAllText(file, report.ToJson());
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                return Fail($"the report cannot be written: {exception.Message}", "choose another file with --report");
            }
        }

        if (report.IsGood)
        {
            return Done;
        }

        Fail(
            string.Join("; ", report.Failures()),
            "the machine may be too slow for these timing options: try fewer transactions per second or longer slots; the report says more");
        return BrokePromise;
    }

    private static void Say(string what) => Progress.Write($"== {what}");

    private static int Fail(string what, string remedy)
    {
        Console.Error.WriteLine($"error: {what}");
        Console.Error.WriteLine($"       {remedy}");
        return CouldNotStart;
    }
}
