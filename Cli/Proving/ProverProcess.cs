using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Inputs;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Migrations;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.Joining;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Storage;

namespace Cloud.Cli.Proving;

/// <summary>One prover in a process of its own.</summary>
internal static class ProverProcess
{
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SubmitLimit = TimeSpan.FromMinutes(5);

    /// <summary>Runs until the token is cancelled, or the checkpoint of the settings is proven.</summary>
    public static async Task<int> RunAsync(
        ProverSettings settings, IL1Signer key, Terminal terminal, CancellationToken cancellationToken)
    {
        try
        {
            Kzg.EnsureLoaded();
            NativeLibraries.LoadForPrecompiles();
            while (true)
            {
                if (await ProveAsync(settings, key, terminal, cancellationToken).ConfigureAwait(false) is { } code)
                {
                    return code;
                }

                terminal.Warn("the state on disk cannot go back; executing the chain again");
            }
        }
        catch (SettingException e)
        {
            return Fail(terminal, e.Message, e.Remedy);
        }
        catch (StorageException e)
        {
            return Fail(terminal, $"{e.File}: {e.Rule}", e.Remedy);
        }
        catch (NativeLibraryMissingException e)
        {
            return Fail(terminal, e.Message, Launcher.NativeRemedy);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return ExitCode.Right;
        }
    }

