using System.Diagnostics;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Load;

/// <summary>The processes of a cluster over one rollup; number 0 is the gateway. After the silos there is room for one that joins later, and for another gateway.</summary>
/// <remarks>Without silos, number 0 is one process that runs the rollup alone.</remarks>
internal sealed class SiloProcesses(SiloRunOptions options, string folder, string operatorKey, Uri l1) : IDisposable
{
    private static readonly UInt256 Funds = UInt256.Parse("10000000000000000000000");

    private readonly RunningProgram?[] _processes = new RunningProgram?[options.Silos + 3];
    private string _program = options.Program;

    /// <summary>Number of a silo that joins later.</summary>
    internal int NewSilo => options.Silos + 1;

    /// <summary>Number of a gateway that joins later.</summary>
    internal int NewGateway => options.Silos + 2;

    /// <summary>A process that runs.</summary>
    internal Process this[int number] => _processes[number]!.Process;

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

            // No earlier release runs a newer contract.
            Version = options.NextProgram is null ? PreconfCloudOptions.Quick.Version : 3,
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

        string address = $"http://127.0.0.1:{options.Port + number}";
        Launch launch = new("dotnet", [_program, "--data", own, "--l1", $"{l1}", "--listen", address])
        {
            Log = Path.Combine(folder, $"{number}.log"),
        };
        if (options.Silos > 0)
        {
            launch.Variables["Silo__Role"] =
                IsGateway(number) ? "Gateway" : options.SilosServe ? "Both" : "Silo";
            launch.Variables["Silo__ClusterId"] = Path.GetFileName(folder);
            launch.Variables["Silo__ServiceId"] = Path.GetFileName(folder);
            launch.Variables["Silo__GrainStorage"] = options.IsAzure ? "Azure" : "PostgreSql";
            launch.Variables["Silo__StorageConnection"] = options.Database;

            // After each failover the drill's promoted standby commits alone, and --restore loses writes on purpose.
            launch.Variables["Silo__AcceptsLostWrites"] = $"{options.AcceptsLostWrites}";
            launch.Variables["Silo__AdvertisedAddress"] = "127.0.0.1";
            launch.Variables["Silo__SiloPort"] = $"{options.Port + 100 + number}";
            launch.Variables["Silo__ClientPort"] = $"{options.Port + 200 + number}";
        }

        launch.Variables["Gateway__Keys__OperatorKey"] = operatorKey;
        if (options.Logs)
        {
            launch.Variables["Logging__LogLevel__Cloud"] = "Information";
        }

        _processes[number] = launch.With(options.Settings(number)).Start();
    }

    /// <summary>True; an exception with what a process said last, where one has ended by itself.</summary>
    internal bool AllRun()
    {
        for (int number = 0; number < _processes.Length; number++)
        {
            if (_processes[number] is { HasEnded: true })
            {
                throw new InvalidOperationException($"Process {number} ended at its start: {string.Join(' ', File.ReadLines(Path.Combine(folder, $"{number}.log")).TakeLast(2).Select(line => line.Trim()))}");
            }
        }

        return true;
    }

    /// <summary>Lets a fault happen to a silo, and brings it back.</summary>
    internal async Task SufferAsync(SiloFault fault, int number, CancellationToken cancellationToken)
    {
        RunningProgram silo = _processes[number]!;
        switch (fault)
        {
            case SiloFault.Kill:
                Kill(number);
                await Task.Delay(options.Down, cancellationToken);
                break;
            case SiloFault.Freeze:
                silo.Send(UnixSignal.Stop);
                await Task.Delay(options.Frozen, cancellationToken);
                silo.Send(UnixSignal.Continue);

                // Where the others have gone on without it, it sees that and ends by itself. Where nobody has missed it, it goes on.
                await silo.Process.WaitForExitAsync(cancellationToken).WaitAsync(options.Frozen * 2, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                if (!silo.HasEnded)
                {
                    return;
                }

                break;
            default:
                silo.Send(UnixSignal.Terminate);
                await silo.Process.WaitForExitAsync(cancellationToken).WaitAsync(TimeSpan.FromMinutes(1), cancellationToken);
                break;
        }

        Kill(number);
        Start(number);
    }

    /// <summary>Stops the gateway and all silos, and starts them as the next version.</summary>
    internal async Task UpgradeAsync(CancellationToken cancellationToken)
    {
        int[] all = [.. Enumerable.Range(0, options.Silos + 1)];
        Array.ForEach(all, number => _processes[number]!.Send(UnixSignal.Terminate));
        await Task.WhenAll(all.Select(number => this[number].WaitForExitAsync(cancellationToken)))
            .WaitAsync(TimeSpan.FromMinutes(1), cancellationToken);
        Array.ForEach(all, Kill);
        _program = options.NextProgram ?? options.Program;
        Array.ForEach(all, Start);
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
        _processes[number]?.Dispose();
        _processes[number] = null;
    }
}
