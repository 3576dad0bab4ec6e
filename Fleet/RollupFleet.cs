using System.Collections.Concurrent;
using System.Globalization;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Webhooks;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>The rollups of a process: each with a silo, storage, keys, quotas and metrics of its own, behind one address. Safe for several threads.</summary>
internal sealed partial class RollupFleet : IAsyncDisposable
{
    /// <summary>Folder beside the rollups for those that were removed.</summary>
    public const string RemovedFolder = ".removed";

    /// <summary>From so many rollups on, tables of 50 MiB for the proofs of blobs are worth their memory.</summary>
    private const int ManyRollups = 8;

    /// <summary>Each rollup looks at L1 at least four times in an L1 slot, several times over: they are told the same for so long.</summary>
    private static readonly TimeSpan L1Freshness = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, HostedRollup> _rollups = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _changes = new(1);
    private readonly SemaphoreSlim _starts = new(Environment.ProcessorCount);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FleetOptions _options;
    private readonly DirectoryLock _folder;
    private readonly FailoverJsonRpc _l1;
    private readonly SharedL1Client _sharedL1;
    private FleetFront? _front;

    private RollupFleet(FleetOptions options, DirectoryLock folder)
    {
        _options = options;
        _folder = folder;
        _l1 = HostL1.Connect(options.Rollup.L1);
        _sharedL1 = new SharedL1Client(new L1Client(_l1), L1Freshness, TimeProvider.System);
    }

    /// <summary>Where all rollups are served.</summary>
    public Uri Address => _front!.Address;

    /// <summary>The names of the rollups.</summary>
    public IReadOnlyCollection<string> Names => [.. _rollups.Keys.Order(StringComparer.Ordinal)];

    /// <summary>The services of its own web server.</summary>
    internal IServiceProvider Services => _front!.Services;

    /// <summary>Completes when the rollups and creations of the folder are known.</summary>
    internal Task Loaded => _loaded.Task;

    internal IEnumerable<HostedRollup> All => _rollups.Values.OrderBy(rollup => rollup.Name, StringComparer.Ordinal);

    /// <summary>Most of what a quiet rollup costs are checkpoints in which nothing is.</summary>
    private string UsualRest => ReadSettings()["Silo:LongestRest"] ?? "01:00:00";

    private bool IsClustered => new SiloOptions
    {
        GrainStorage = ReadSettings().GetValue("Silo:GrainStorage", GrainStorageKind.Local),
        StorageConnection = ReadSettings()["Silo:StorageConnection"] ?? "",
    }.IsClustered;

