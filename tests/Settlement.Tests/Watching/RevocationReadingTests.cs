using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.Tests.Proving;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Watching;

/// <summary>What readers of L1 believe about proofs that are revoked, or can still be.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RevocationReadingTests(Anvil anvil) : IClassFixture<Anvil>
{
    private static readonly string EmptyList = $"0x{32:x64}{0:x64}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(3, true, Traits = ["Contract", "3"])]
    [InlineData(4, false)]
    public async Task Only_an_older_contract_may_give_no_list(int version, bool isRead)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1, version: version);
        LyingRpc liar = new(anvil.Rpc) { Lie = (_, answer) => $"{answer}" == EmptyList ? "0x" : null };
        L1Failure? failure = await Revocations.ReadAsync(new L1Client(liar), rollup.Address, Cancel).FailureAsync();
        Assert.Equal(isRead, failure is null);
    }

    [Fact]
    public async Task An_upgrade_between_the_list_and_the_version_is_no_lie()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        int calls = 0;
        LyingRpc node = new(anvil.Rpc) { Lie = (_, answer) => $"{answer}" == EmptyList && calls++ == 0 ? "0x" : null };
        await Revocations.ReadAsync(new L1Client(node), rollup.Address, Cancel);
    }

    [Fact]
    public async Task A_reorganisation_between_the_list_and_the_event_is_no_lie()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        L1Block head = await anvil.HeadAsync();
        string former = $"0x{32:x64}{1:x64}{0:x64}{head.Number:x64}{head.Timestamp:x64}";
        LyingRpc endpoint = new(anvil.Rpc) { Lie = (_, answer) => $"{answer}" == EmptyList ? former : null };
        L1Client client = new(endpoint);
        Revocations read = await Revocations.ReadAsync(client, rollup.Address, Cancel);

        endpoint.Lie = null;
        Assert.IsType<L1Failure.Unavailable>(await read.ConfirmAsync(0, client, rollup.Address, Cancel).FailureAsync());
    }

    [Fact]
    public async Task A_revocation_without_its_event_leaves_the_log_as_it_is()
    {
        ulong before = (await anvil.HeadAsync()).Number;
        TestPortal portal = await TestPortal.StartAsync(anvil);
        await portal.ProveStateAsync(10);
        (LyingRpc liar, int rewrites) = (new(anvil.Rpc), 0);
        WatcherOptions options = new()
        {
            Rollup = portal.Rollup.Address,
            GenesisHash = portal.Rollup.Parameters.GenesisHash,
            DeploymentBlock = before,
        };
        RollupWatcher watcher = new(new L1Client(liar), options) { TryRevokeStored = (_, _) => ++rewrites > 0 };
        await watcher.PollAsync(Cancel);
        await portal.ProveStateAsync(20);
        L1Block head = await anvil.HeadAsync();
        string invented = $"0x{32:x64}{1:x64}{0:x64}{head.Number:x64}{head.Timestamp:x64}";

        liar.Lie = (_, answer) => $"{answer}" == EmptyList ? invented : null;
        _ = await watcher.PollAsync(Cancel).FailureAsync();
        Assert.Equal((0, 1UL), (rewrites, watcher.State.Proven.Number));
        Assert.IsType<L1Failure.Lie>(watcher.Problem);

        liar.Lie = null;
        await watcher.PollAsync(Cancel);
        Assert.Equal(2UL, watcher.State.Proven.Number);
    }

    [Fact]
    public async Task A_snapshot_is_beyond_a_veto_once_all_proofs_up_to_it_pay_whatever_the_clock_of_its_writer()
    {
        Address grouped = await TestProvers.DeployGroupedAsync(anvil);
        using ProvingScene scene = await ProvingScene.StartAsync(anvil, change: p => p with { Verifier = grouped });
        TestRollup rollup = scene.Rollup;
        SnapshotManifest[] all = [];
        for (ulong number = 1; number <= 3; number++)
        {
            await rollup.ProposeInAsync(number);
            await rollup.SendAsync(
                rollup.SubmitProof(number, rollup.Tip, null, await rollup.ProofAsync(number, number == 2 ? 2 : 3)));
            all = [new($"{rollup.Address}", number, 0, 0, 0, DateTimeOffset.UnixEpoch, []), .. all];
        }

        ProvenCheckpoints proven = new(anvil.Client, RollupDeployment.Load(scene.SaveDeployment())!);
        await scene.WaitAsync(ProvingScene.ShortPeriod);
        Assert.Equal(all[1..], await proven.FindFallbacksAsync(all, Cancel));
        await scene.WaitAsync(ProvingScene.Period);
        Assert.Equal(all[..1], await proven.FindFallbacksAsync(all, Cancel));
    }
}
