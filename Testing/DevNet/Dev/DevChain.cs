using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.L1.Client;
using Cloud.Replica.Node;
using Cloud.Silo.Adapters;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Testing.Dev;

/// <summary>A whole rollup for tests, with cheats and snapshots, on which no test waits for the timetable.</summary>
/// <remarks>Its calls are thread-safe, and run one after the other.</remarks>
public partial class DevChain : IAsyncDisposable
{
    internal const string AnyPort = "http://127.0.0.1:0";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("preconf-dev-");
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ReadyFolder _ready;
    private readonly Func<RollupHostOptions, CancellationToken, Task<DevHost>> _start;
    private readonly List<int> _snapshots = [];
    private int _copies;
    private int _running;
    private DevFront? _front;
    private DevNode? _node;

    // A paused node on the newest snapshot, so that a revert only has to switch to it.
    private (int Copy, Task<DevNode> Node)? _spare;

    // The end of the nodes that reverts have left.
    private Task _ending = Task.CompletedTask;

    internal DevChain(ReadyFolder ready, Func<RollupHostOptions, CancellationToken, Task<DevHost>> start) =>
        (_ready, _start) = (ready, start);

    /// <summary>The gateway: dashboard and REST. It stays the same through snapshots and reverts.</summary>
    public Uri Address => _front!.Address;

    /// <summary>JSON-RPC, with the methods for tests.</summary>
    public Uri RpcUrl => new(Address, "rpc");

    /// <summary>The JSON-RPC of its L1.</summary>
    public Uri L1Url => new(Address, DevFront.L1Path);

    /// <summary>The rollup's contract on that L1.</summary>
    public Address Rollup { get; private set; }

    /// <summary>Chain id of the L2.</summary>
    public ulong ChainId => _ready.Plan.ChainId;

    /// <summary>Accounts with 10,000 ETH, whose keys wallets and tools know.</summary>
    public ImmutableArray<TestAccount> Accounts { get; } =
        [.. Enumerable.Range(0, TestAccount.WellKnownCount).Select(TestAccount.Of)];

    /// <summary>The key of the operator API, drawn for this chain.</summary>
    public string OperatorKey { get; } = RandomNumberGenerator.GetHexString(64);

    /// <summary>The node. A snapshot and a revert replace it.</summary>
    public RollupHost Host => Node.Host;

    /// <summary>It rests while it is unused, since each checkpoint costs CPU time.</summary>
    internal static RollupPlan Plan { get; } = new()
    {
        L1Slot = TimeSpan.FromSeconds(1),
        Slot = TimeSpan.FromSeconds(6),
        InclusionWindow = 4,
        EpochSlots = 2,
        CommitteeSize = 1,
        LongestRest = TimeSpan.FromDays(1),
        ProofWindow = 5 * DevNetL1.ProofWindow,
        WithdrawalDelay = TimeSpan.FromSeconds(10),
        Accounts = [new(Cheat.Address, 0, 1, new byte[] { 0 }), new(DevNode.Cheater.Address, new UInt256(0, 0, 1))],
    };

    private DevNode Node => _node ?? throw new InvalidOperationException("The chain does not run.");

    private string Data => FolderOf(_running);

    /// <summary>Keeps both chains and their clock as they are now. The node restarts for that.</summary>
    /// <returns>The snapshot. Disposing it reverts to it.</returns>
    public async Task<DevSnapshot> SnapshotAsync(CancellationToken cancellationToken = default)
    {
        int id = 0;
        await InTurnAsync(
            async () =>
            {
                await DropSpareAsync();
                _snapshots.Add(id = await CopyAsync(cancellationToken));
                _spare = (id, Task.Run(() => StartSpareAsync(id), CancellationToken.None));
            },
            cancellationToken);
        return new DevSnapshot(this, id);
    }

    /// <summary>Goes back to a snapshot. That uses it up, and all later ones.</summary>
    /// <exception cref="ArgumentException">There is no such snapshot.</exception>
    public Task RevertAsync(int snapshot, CancellationToken cancellationToken = default) => InTurnAsync(
        () =>
        {
            if (!_snapshots.Contains(snapshot))
            {
                throw new ArgumentException(FormattableString.Invariant(
                    $"There is no snapshot {snapshot}. A revert uses up its snapshot and all later ones."));
            }

            return RestoreAsync(snapshot);
        },
        cancellationToken);

