using System.Diagnostics;
using System.Globalization;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Deployment;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Load;

/// <summary>The processes of a cluster over one rollup; number 0 is the gateway. After the silos there is room for one that joins later, and for another gateway.</summary>
/// <remarks>Without silos, number 0 is one process that runs the rollup alone.</remarks>
internal sealed class SiloProcesses(SiloRunOptions options, string folder, string operatorKey, Uri l1) : IDisposable
{
    private static readonly UInt256 Funds = UInt256.Parse("10000000000000000000000");

    private readonly Process?[] _processes = new Process?[options.Silos + 3];
    private readonly HashSet<int> _earlier = options.Upgrades ? [.. Enumerable.Range(1, options.Silos)] : [];

    /// <summary>Number of a silo that joins later.</summary>
    internal int NewSilo => options.Silos + 1;

    /// <summary>Number of a gateway that joins later.</summary>
    internal int NewGateway => options.Silos + 2;

    /// <summary>A process that runs.</summary>
    internal Process this[int number] => _processes[number]!;

    /// <summary>Puts the rollup on an L1 that mines at once until then, and a block each second from then on.</summary>
    internal async Task<RollupDeployment> DeployAsync(LocalL1 chain, IEnumerable<TestAccount> users, CancellationToken cancellationToken)
    {
        string rollup = Directory.CreateDirectory(Path.Combine(folder, "rollup")).FullName;
        RollupPlan plan = PreconfCloudOptions.Quick with
        {
            Slot = options.Slot,
            Chunk = options.Chunk,
            CommitteeSize = options.Validators,
            Ingest = options.Ingest,
            Accounts = [.. users.Select(user => new GenesisAccount(user.Address, Funds))],
        };
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(rollup, RollupKeys.FileName), plan.CommitteeSize);
        RollupProvisioner provisioner = new(chain.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(5), TimeProvider.System);
        DateTimeOffset genesis = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 6 + (plan.CommitteeSize / 8));
        ProvisioningOutcome outcome = await provisioner.DeployAsync(plan, keys, genesis, ReachAsync, null, cancellationToken);
        RollupDeployment deployment = (outcome as ProvisioningOutcome.Deployed)?.Deployment ?? throw new InvalidOperationException($"The rollup was not deployed: {outcome}");
        deployment.Save(rollup);
        return deployment;

        async Task ReachAsync(DateTimeOffset time, CancellationToken token)
        {
            await chain.RunAsync(plan.L1Slot, token);
            while (await chain.HeadTimeAsync(token) < time)
            {
                await Task.Delay(100, token);
            }
        }
    }

    /// <summary>Starts a process in its folder, where it goes on with what it has.</summary>
    internal void Start(int number)
    {
        string own = Path.Combine(folder, $"{number}");
        Directory.CreateDirectory(own);
        foreach (string file in (string[])["rollup.json", "genesis.json", .. IsGateway(number) ? [] : new[] { RollupKeys.FileName }])
        {
            File.Copy(Path.Combine(folder, "rollup", file), Path.Combine(own, file), overwrite: true);
        }

        string program = _earlier.Contains(number) ? options.Program : options.NextProgram ?? options.Program;
        ProcessStartInfo start = new("/bin/sh");
        foreach (string argument in (string[])["-c", "exec dotnet \"$@\" >>\"$LOG\" 2>&1", "sh", program, "--data", own, "--l1", l1.ToString(), "--listen", $"http://127.0.0.1:{options.Port + number}"])
        {
            start.ArgumentList.Add(argument);
        }

        start.Environment["LOG"] = Path.Combine(folder, $"{number}.log");
        if (options.Silos > 0)
        {
            start.Environment["Silo__Role"] =
                IsGateway(number) ? "Gateway" : options.SilosServe ? "Both" : "Silo";
            start.Environment["Silo__ClusterId"] = Path.GetFileName(folder);
            start.Environment["Silo__ServiceId"] = Path.GetFileName(folder);
            start.Environment["Silo__GrainStorage"] = options.IsAzure ? "Azure" : "PostgreSql";
            start.Environment["Silo__StorageConnection"] = options.Database;

            // After each failover the drill's promoted standby commits alone, and --restore loses writes on purpose.
            start.Environment["Silo__AcceptsLostWrites"] = $"{options.AcceptsLostWrites}";
            start.Environment["Silo__AdvertisedAddress"] = "127.0.0.1";
            start.Environment["Silo__SiloPort"] = $"{options.Port + 100 + number}";
            start.Environment["Silo__ClientPort"] = $"{options.Port + 200 + number}";
        }

        if (_earlier.Contains(number) && options.NextProgram is null)
        {
            start.Environment["Silo__ClusterFormat"] = $"{new Silo.SiloOptions().ClusterFormat - 1}";
        }

        start.Environment["Gateway__Keys__OperatorKey"] = operatorKey;
        start.Environment["Gateway__Status__MaxIncidents"] = "1000000";
        if (options.Logs)
        {
            start.Environment["Logging__LogLevel__Cloud"] = "Information";
        }

        foreach ((string name, string value) in options.Settings(number))
        {
            start.Environment[name] = value;
        }

        _processes[number] = Process.Start(start);
    }

    /// <summary>True; an exception with what a process said last, where one has ended by itself.</summary>
    internal bool AllRun()
    {
        for (int number = 0; number < _processes.Length; number++)
        {
            if (_processes[number] is { HasExited: true })
            {
                throw new InvalidOperationException($"Process {number} ended at its start: {string.Join(' ', File.ReadLines(Path.Combine(folder, $"{number}.log")).TakeLast(2).Select(line => line.Trim()))}");
            }
        }

        return true;
    }

    /// <summary>Lets a fault happen to a silo, and brings it back.</summary>
    internal async Task SufferAsync(SiloFault fault, int number, CancellationToken cancellationToken)
    {
        Process process = _processes[number]!;
        switch (fault)
        {
            case SiloFault.Kill:
                Kill(number);
                await Task.Delay(options.Down, cancellationToken);
                break;
            case SiloFault.Freeze:
                Signal("STOP", process);
                await Task.Delay(options.Frozen, cancellationToken);
                Signal("CONT", process);

                // Where the others have gone on without it, it sees that and ends by itself. Where nobody has missed it, it goes on.
                await process.WaitForExitAsync(cancellationToken).WaitAsync(options.Frozen * 2, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                if (!process.HasExited)
                {
                    return;
                }

                break;
            default:
                Signal("TERM", process);
                await process.WaitForExitAsync(cancellationToken).WaitAsync(TimeSpan.FromMinutes(1), cancellationToken);
                break;
        }

        if (fault == SiloFault.Upgrade)
        {
            _earlier.Remove(number);
        }

        Start(number);
    }

    public void Dispose()
    {
        for (int process = 0; process < _processes.Length; process++)
        {
            Kill(process);
        }
    }

    private bool IsGateway(int number) => options.Silos > 0 && (number == 0 || number == NewGateway);

    private void Kill(int number)
    {
        if (_processes[number] is { } process)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
            _processes[number] = null;
        }
    }

    private static void Signal(string signal, Process process)
    {
        using Process kill = Process.Start("kill", [$"-{signal}", process.Id.ToString(CultureInfo.InvariantCulture)]);
        kill.WaitForExit();
    }
}
