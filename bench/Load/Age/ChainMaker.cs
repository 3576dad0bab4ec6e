using System.Diagnostics;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Blocks;
using Cloud.Execution.Building;
using Cloud.L1.Client;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.Following;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using static System.FormattableString;

namespace Cloud.Load.Age;

/// <summary>Makes the data folder of a node that has run a rollup from a time in the past until minutes ago.</summary>
internal static class ChainMaker
{
    private const int LeastReorgDepth = 2;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(30);

    /// <summary>Ten blocks to a checkpoint, and a withdrawal delay that a run can wait for.</summary>
    internal static RollupPlan Plan { get; } = new()
    {
        Slot = TimeSpan.FromSeconds(10),
        Chunk = TimeSpan.FromSeconds(1),
        WithdrawalDelay = TimeSpan.FromSeconds(2),
        Accounts = ChainTraffic.Accounts,
    };

    internal static Task MakeAsync(MadeChain chain, ChainSize size, CancellationToken token) =>
        MakeAsync(chain, size, Plan.Capacity, null, token);

    internal static async Task MakeAsync(
        MadeChain chain, ChainSize size, RollupCapacity capacity, IPostBlockRules? filler, CancellationToken token)
    {
        RollupDeployment deployment = await DeployAsync(chain, size, capacity, token);
        string replica = Path.Combine(chain.Data, ReplicaFolder.Name);
        List<CheckpointHeader> checkpoints = [];
        (BlockHeader Head, Hash256[] Hashes, Hash256 Withdrawal) end;
        using (BlockMaker maker = new(replica, size, deployment.Genesis) { Filler = filler })
        {
            for (long reported = Stopwatch.GetTimestamp(); checkpoints.Count < size.Checkpoints;)
            {
                token.ThrowIfCancellationRequested();
                checkpoints.Add(maker.MakeCheckpoint(checkpoints.LastOrDefault()));
                if (Stopwatch.GetElapsedTime(reported) > ReportInterval)
                {
                    reported = Stopwatch.GetTimestamp();
                    Console.Error.WriteLine(Invariant($"  block {maker.Head.Number} of {size.Blocks}"));
                }
            }

            end = (maker.Head, maker.Finish(), maker.Withdrawal);
        }

        L1History history = new(deployment.Genesis, size, [.. checkpoints]);
        deployment = deployment with
        {
            DeploymentBlock = L1History.DeploymentBlock,
            DeploymentHash = history.HashOf(L1History.DeploymentBlock),
        };
        deployment.Save(chain.Data);

        // The watcher stops where its ranges end. Of a newer block it would keep the hash, and a node would then look
        // for that block below anvil's first one.
        using StoredWatcher watcher = StoredWatcher.Open(
            Path.Combine(chain.Data, StoredWatcher.FolderName),
            new L1Client(history),
            RebuiltRollup.WatcherOptionsOf(deployment) with { ReorgDepth = LeastReorgDepth });
        for (ulong read = 0; read < history.End - LeastReorgDepth;)
        {
            await watcher.PollAsync(token);
            ulong reached = watcher.Find(static log => log.Place)?.Position.Number ?? 0;
            if (watcher.Problem is not null || reached == read)
            {
                throw new InvalidOperationException(
                    $"The watcher stops at block {reached} of the made history. {watcher.Problem?.Message}");
            }

            read = reached;
        }

        PostedCheckpoint last = watcher.FindCheckpoint((ulong)size.Checkpoints)!.Posted;
        new FollowerBookmarks(watcher).Set(
            SharedState.BookmarkName, [new(last, checkpoints[^1], end.Head, end.Hashes[^1], null)], end.Hashes);
        await StartFolder.WriteJournalAsync(replica, last, checkpoints[^1]);
        chain.Save(size, checkpoints, end.Withdrawal);
    }

    /// <summary>Deploys the real contracts on an anvil whose clock is before the chain's genesis.</summary>
    private static async Task<RollupDeployment> DeployAsync(
        MadeChain chain, ChainSize size, RollupCapacity capacity, CancellationToken token)
    {
        TimeSpan age = (Plan.Slot * (size.Checkpoints + 2)) + AgedL1.Pause;
        long genesis = (TimeProvider.System.GetUtcNow() - age).ToUnixTimeSeconds();
        await using AnvilProcess anvil =
            await AnvilProcess.StartAsync(["--timestamp", Invariant($"{genesis - 3600}")], token);
        Directory.CreateDirectory(chain.Data);
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(chain.Data, RollupKeys.FileName), Plan.CommitteeSize);
        RollupProvisioner provisioner = new(
            anvil.Client, AnvilProcess.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(5), TimeProvider.System);
        ProvisioningOutcome outcome = await provisioner.DeployAsync(
            Plan with { Capacity = capacity },
            keys,
            DateTimeOffset.FromUnixTimeSeconds(genesis),
            (_, cancel) => anvil.AskAsync("evm_mine", [genesis], cancel),
            null,
            token);
        await using FileStream state = File.Create(chain.DeployedL1);
        await anvil.CopyStateAsync(state, token);
        return outcome is ProvisioningOutcome.Failed failed
            ? throw new InvalidOperationException($"The rollup was not deployed: {failed.What}")
            : ((ProvisioningOutcome.Deployed)outcome).Deployment;
    }
}