    /// <summary>The exit code; null if it must start again with the replacement of its state.</summary>
    private static async Task<int?> ProveAsync(
        ProverSettings settings, IL1Signer key, Terminal terminal, CancellationToken cancellationToken)
    {
        TimeProvider time = terminal.Time;
        GenesisConfig? given = settings.Genesis is { } file ? ReadGenesis(file) : null;
        if (TypedAddress.Read(settings.Rollup, out Address rollup) is { } rule)
        {
            throw new SettingException(
                $"--rollup is not an address: {settings.Rollup}", $"it is {rule}");
        }

        L1Options l1 = new() { Endpoints = [.. settings.Endpoints.Select(text => ParseUri(text, "--l1"))], ChainId = 1, Rollup = rollup };
        foreach (string problem in l1.Check())
        {
            throw new SettingException(problem, "correct --l1 or --rollup");
        }

        L1Client client = L1Client.Create(l1, time);
        ulong chainId = await AskAsync(client.GetChainIdAsync(cancellationToken), "--l1").ConfigureAwait(false);
        DeployedRollup deployed = await AskAsync(DeployedRollup.ReadAsync(client, rollup, cancellationToken), "--rollup").ConfigureAwait(false);
        bool hasVetoes = deployed.Contract.HasVetoes;
        if (!hasVetoes && !deployed.Provers.Contains(key.Address))
        {
            throw new SettingException($"the verifier {deployed.Verifier} does not know the prover {key.Address}", "use the key of a prover that the deployment names");
        }

        RollupDeployment? published = given is null
            ? await FetchAsync(client, rollup, settings.Data.FullName, cancellationToken).ConfigureAwait(false)
            : null;
        GenesisConfig genesis = given ?? published!.Genesis;
        if (genesis.Rollup != rollup || (ulong)genesis.Timing.Genesis.ToUnixTimeSeconds() != deployed.Clock.GenesisTime || genesis.Timing.Slot.TotalSeconds != deployed.Clock.SlotDuration
            || genesis.Committee.SlotsPerEpoch != deployed.Clock.EpochSlots)
        {
            throw new SettingException($"the genesis file is not that of the rollup {rollup}", "compare rollup, timing.genesis, timing.slot and committee.slotsPerEpoch in --genesis with the deployment");
        }

        if (!hasVetoes && settings.Shares is null && deployed.Threshold > 1)
        {
            throw new SettingException(
                $"provers of contract version {deployed.Version} cannot approve on L1",
                "name a folder that all provers share with --shares");
        }

        // With another genesis this prover would refute, and veto, every honest proof.
        if (deployed.Contradicts(genesis))
        {
            throw new SettingException(
                GenesisWorld.HashOf(genesis) == deployed.GenesisHash
                    ? "the genesis file has other rules than the one that L1 names"
                    : $"block 0 of the genesis file is not the block {deployed.GenesisHash} that L1 names",
                "give --genesis the rollup's own genesis.json, unchanged");
        }

        using DirectoryLock folder = DirectoryLock.Take(settings.Data.FullName);
        new FolderMigration(settings.Data.FullName, terminal.Errors.WriteLine).RunLocked();
        published?.Save(settings.Data.FullName);
        ProverState state = new(settings.Data.FullName, terminal);
        using WorldState world = state.Open(genesis);
        using BeaconBlobSource? beacon = Beacon(settings, time);
        using GatewayReports reports = new(terminal, settings.Gateways, key, genesis);
        IBlobSource? online = beacon is null ? null : new PeerBlobSource(beacon, reports.Peers);
        IBlobSource blobs = settings.Blobs is { } archive ? new BlobArchive(ArchiveStore.Open(archive), online)
            : online ?? throw new SettingException("neither --beacon nor --blobs is given", "name a beacon node, an archive with the blobs, or both");
        RollupDeployment deployment = new(chainId, published?.DeploymentBlock ?? settings.DeploymentBlock, default, deployed.Verifier, key.Address, deployed.Clock.ProofWindow, GenesisWorld.RootOf(genesis), genesis);
        using StoredWatcher watcher = StoredWatcher.Open(
            Path.Combine(settings.Data.FullName, StoredWatcher.FolderName),
            client,
            RebuiltRollup.WatcherOptionsOf(deployment, deployed.FirstParent));
        Follower follower = RebuiltRollup.Follow(deployment, watcher, blobs, world, new SenderCache(), time);
        L1Sender own = new(client, key, chainId, SubmitLimit, Rest, time);
        L1Sender? sender = settings.PayerVariable is { } variable
            ? new L1Sender(client, Loaded(LocalSigner.FromEnvironment(variable, Environment.GetEnvironmentVariable), "--payer-env"), chainId, SubmitLimit, Rest, time)
            : settings.Shares is null ? own : null;
        ProverAccount? account = hasVetoes
            ? new(new ProofReader(client, rollup), own, genesis.Timing.L1Slot, time) { Folder = settings.Data.FullName }
            : null;
        ProverOptions options = new()
        {
            ChainId = chainId,
            Rollup = rollup,
            Verifier = deployed.Verifier,
            Provers = deployed.Provers,
            Threshold = deployed.Threshold,
            Clock = deployed.Clock,
            Contract = deployed.Contract,
        };
        terminal.Output.WriteLine(
            $"prover {key.Address} for the rollup {rollup} on L1 chain {chainId}, data in {settings.Data.FullName}");
        FolderStore? shares = settings.Shares is { } shared ? new FolderStore(shared.FullName) : null;
        Prover prover = new(follower, key, shares, sender, options, account);
        ProverReport report = new(terminal, key.Address, deployed.Verifier);
        ForkWarnings forks = new(terminal, new GovernanceWatch(client, rollup, genesis.Chain), genesis.Timing.L1Slot);
        VetoHorizon? horizon = account is null ? null : new(follower, account.Reader);
        Standstill standstill = Standstill.OfChain(time, deployed.Clock);
        (int? code, bool rests) = (ExitCode.Right, false);
        await LoneRunner.Of(time, (line, _) => terminal.Warn(line)).RepeatUntilAsync(
            "prove",
            StepAsync,
            token => rests ? Task.Delay(Rest, time, token) : Task.CompletedTask,
            cancellationToken).ConfigureAwait(false);
        return code;

        async Task<bool> StepAsync(CancellationToken token)
        {
            rests = true;
            FollowerProgress at = follower.Progress;
            if (settings.Until > 0 && standstill.IsOver((at.Number, follower.View?.State.Proven.Number, at.L1Behind)))
            {
                terminal.Fail(
                    $"checkpoint {settings.Until} is not reached, and nothing has moved for {standstill.Minutes} "
                        + $"minutes: {report.Obstacle ?? "L1 shows no new checkpoint and no new proof"}",
                    "check the rollup with cloud doctor, and start again");
                code = ExitCode.Wrong;
                return true;
            }

            try
            {
                await forks.StepAsync(token).ConfigureAwait(false);
                ProverStep step = await prover.StepAsync(token).ConfigureAwait(false);
                if (horizon is not null && await horizon.AdvanceAsync(token).ConfigureAwait(false) is { } failure)
                {
                    terminal.Warn($"old states are kept for longer: {failure}");
                }

                if (follower.NeedsNewState && await state.TryStartOverAsync(follower, token).ConfigureAwait(false))
                {
                    code = null;
                    return true;
                }

                report.Write(prover, step);
                await reports.StepAsync(follower, token).ConfigureAwait(false);
                rests = step.Events.IsEmpty || follower.IsRevoked || step.Problem is not null || Waits(step);
                int? end = FindEnd(settings.Until, follower, step, terminal);
                code = end ?? code;
                return end is not null;
            }
            catch (StorageException e)
            {
                // No further step mends a damaged folder. With all blobs, the damaged history is not needed.
                int failed = Fail(terminal, $"{e.File}: {e.Rule}", e.Remedy);
                bool isInHistory = e.Fault == StorageFault.CorruptFile && !follower.IsTipExecuted;
                code = isInHistory && await state.TryStartOverAsync(follower, token).ConfigureAwait(false)
                    ? null
                    : failed;
                return true;
            }
        }
    }

