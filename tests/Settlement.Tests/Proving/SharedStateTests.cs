using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Tries;
using Cloud.Execution.State;
using Cloud.L1.Abi;
using Cloud.L1.Blobs;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Prover 2 has no state. It shares that of a follower which the test steps, as a replica.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class SharedStateTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_prover_executes_only_what_the_replica_has_not_verified(bool isVerified, ulong executed)
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        SteppedReplica replica = new(scene) { IsVerified = isVerified };
        await replica.FollowAsync(1);

        Prover prover = scene.Open(2, replica: replica);
        await StepAsync(prover);

        Follower follower = prover.Follower;
        Assert.Equal((scene.Chain.HeadHash, executed), (follower.Tip.BlockHash, follower.Progress.Chunks));
        Assert.Null(follower.Tip.State);
        Assert.Equal(scene.Chain.Head.StateRoot, follower.StateAfter(follower.Tip)?.StateRoot);
    }

    [Fact]
    public async Task A_false_root_is_refuted_on_the_state_of_the_replica_and_vetoed()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(WithRoot(scene.Build(0), Keccak256.Hash([1])));
        await scene.ProveBlindlyAsync();

        Prover prover = scene.Open(2, replica: new SteppedReplica(scene));

        Assert.Equal([ProverAction.Veto], Mined(await StepAsync(prover)));
        Assert.Equal(HaltCause.Refuted, prover.Follower.Halt?.Cause);
    }

    [Fact]
    public async Task A_verified_block_is_refuted_if_L1_has_other_transactions_under_its_header()
    {
        using ProvingScene scene = await StartAsync(anvil);
        CheckpointData honest = scene.Build(0);
        (ChunkHeader c, CheckpointHeader h) = (honest.Chunks[0].Header, honest.Header);
        ChunkHeader lie = new(c.Slot, c.Producer, c.Index, c.IsLast, c.InHash, c.Block, c.Transactions[..1]);
        CheckpointHeader header = new(
            h.Slot, h.Parent, h.FirstBlock, h.Chunks, CheckpointHeader.HashOfChunks([lie.Hash]),
            h.BlockHash, h.StateRoot, h.InHash, h.OutHash, h.Timestamp, h.FeeRecipient, h.GasUsed);
        await scene.PostAsync(new CheckpointData(header, [new ChunkData(lie, honest.Chunks[0].Transactions[..1])]));

        SteppedReplica replica = new(scene) { FromPeers = h.BlockHash };
        Prover prover = scene.Open(2, replica: replica);
        await StepAsync(prover);

        Assert.Equal((HaltCause.Refuted, 0UL), (prover.Follower.Halt?.Cause, prover.Follower.Progress.Chunks));
    }

    [Fact]
    public async Task A_prover_waits_for_the_replica_and_counts_as_obstructed_only_if_that_stands()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.PostAsync(scene.Build(1));
        SteppedReplica replica = new(scene);
        Follower follower = scene.Open(2, replica: replica).Follower;
        while (follower is not { View: not null, Progress: { Number: 1, Waiting: 1 } })
        {
            await follower.StepAsync(TestContext.Current.CancellationToken);
        }

        Assert.Null(follower.Halt);

        scene.PassTurn();
        await follower.StepAsync(TestContext.Current.CancellationToken);
        Assert.Equal((HaltCause.Obstructed, 2UL), (follower.Halt?.Cause, follower.Halt?.Checkpoint.Number));

        await replica.FollowAsync(2);
        await follower.StepAsync(TestContext.Current.CancellationToken);
        Assert.Equal((scene.Chain.HeadHash, null), (follower.Tip.BlockHash, follower.Halt));
    }

    [Fact]
    public async Task A_replica_that_rebuilds_far_below_the_prover_is_no_halt_while_it_advances()
    {
        using ProvingScene scene = await StartAsync(anvil);
        SteppedReplica replica = new(scene);
        Follower follower = scene.Open(2, replica: replica).Follower;
        for (ulong slot = 0; slot < 3; slot++)
        {
            await scene.PostAsync(scene.Build(slot));
        }

        await replica.FollowAsync(3);
        while (follower.Tip.Posted.Number < 3)
        {
            await follower.StepAsync(TestContext.Current.CancellationToken);
        }

        await scene.PostAsync(scene.Build(3));
        for (replica.Reached = 0; replica.Reached < 3; replica.Reached++)
        {
            do
            {
                await follower.StepAsync(TestContext.Current.CancellationToken);
            }
            while (follower.Progress.Waiting == 0);

            Assert.Null(follower.Halt);
            scene.PassTurn();
        }
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(250_001, 1UL)]
    public async Task A_state_too_far_below_the_stored_one_is_reported_until_the_portal_has_its_output(
        int changedAccounts, ulong? missed)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        StateChanges later = new();
        for (int i = 0; i < changedAccounts; i++)
        {
            later.For(Address.Parse($"{i + 1:x40}")).After = new Account(1, 0, KnownHashes.EmptyCode);
        }

        Assert.True(scene.Chain.World.TryFlatten(scene.Chain.Layer.TryExtend(later, 2)!, Keccak256.Hash([2])));
        Address portal = scene.Rollup.Contracts.Addresses[RollupPart.Portal];
        OutputProposer keeper = new(scene.SenderOf("prover 2"), in portal);
        Follower follower = scene.Open(2, replica: new StoredReplica(scene.Chain.World)).Follower;

        Assert.Equal(missed is null, await ProposeAsync(keeper, follower));
        Assert.Equal(missed, keeper.FindMissed(follower.View!));

        // Another installation still has the state in memory.
        OutputProposer other = new(scene.SenderOf("prover 3"), in portal);
        Assert.Equal(missed is not null, await ProposeAsync(other, scene.Open(3).Follower));
        await scene.WaitAsync(600);
        Assert.False(await ProposeAsync(keeper, follower));
        Assert.Null(keeper.FindMissed(follower.View!));

        async Task<bool> ProposeAsync(OutputProposer proposer, Follower its)
        {
            do
            {
                proposer.Learn(its, await its.StepAsync(token));
            }
            while (its is { View: null } or { Tip.Posted.Number: 0 });

            return await proposer.TickAsync(its.View, token) is not null;
        }
    }

    /// <summary>Has verified and stored every block, so its states come from the history.</summary>
    private sealed class StoredReplica(WorldState world) : IVerifiedChain
    {
        public FollowerOrigin? Origin => null;

        public ulong Height => world.Flattened.BlockNumber;

        public bool Has(ulong number, Hash256 hash) => true;

        public bool HasVerified(ulong number, Hash256 hash) => true;

        public StateLayer? FindState(ulong number, Hash256 hash) =>
            world.TryGetSnapshot(number, out IStateReader? state) ? (StateLayer?)state : null;
    }

    /// <summary>Has what a follower has executed. Its states stay in memory, so that each can be forked.</summary>
    private sealed class SteppedReplica(ProvingScene scene) : IVerifiedChain
    {
        private readonly Follower _own = scene.Open(3, writes: false).Follower;

        /// <summary>False for blocks that only their builder has executed.</summary>
        public bool IsVerified { get; init; } = true;

        /// <summary>A block that it has verified without L1.</summary>
        public Hash256? FromPeers { get; init; }

        public FollowerOrigin? Origin => null;

        /// <summary>The block up to which it has come again in a repair.</summary>
        public ulong Reached { get; set; } = ulong.MaxValue;

        public ulong Height => Math.Min(Reached, _own.Tip.LastBlock.Number);

        public async Task FollowAsync(ulong checkpoint)
        {
            while (_own.Tip.Posted.Number < checkpoint)
            {
                await _own.StepAsync(TestContext.Current.CancellationToken);
            }
        }

        public bool Has(ulong number, Hash256 hash) =>
            hash == FromPeers || (number <= Reached && _own.Chain.Any(one => one.BlockHash == hash));

        public bool HasVerified(ulong number, Hash256 hash) => IsVerified && Has(number, hash);

        public StateLayer? FindState(ulong number, Hash256 hash) =>
            _own.Chain.FirstOrDefault(one => one.BlockHash == hash)?.State;
    }
}