    /// <summary>Stops the chain, and deletes its files.</summary>
    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await (Interlocked.Exchange(ref _front, null)?.DisposeAsync() ?? default);
        await InTurnAsync(
            async () =>
            {
                await Task.WhenAll(DropSpareAsync(), StopAsync(), _ending);
                if (Directory.Exists(_folder.FullName))
                {
                    _folder.Delete(recursive: true);
                }
            },
            default);
    }

    internal async Task OpenAsync(string listen, CancellationToken token)
    {
        _front = await DevFront.StartAsync(listen, new DevMethods(this), token);
        await InTurnAsync(
            async () =>
            {
                _ready.WriteTo(Data);
                Serve(await StartAsync(_running, token));
                await Node.DrawAsync(token);
            },
            token);
        Rollup = Host.Deployment.Genesis.Rollup;
    }

    private async Task InTurnAsync(Func<Task> work, CancellationToken token)
    {
        await _turn.WaitAsync(token);
        try
        {
            await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    private string FolderOf(int copy) => Path.Combine(_folder.FullName, copy.ToString(CultureInfo.InvariantCulture));

    /// <summary>Only a stopped node's files fit together, and fit the signing history and L1.</summary>
    private async Task<int> CopyAsync(CancellationToken token)
    {
        await Node.SealAsync(token);
        await StopAsync();
        try
        {
            string copy = FolderOf(++_copies);
            foreach (string file in Directory.EnumerateFiles(Data, "*", SearchOption.AllDirectories))
            {
                string target = Path.Combine(copy, Path.GetRelativePath(Data, file));
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                File.Copy(file, target);
            }
        }
        finally
        {
            // Nothing cancels it, since that would leave the chain stopped.
            Serve(await StartAsync(_running, CancellationToken.None));
        }

        return _copies;
    }

    /// <summary>With its log of promises, the node finds what it has lost, and reports that as broken.</summary>
    private async Task LoseDataAsync(int copy)
    {
        const string log = RollupHost.PromiseFile;
        await StopAsync();
        File.Move(Path.Combine(Data, log), Path.Combine(FolderOf(copy), log), overwrite: true);
        await RestoreAsync(copy);
    }

    /// <summary>Goes on in a copy's folder. The node that ran until now ends in the background.</summary>
    private async Task RestoreAsync(int copy)
    {
        await (_spare?.Copy > copy ? DropSpareAsync() : Task.CompletedTask);
        Task<DevNode> starting = _spare?.Copy == copy ? TakeSpare() : StartAsync(copy, CancellationToken.None);
        _snapshots.RemoveAll(other => other >= copy);
        (DevNode? left, string folder, Task earlier) = (_node, Data, _ending);
        Serve(await starting);
        (_running, _break, _isSilent) = (copy, null, false);
        _ending = Task.Run(async () =>
        {
            await (left?.DisposeAsync() ?? default);
            Directory.Delete(folder, recursive: true);
            await earlier;
        });

        async Task<DevNode> TakeSpare()
        {
            Task<DevNode> spare = _spare.Value.Node;
            _spare = null;
            await (await spare).ResumeAsync();
            return await spare;
        }
    }

    private async Task<DevNode> StartSpareAsync(int copy)
    {
        DevNode spare = await StartAsync(copy, CancellationToken.None);
        spare.Pause();
        return spare;
    }

    /// <summary>Its folder stays, and a revert to it starts a node anew.</summary>
    private async Task DropSpareAsync()
    {
        if (_spare is (_, { } spare))
        {
            _spare = null;
            await (await spare).DisposeAsync();
        }
    }

    private async Task StopAsync()
    {
        _front?.Hold();
        await (Interlocked.Exchange(ref _node, null)?.DisposeAsync() ?? default);
    }

    private void Serve(DevNode node)
    {
        _node = node;
        _front?.Serve(node.Host.Address, node.L1.Address);
    }

    private async Task<DevNode> StartAsync(int copy, CancellationToken token)
    {
        DevNetL1 l1 = new() { Timers = new(), TrustsBlobs = true };
        RollupHostOptions options = ReadyFolder.OptionsOf(_ready.Plan, FolderOf(copy), l1) with
        {
            SharedL1 = new L1Client(new CensoringL1(l1, HoldsCheckpoints)),
            LogLevel = LogLevel.Error,
            Overrides = new Dictionary<string, string?> { ["Gateway:Keys:OperatorKey"] = OperatorKey },
            Configure = Configure,
        };
        DevNode node = new(await _start(options, token), l1);
        l1.Chain.StopSaving();
        return node;
    }

    private void Configure(WebApplicationBuilder host)
    {
        // A jump of the clock raises alarms for a moment. A wait that fails names those that stay.
        host.Logging.AddFilter("Cloud.Gateway.Health.AlarmReporter", LogLevel.None);

        // Orleans logs an error for each message that is under way when a snapshot stops the node.
        host.Logging.AddFilter("Orleans", LogLevel.Critical);

        // Only transactions and mining make blocks, so that a test can count them.
        PipelineOptions usual = host.Services.Where(static service => !service.IsKeyedService)
            .Select(static service => service.ImplementationInstance).OfType<PipelineOptions>().Last();
        host.Services.AddSingleton(usual with { Proposer = new() });
        host.Services.AddSingleton<IValidators>(services =>
        {
            ReplicaNode replica = services.GetRequiredService<ReplicaNode>();
            GrainValidators real = ActivatorUtilities.CreateInstance<GrainValidators>(services);
            return new SilencedValidators(real, () => FindCeiling(replica));
        });
    }
}

/// <summary>A state of a <see cref="DevChain"/>, to which disposing reverts.</summary>
/// <param name="Chain">The chain.</param>
/// <param name="Id">What <see cref="DevChain.RevertAsync"/> takes.</param>
public sealed record DevSnapshot(DevChain Chain, int Id) : IAsyncDisposable
{
    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(Chain.RevertAsync(Id));
}