    /// <summary>The exit code once the wanted checkpoint is proven; null before that.</summary>
    private static int? FindEnd(ulong until, Follower follower, ProverStep step, Terminal terminal)
    {
        if (until == 0 || !(follower.View?.State.Proven.Number >= until))
        {
            return null;
        }

        // A veto comes first, so it must not end before it has executed that checkpoint, or stopped below it.
        if (follower.Tip.Posted.Number >= until)
        {
            terminal.Output.WriteLine($"checkpoint {until} is proven");
            return ExitCode.Right;
        }

        if (step.Problem is null && step.Sent.All(static sent => sent.IsMined) && follower.Halt is { } halt
            && !Waits(step))
        {
            terminal.Fail(
                $"checkpoint {until} is proven on L1, but this prover stops at checkpoint "
                    + $"{halt.Checkpoint.Number}: {halt.Reason}",
                "run cloud prove with an empty --data folder on another machine, and compare");
            return ExitCode.Wrong;
        }

        return null;
    }

    private static bool Waits(ProverStep step) => step.Events.OfType<FollowerEvent.Waiting>().Any();

    /// <summary>The folder keeps the files, since L1 may drop the history that has them.</summary>
    private static async Task<RollupDeployment> FetchAsync(
        IL1Client client, Address rollup, string folder, CancellationToken token) =>
        RollupDeployment.Load(folder) ?? await new RollupAdopter(client).AdoptFromL1Async(rollup, token)
            .ConfigureAwait(false) switch
        {
            Adoption.Adopted adopted => adopted.Deployment,
            Adoption.Refused refused => throw new SettingException(
                refused.What, $"{refused.Remedy} --genesis and --deployment-block take the operator's."),
            var other => throw new InvalidOperationException($"Unknown adoption {other}."),
        };

    private static GenesisConfig ReadGenesis(FileInfo file)
    {
        if (!file.Exists)
        {
            throw new SettingException($"--genesis: there is no file {file.FullName}", "give the rollup's genesis file");
        }

        return GenesisFile.Parse(File.ReadAllText(file.FullName)) switch
        {
            GenesisReading.Read read => read.Genesis,
            GenesisReading.Refused refused => throw new SettingException($"--genesis {file.FullName}: {string.Join(' ', refused.Faults)}", "correct the file"),
            var other => throw new InvalidOperationException($"Unknown reading {other}."),
        };
    }

    private static BeaconBlobSource? Beacon(ProverSettings settings, TimeProvider time) => settings.Beacon is { } endpoint
        ? new BeaconBlobSource(new BeaconOptions { Endpoint = ParseUri(endpoint, "--beacon"), BlockId = settings.BeaconByNumber ? BeaconBlockId.Number : BeaconBlockId.Detected }, time)
        : null;

    private static Uri ParseUri(string text, string option) => Uri.TryCreate(text, UriKind.Absolute, out Uri? address)
        ? address
        : throw new SettingException($"{option} is not an address: {text}", "give one such as http://127.0.0.1:8545");

    private static IL1Signer Loaded(KeyResult result, string option) =>
        result is KeyResult.Loaded loaded ? loaded.Signer : throw new SettingException($"{option}: {((KeyResult.Refused)result).Message}", "correct the setting and start again");

    private static async Task<T> AskAsync<T>(Task<T> request, string option)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            throw new SettingException(
                $"{option}: {exception.Message}", "correct the setting, or start again when L1 answers");
        }
    }

    private static int Fail(Terminal terminal, string what, string remedy)
    {
        terminal.Fail(what, remedy);
        return ExitCode.Unusable;
    }
}