    /// <summary>Starts every rollup that the folder holds. It does not wait until they run: one that cannot start keeps nobody waiting.</summary>
    /// <param name="options">How the process is set up.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>The fleet, to be disposed.</returns>
    /// <exception cref="StorageException">Another process has the folder.</exception>
    /// <exception cref="IOException">The address is taken.</exception>
    public static async Task<RollupFleet> StartAsync(FleetOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        RollupFleet fleet = new(options, DirectoryLock.Take(options.Folder));
        try
        {
            fleet._front = await FleetFront.StartAsync(fleet, options, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await fleet.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        if (fleet.ReadSettings()["Gateway:Webhooks:File"] is { Length: > 0 } shared)
        {
            options.Progress?.Invoke(
                $"{shared} is not used: each rollup keeps its web-hooks in its own folder. Create its web-hooks again.");
        }

        foreach (string folder in Directory.EnumerateDirectories(options.Folder))
        {
            string name = Path.GetFileName(folder);
            if (RollupName.IsValid(name) && File.Exists(Path.Combine(folder, RollupDeployment.FileNames[0])))
            {
                fleet.Host(name, folder);
            }
        }

        fleet.ResumeCreations();
        fleet._loaded.SetResult();
        return fleet;
    }

    /// <summary>Waits until the process is asked to stop.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task WaitForShutdownAsync(CancellationToken cancellationToken = default) => _front!.WaitForShutdownAsync(cancellationToken);

    /// <summary>Takes a rollup in, from a backup of it. Whoever ran it before has stopped.</summary>
    /// <param name="name">Its name here.</param>
    /// <param name="backup">What <c>cloud backup</c> has written, or a removal has given.</param>
    /// <param name="isCurrent">Whether the rollup has not run since, so that none of its API keys is deleted.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="mark">See <see cref="RequestMarks"/>.</param>
    /// <returns>What came of it. The rollup is being started then.</returns>
    public async Task<FleetChange> AddAsync(
        string name, ReadOnlyMemory<byte> backup, bool isCurrent, CancellationToken cancellationToken,
        string? mark = null)
    {
        if (!RollupName.IsValid(name))
        {
            return new FleetChange.Refused($"{RollupName.Quote(name)} cannot be a rollup's name.", RollupName.Rule);
        }

        await _changes.WaitAsync(cancellationToken).ConfigureAwait(false);
        string coming = Path.Combine(_options.Folder, $".adding-{name}");
        try
        {
            string folder = Path.Combine(_options.Folder, name);
            if ((FindBrought(name, mark) ?? RefuseTaken(name)) is { } taken)
            {
                return taken;
            }

            // Under a name that no start looks at: what is half there after a crash is nothing.
            if (Directory.Exists(coming))
            {
                Directory.Delete(coming, recursive: true);
            }

            Directory.CreateDirectory(coming);
            string file = Path.Combine(coming, "backup.tar.gz");
            DurableFile.Write(file, backup.Span, isPrivate: true);
            RollupDeployment deployment =
                RollupHandover.Unpack(file, coming, TimeProvider.System.GetUtcNow(), _options.Rollup.KeyPassword);
            File.Delete(file);
            if (!isCurrent)
            {
                RollupHandover.ForgetSecrets(coming);
            }

            RollupKeys.RequirePassword(deployment.L1ChainId, RollupKeys.FileName, _options.Rollup.KeyPassword);
            if (FindOther(deployment) is { } other)
            {
                return new FleetChange.Refused($"The rollup {deployment.Genesis.Rollup} runs here as {other}.", "Two instances would sign conflicting messages: remove that one first.");
            }

            if (deployment.IsAdopted && HostedTerms.Load(coming).Peers is null)
            {
                return new FleetChange.Refused(
                    "The backup is of a member or follower that no host has run, so it names no peers.",
                    "Use cloud restore, and start it with --join or --follow.");
            }

            if (deployment.IsAdopted && IsClustered)
            {
                return NoGuestsInCluster;
            }

            RequestMarks.Add(coming, mark);
            Directory.Move(coming, folder);
            Host(name, folder);
            return new FleetChange.Done(name);
        }
        catch (StorageException exception)
        {
            return new FleetChange.Refused($"{Path.GetFileName(exception.File)}: {exception.Rule}", exception.Remedy);
        }
        finally
        {
            if (Directory.Exists(coming))
            {
                Directory.Delete(coming, recursive: true);
            }

            _changes.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_front is { } front)
        {
            await front.DisposeAsync().ConfigureAwait(false);
        }

        // The last one first, since each begins to send when the one before it ends.
        foreach (RollupCreation creation in _creations.Reverse())
        {
            await creation.DisposeAsync().ConfigureAwait(false);
        }

        _creations = [];
        await Task.WhenAll(_rollups.Values.Select(rollup => rollup.DisposeAsync().AsTask())).ConfigureAwait(false);
        _rollups.Clear();
        _l1.Dispose();
        _folder.Dispose();
        _changes.Dispose();
        _starts.Dispose();
    }

    internal HostedRollup? Find(string name) => _rollups.GetValueOrDefault(name);

    internal IConfigurationRoot ReadSettings() => new ConfigurationBuilder()
        .AddConfiguration(_options.Rollup.Settings ?? new ConfigurationBuilder().Build())
        .AddEnvironmentVariables()
        .Build();

    /// <summary>Several customers can have nodes of one rollup. The prover's address tells their keys apart.</summary>
    private string? FindOther(RollupDeployment added) => All.FirstOrDefault(other =>
        RollupDeployment.Load(other.Folder) is { } known && known.Genesis.Rollup == added.Genesis.Rollup
        && (known.Prover == added.Prover || !(known.IsAdopted || added.IsAdopted)))?.Name;

    /// <summary>Lists a folder, in the place of a rollup of that name that was disposed.</summary>
    private void Host(string name, string folder)
    {
        HostedRollup rollup = new(name, OptionsOf(name, folder), _starts, FreshL1);
        rollup.Start();
        _rollups[name] = rollup;
        foreach (string warning in WarningsOf(rollup))
        {
            _options.Progress?.Invoke($"{name}: warning: {warning}");
        }

        if (_rollups.Count == ManyRollups)
        {
            // Each checkpoint of each rollup is a blob to prove, which is most of what a quiet one costs.
            _ = BackgroundWork.RunAsync(static () =>
            {
                Kzg.EnsureShortBlobTable();
                return true;
            });
        }
    }

    /// <summary>Each rollup has keys, usage and records of its own. Of the process's variables those count that are no rollup's.</summary>
    private RollupHostOptions OptionsOf(string name, string folder)
    {
        IConfigurationRoot configured = ReadSettings();
        int proxies = configured.GetValue("Gateway:Limits:TrustedProxies", 0);
        Dictionary<string, string?> own = new()
        {
            ["Gateway:Keys:File"] = Path.Combine(folder, RollupHandover.KeysFile),
            ["Gateway:Keys:UsageFile"] = Path.Combine(folder, RollupHandover.UsageFile),
            ["Gateway:Keys:AuditFile"] = Path.Combine(folder, RollupHandover.AuditFile),
            ["Gateway:Webhooks:File"] = Path.Combine(folder, RollupHandover.WebhooksFile),
            ["Gateway:Status:Name"] = configured["Gateway:Status:Name"] ?? name,
            ["Gateway:Otlp:ServiceNamespace"] = $"{configured["Gateway:Otlp:ServiceNamespace"]}.{name}".TrimStart('.'),

            // One customer's metrics are not for the others.
            ["Gateway:Keys:RequireForMetrics"] = configured["Gateway:Keys:RequireForMetrics"] ?? "true",
            ["Silo:LongestRest"] = UsualRest,

            // The fleet's own front stands before it.
            ["Gateway:Limits:TrustedProxies"] = (proxies + 1).ToString(CultureInfo.InvariantCulture),
        };
        if (IsClustered)
        {
            // A cluster for each: processes find each other's ports in its table of members.
            SiloOptions usual = new();
            own["Silo:ClusterId"] = $"{configured["Silo:ClusterId"] ?? usual.ClusterId}-{name}";
            own["Silo:ServiceId"] = $"{configured["Silo:ServiceId"] ?? usual.ServiceId}-{name}";
            own["Silo:SiloPort"] = SiloPorts.FindFree().ToString(CultureInfo.InvariantCulture);
            own["Silo:ClientPort"] = SiloPorts.FindFree().ToString(CultureInfo.InvariantCulture);
        }

        return _options.Rollup with
        {
            Name = name,
            SharedL1 = _sharedL1,
            HostValidators = ValidatorsIn,
            DataFolder = folder,
            Listen = "http://127.0.0.1:0",
            Overrides = own,
            Connect = AllowsPrivateAddresses ? null : PublicAddresses.ConnectAsync,
            Progress = _options.Progress is { } say ? step => say($"{name}: {step}") : null,
        };
    }
}
