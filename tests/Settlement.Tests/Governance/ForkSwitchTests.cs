using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Pool;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Governance;

/// <summary>The L2's rules follow the fork times on L1.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ForkSwitchTests(Anvil anvil)
{
    private const uint Slot = 600;

    private static readonly ChainConfig Prague = new() { ChainId = TestRollup.L2ChainId, OsakaTime = null };
    private static readonly Address NeedsOsaka = Anvil.AddressOf(TestRollup.Key("contract with CLZ"));

    private TestRollup _rollup = null!;
    private Governing _owner = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_follower_switches_to_a_known_fork_at_its_time_and_judges_nothing_under_an_unknown_one()
    {
        ulong deployedIn = (await anvil.HeadAsync()).Number;
        await DeployAsync();
        await _owner.ApplyAsync(new GovernedChange.SetFork(ForkAt("osaka", slot: 1)));
        await _owner.ApplyAsync(new GovernedChange.SetFork(ForkAt("later", slot: 2)));
        await _rollup.SetUpAtAsync(0);

        // The committee runs a release for which the later fork changes nothing.
        GenesisConfig genesis = Genesis();
        GenesisConfig newer = genesis with { Chain = Prague with { OsakaTime = ForkAt("osaka", slot: 1).Time } };
        RollupDeployment deployment =
            new(Anvil.ChainId, deployedIn, default, default, default, 1, GenesisWorld.RootOf(genesis), genesis);
        using TestChain chain = new(
            new BlockRules(newer, ConsensusTimetable.Create(genesis.Timing).OrThrow()),
            GenesisBlock.HeaderOf(genesis, deployment.GenesisStateRoot),
            GenesisBlock.ChangesOf(genesis));
        using TemporaryFolder folder = new();
        BlobArchive blobs = new(new FolderStore(Path.Combine(folder.Path, "blobs")), null);
        for (ulong slot = 0; slot < 3; slot++)
        {
            await PostCallAsync(chain, blobs, slot);
        }

        using WorldState world = RebuiltRollup.OpenWorld(Path.Combine(folder.Path, "state"), genesis);
        Follower follower =
            RebuiltRollup.Follow(deployment, anvil.Client, blobs, world, new SenderCache(), TimeProvider.System);
        List<bool> calls = [];
        follower.Executed += chunk => calls.Add(chunk.Receipts.Single().Succeeded);
        List<FollowerEvent> events = [];
        while (!events.OfType<FollowerEvent.Waiting>().Any() && follower.Tip.Posted.Number < 3)
        {
            events.AddRange(await follower.StepAsync(Cancel));
            Assert.Empty(events.OfType<FollowerEvent.Diverged>());
        }

        Assert.Equal([false, true], calls);
        Assert.Contains("fork later", events.OfType<FollowerEvent.Waiting>().First().Message, StringComparison.Ordinal);

        // The one cause for which a prover never vetoes.
        Assert.Equal(HaltCause.LocalFault, follower.Halt!.Cause);
    }

    [Fact]
    public async Task A_restart_without_L1_has_the_stored_forks_for_old_blocks_and_allows_no_new_one()
    {
        await DeployAsync();
        L2Fork osaka = ForkAt("osaka", slot: 1);
        await _owner.ApplyAsync(new GovernedChange.SetFork(osaka));
        using TemporaryFolder folder = new();
        string file = Path.Combine(folder.Path, "forks");
        GovernanceWatch first = new(anvil.Client, _rollup.Address, Prague, file);
        Assert.Null(await first.RefreshAsync(Cancel));
        ulong now = first.State!.Time;
        Assert.Null(first.Schedule.FindObstacle(now + first.State.Delay));
        Assert.NotNull(first.Schedule.FindObstacle(now + first.State.Delay + first.State.ExitTime));

        // An endpoint that shows nothing, and then an old block, as one does that is syncing.
        LyingRpc rpc = new(anvil.Rpc) { Lie = (method, _) => method == "eth_call" ? "0x" : null };
        GovernanceWatch restarted = new(new L1Client(rpc), _rollup.Address, Prague, file);
        Assert.NotNull(await restarted.FindObstacleAsync(now, Cancel));
        ChainConfig stored = restarted.Schedule.Chain;
        Assert.Equal((Fork.Prague, Fork.Osaka), (stored.ForkAt(osaka.Time - 1), stored.ForkAt(osaka.Time)));
        JsonElement old =
            await anvil.AskAsync("eth_getBlockByNumber", BlockTag.Of(first.State.Block - 2).Text, false);
        rpc.Lie = (method, _) => method == "eth_getBlockByNumber" ? JsonObject.Create(old) : null;
        await restarted.RefreshAsync(Cancel);
        Assert.Equal(stored, restarted.Schedule.Chain);

        rpc.Lie = null;
        Assert.Null(await restarted.FindObstacleAsync(now, Cancel));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("no list", false)]
    [InlineData("0 1800000000\n", true)]
    [InlineData("1700000000\n", true)]
    [InlineData("17000", false)]
    public void Without_L1_the_forks_are_known_only_from_an_intact_file_also_of_19255904(string? stored, bool isKnown)
    {
        using TemporaryFolder folder = new();
        string file = Path.Combine(folder.Path, "forks");
        if (stored is not null)
        {
            File.WriteAllText(file, stored);
        }

        Assert.Equal(isKnown, new GovernanceWatch(anvil.Client, NeedsOsaka, Prague, file).KnowsForks);
    }

    [Fact]
    public async Task A_file_of_forks_that_is_cut_or_changed_anywhere_counts_as_missing_also_an_older_one_once_read()
    {
        await DeployAsync();
        L2Fork fork = ForkAt("gas-75", slot: 1);
        await _owner.ApplyAsync(new GovernedChange.SetFork(fork));
        using TemporaryFolder folder = new();
        string file = Path.Combine(folder.Path, "forks");
        await File.WriteAllTextAsync(file, $"1\n{fork.Id} {fork.Time}\n", Cancel);
        Assert.Null(await Open().RefreshAsync(Cancel));
        Assert.True(Open().KnowsForks);
        byte[] intact = await File.ReadAllBytesAsync(file, Cancel);
        for (int place = 0; place < intact.Length; place++)
        {
            byte[] changed = [.. intact];
            changed[place] ^= 1;
            foreach (byte[] damaged in (byte[][])[intact[..place], changed])
            {
                await File.WriteAllBytesAsync(file, damaged, Cancel);
                Assert.False(Open().KnowsForks, $"damaged at byte {place}");
            }
        }

        GovernanceWatch Open() => new(anvil.Client, _rollup.Address, Prague, file);
    }

    [Fact]
    public async Task A_scheduled_verifier_whose_calls_fail_in_any_way_does_not_stop_the_reading_of_forks()
    {
        await DeployAsync();
        await _owner.ScheduleAsync(new GovernedChange.SetVerifier(NeedsOsaka));

        // Only that address has no code, and so returns nothing. Its answer becomes one that no client can read.
        LyingRpc rpc = new(anvil.Rpc) { Lie = (_, answer) => $"{answer}" == "0x" ? new JsonObject() : null };
        GovernanceWatch watch = new(new L1Client(rpc), _rollup.Address, Prague);
        Assert.Null(await watch.RefreshAsync(Cancel));
        Assert.Contains("cannot vouch", watch.State!.Scheduled.Single().Description, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task A_rollup_of_version_2_has_the_rules_of_its_genesis_for_ever()
    {
        TestRollup old = await TestRollup.DeployAsync(anvil, committee: 1, version: 2);
        GovernanceWatch watch = new(anvil.Client, old.Address, Prague);
        Assert.Null(await watch.FindObstacleAsync(ulong.MaxValue - 1, Cancel));
        Assert.Equal((true, Prague), (watch.IsImmutable, watch.Schedule.Chain));
    }

    private L2Fork ForkAt(string name, ulong slot) =>
        new(L2Fork.IdOf(name)!.Value, _rollup.Parameters.GenesisTime + (slot * Slot));

    private async Task DeployAsync()
    {
        _rollup = await TestRollup.DeployAsync(anvil, committee: 1, change: p => p with
        {
            SlotDuration = Slot,
            MaxPause = 1,
        });
        _owner = await Governing.OfAsync(_rollup);
    }

    private GenesisConfig Genesis() => new()
    {
        Chain = Prague,
        Rollup = _rollup.Address,
        Timing = ConsensusTiming.WithDefaults(
            TimingProfile.Sequential,
            DateTimeOffset.FromUnixTimeSeconds((long)_rollup.Parameters.GenesisTime),
            TimeSpan.FromSeconds(Slot),
            TimeSpan.FromSeconds(12),
            TimeSpan.FromSeconds(60)),
        Committee = new CommitteeRules((int)_rollup.Parameters.EpochSlots, 1, 2, 2),
        Accounts = [new GenesisAccount(NeedsOsaka, default, Code: Bytes.FromHex("60011e5f55"))],
    };

    /// <summary>Posts a checkpoint whose one transaction calls the contract.</summary>
    private async Task PostCallAsync(TestChain chain, BlobArchive blobs, ulong slot)
    {
        await _rollup.GoToSlotAsync(slot);
        await _rollup.SendAsync(RollupCalls.Deposit(NeedsOsaka, 100_000, []));
        Hash256 inHash = new((await _rollup.QueryAsync("inHashOf", slot + 1)).Span);
        InboxMessage message = new(slot + 1, Anvil.Rich, NeedsOsaka, default, 100_000, default);
        Address proposer = _rollup.CommitteeOf(slot).ProposerAt(slot);
        CheckpointData data =
            chain.Build(slot, _rollup.Tip.PayloadHash, proposer, 1, 0, inHash, [message.ToTransaction(inHash)]);
        Assert.True(data.ToFrame(_rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> frames, out _));
        BlobSidecar sidecar = BlobSidecarBuilder.Build(frames);
        Assert.True(await blobs.KeepAsync(sidecar.VersionedHashes, sidecar.Blobs, Cancel));
        await _rollup.ProposeAsync(data.Header, sidecar, slot + 1);
    }
}
