using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Replica.Snapshots;
using Cloud.Replica.Statuses;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Proving;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Host.Tests.Repair;

/// <summary>The node has one of two provers, and the other one is away. So no proof is unanimous.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class OpenProofTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("open-proof-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_new_node_begins_below_the_open_proofs_so_that_its_prover_goes_on()
    {
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(_folder, RollupKeys.FileName), 1);
        RollupPlan usual = Realistic.ShortPlan;
        RollupPlan plan = FundedAccounts.AddTo(
            usual with
            {
                CommitteeSize = 1,
                Chunk = TimeSpan.FromSeconds(1),
                Safeguards = usual.Safeguards with
                {
                    Provers = [keys.Prover.Address, TestAccount.Of(9).Address],
                    Threshold = 1,
                    ChallengePeriod = TimeSpan.FromSeconds(60),
                },
            },
            3,
            throughInbox: false);
        (string store, string fresh) = (Path.Combine(_folder, "archive"), Path.Combine(_folder, "fresh"));
        await StoppedChain.RunAsync(_folder, InstallAsync, plan: plan, archive: store);

        Directory.Delete(Path.Combine(_folder, ReplicaFolder.Name), recursive: true);
        Directory.Move(Path.Combine(fresh, ReplicaFolder.Name), Path.Combine(_folder, ReplicaFolder.Name));
        Directory.Delete(Path.Combine(_folder, "watcher"), recursive: true);
        File.Delete(Path.Combine(_folder, "checked"));
        await StoppedChain.RunAsync(
            _folder,
            static host => StoppedChain.ProbeAsync(host, static status => status is TransactionStatus.Proven),
            plan: plan);

        async Task InstallAsync(RollupHost host)
        {
            SnapshotStore snapshots = new(new FolderStore(store), host.Deployment.Genesis.Rollup);
            ProofReader reader = new(host.L1Client, host.Deployment.Genesis.Rollup);
            using PeriodicTimer timer = new(TimeSpan.FromSeconds(1));
            ImmutableArray<SnapshotManifest> listed = [];
            for (int seconds = 0; listed.Length < 2 || !await PaysAsync(listed[^1]); seconds++)
            {
                Assert.True(seconds < 600, $"None of {listed.Length} snapshots is past its challenge period.");
                await timer.WaitForNextTickAsync(Cancel);
                listed = await snapshots.ListAsync(Cancel);
            }

            SnapshotManifest used = await new SnapshotInstaller(snapshots, host.Deployment, host.L1Client)
                .InstallNodeAsync(Directory.CreateDirectory(fresh).FullName, Cancel);
            Assert.False(await PaysAsync(listed[0]));
            Assert.True(await PaysAsync(used));

            async Task<bool> PaysAsync(SnapshotManifest snapshot) =>
                (await reader.FindProofAsync(snapshot.Checkpoint, Cancel))!.PayableAt
                <= (await host.L1Client.GetBlockAsync(BlockTag.Latest, Cancel))!.Timestamp;
        }
    }
}
