using System.Collections.Immutable;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.LatePublishing;

/// <summary>A committee of 48 on a real L1, one of whose proposers vanishes before it has published what is locked.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class LatePublishingTests : IAsyncLifetime, ILockedCheckpoints
{
    private readonly Dictionary<ulong, LockedCheckpoint> _locked = [];
    private readonly SettableTime _time = new();
    private Anvil _anvil = null!;
    private TestRollup _rollup = null!;
    private TestChain _chain = null!;
    private RollupWatcher _watcher = null!;
    private BeaconBlobSource _beacon = null!;
    private CheckpointReader _reader = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RollupClock Clock => RollupClock.Of(_rollup.Parameters);

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync();
        _rollup = await TestRollup.StartAsync(_anvil, committee: 48, change: p => p with { CallWindow = 2 });
        _chain = new TestChain(new TestBlockRules(_rollup.Parameters.GenesisTime, _rollup.Parameters.SlotDuration));
        _watcher = NewWatcher();
        _beacon = new BeaconBlobSource(new BeaconOptions { Endpoint = _anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);
        _reader = new CheckpointReader(_anvil.Client, _beacon, _rollup.Domains, _rollup.Parameters.EpochSlots);
        await _anvil.AskAsync("anvil_setBalance", TestKeys.Signer("stranger").Address.ToString(), "0x56bc75e2d63100000");
    }

    public async ValueTask DisposeAsync()
    {
        _beacon.Dispose();
        _chain.Dispose();
        await _anvil.DisposeAsync();
    }

    Task<LockCertificate?> ILockedCheckpoints.FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken) =>
        Task.FromResult(_locked.Values.FirstOrDefault(locked => locked.Header.Parent == tip)?.Lock);

    Task<LockedCheckpoint?> ILockedCheckpoints.CompleteAsync(LockCertificate locked, CancellationToken cancellationToken) =>
        Task.FromResult<LockedCheckpoint?>(_locked[locked.Checkpoint.Slot]);

    [Fact]
    public async Task What_a_proposer_had_locked_when_it_died_is_on_L1_in_the_next_slot_and_the_chain_goes_on_it()
    {
        CheckpointData lost = await LockAsync(1, default);
        LatePublisher next = Publisher("stranger", slot => slot == 2, patience: null);
        Assert.Null(await next.TickAsync(await ViewAsync(), this, Cancel));

        await _rollup.GoToSlotAsync(2);
        LateStep.Posted posted = Assert.IsType<LateStep.Posted>(await next.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Equal(1UL, posted.Slot);
        Assert.Null(await next.TickAsync(await ViewAsync(), this, Cancel));
        _rollup.Remember(lost.Header, Sidecars.Of([.. _locked[1].Blobs]));

        // Its own checkpoint stands on it, in the same slot.
        CheckpointData own = await LockAsync(2, lost.Header.Hash);
        await _rollup.ProposeAsync(own.Header, Sidecars.Of([.. _locked[2].Blobs]));
        Assert.Equal(2UL, (await ViewAsync()).Head.Timestamp is var time ? Clock.SlotAt(time) : null);

        // Times, fees and messages are those of the slot in which it was built: who rebuilds the chain from L1 alone gets the same.
        using TemporaryFolder folder = new();
        using WorldState world = TestChain.NewWorld(folder.Path);
        FollowerOptions options = new() { Genesis = TestChain.Genesis, Transactions = new TransactionRules { ChainId = TestRollup.L2ChainId, AllowDeposits = true } };
        Follower follower = new(NewWatcher(), _reader, world, _chain.Rules, new ChunkVerifier(new SenderCache(), TimeProvider.System, 1), options, TimeProvider.System);
        while (!follower.Progress.IsCaughtUp || follower.Tip.Posted.Number < 2)
        {
            foreach (FollowerEvent found in await follower.StepAsync(Cancel))
            {
                Assert.True(found is FollowerEvent.Followed or FollowerEvent.Finalized, found.ToString());
            }
        }

        Assert.Equal(_chain.HeadHash, follower.Tip.BlockHash);
    }

    [Fact]
    public async Task Anybody_posts_a_locked_checkpoint_that_the_next_proposer_has_not_posted_either()
    {
        await LockAsync(1, default);
        LatePublisher stranger = Publisher("stranger", static _ => false, patience: 1);
        await _rollup.GoToSlotAsync(2);
        Assert.Null(await stranger.TickAsync(await ViewAsync(), this, Cancel));
        await _rollup.GoToSlotAsync(3);
        Assert.IsType<LateStep.Posted>(await stranger.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Equal(1UL, (await ViewAsync()).State.Pending.Number);

        // Who was as quick loses nothing: the contract's rule is known before anything is sent.
        Assert.Contains("SlotNotAfterTip", Assert.IsType<LateStep.Delayed>(await stranger.PostAsync(_locked[1], await ViewAsync(), Cancel)).Reason, StringComparison.Ordinal);
        byte[] handedOn = LatePublication.Of(_locked[1], (await ViewAsync()).State, Clock)!.Encode();
        Assert.Equal(handedOn, LatePublication.Decode(handedOn)?.Encode());
        Assert.Null(LatePublication.Decode(handedOn.AsSpan()[..^1]));
    }

    [Fact]
    public async Task A_locked_checkpoint_with_damaged_blobs_or_too_few_votes_costs_nothing_and_the_good_one_is_still_taken()
    {
        CheckpointData data = await LockAsync(1, default);
        LockedCheckpoint good = _locked[1];
        LatePublisher stranger = Publisher("stranger", static _ => false, patience: 1);
        await _rollup.GoToSlotAsync(2);
        UInt256 money = await MoneyAsync();
        byte[] blob = good.Blobs[0].ToArray();
        blob[5_000] ^= 1;
        Assert.Contains("blobs", await ReasonAsync(good with { Blobs = [blob] }), StringComparison.Ordinal);
        Assert.True(data.ToFrame(_rollup.Attest(data.Header, signers: 32)).Encode().TryGet(out ImmutableArray<Bytes> unattested, out _));
        Assert.Contains("attestations", await ReasonAsync(good with { Blobs = unattested }), StringComparison.Ordinal);
        Assert.Contains("lock", await ReasonAsync(good with { Lock = _rollup.Lock(data.Header, 32) }), StringComparison.Ordinal);
        Assert.Equal(money, await MoneyAsync());
        Assert.IsType<LateStep.Posted>(await stranger.PostAsync(good, await ViewAsync(), Cancel));

        async Task<string> ReasonAsync(LockedCheckpoint bad) => Assert.IsType<LateStep.Delayed>(await stranger.PostAsync(bad, await ViewAsync(), Cancel)).Reason;

        async Task<UInt256> MoneyAsync() => (await _anvil.Client.GetBalanceAsync(TestKeys.Signer("stranger").Address, BlockTag.Latest, Cancel)).Require();
    }

    [Fact]
    public async Task A_group_that_withholds_a_locked_checkpoint_pays_without_any_command()
    {
        await LockAsync(1, default);
        L1Sender sender = Sender("stranger");
        WithholdingSender slasher = new(new ContractCaller(sender, _anvil.Client, _rollup.Address), Clock, new EvidenceSenderOptions { Rollup = _rollup.Address }, _time);
        await _rollup.GoToSlotAsync(3);
        Assert.Null(await slasher.TickAsync(await ViewAsync(), this, Cancel));
        await _rollup.GoToSlotAsync(4);
        Assert.IsType<WithholdingStep.Called>(await slasher.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Null(await slasher.TickAsync(await ViewAsync(), this, Cancel));
        await _rollup.GoToSlotAsync(7);
        List<WithholdingStep.Punished> punished = [];
        while (await slasher.TickAsync(await ViewAsync(), this, Cancel) is { } step)
        {
            punished.Add(Assert.IsType<WithholdingStep.Punished>(step));
        }

        Assert.Equal(((ulong[])[5, 6]).Select(slot => _rollup.CommitteeOf(slot).ProposerAt(slot)).Distinct(), punished.Select(step => step.Proposer));
        Assert.All(punished, step => Assert.Equal(_rollup.Parameters.Stake * 17UL / 100UL, step.Amount));
    }

    [Fact]
    public async Task An_installation_with_validators_makes_no_call_and_slashes_only_the_proposers_of_others()
    {
        await LockAsync(1, default);
        Address own = _rollup.CommitteeOf(5).ProposerAt(5);
        ContractCaller caller = new(Sender("stranger"), _anvil.Client, _rollup.Address);
        EvidenceSenderOptions options = new() { Rollup = _rollup.Address };
        WithholdingSender keeper = new(caller, Clock, options, _time) { OwnValidators = () => [own] };
        await _rollup.GoToSlotAsync(4);
        Assert.Null(await keeper.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Empty((await ViewAsync()).State.Calls);

        WithholdingSender outsider = new(caller, Clock, options, _time);
        Assert.IsType<WithholdingStep.Called>(await outsider.TickAsync(await ViewAsync(), this, Cancel));
        await _rollup.GoToSlotAsync(7);
        while (await keeper.TickAsync(await ViewAsync(), this, Cancel) is { } step)
        {
            Assert.IsType<WithholdingStep.Punished>(step);
        }

        Address other = _rollup.CommitteeOf(6).ProposerAt(6);
        Assert.Equal(other == own ? [] : [other], Assert.Single((await ViewAsync()).State.Calls).Paid);
    }

    private async Task<CheckpointData> LockAsync(ulong slot, Hash256 parent)
    {
        if (Clock.SlotAt((await _anvil.HeadAsync()).Timestamp) < slot)
        {
            await _rollup.GoToSlotAsync(slot);
        }

        Committee committee = _rollup.CommitteeOf(slot);
        CheckpointData data = _chain.Build(slot, parent, committee.ProposerAt(slot), 2, 2);
        Assert.True(data.ToFrame(_rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        _locked[slot] = new LockedCheckpoint(_rollup.Lock(data.Header), blobs);
        return data;
    }

    private LatePublisher Publisher(string key, Func<ulong, bool> proposes, ulong? patience) => new(
        new LockedCheckpointPoster(new ContractCaller(Sender(key), _anvil.Client, _rollup.Address), TestKeys.Signer(key), _rollup.Context),
        new LatePublisherOptions { Clock = Clock, Proposes = proposes, Patience = patience },
        _time);

    private L1Sender Sender(string key) => new(_anvil.Client, TestKeys.Signer(key), Anvil.ChainId, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(2), TimeProvider.System);

    private RollupWatcher NewWatcher() => new(_anvil.Client, new WatcherOptions { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash });

    private async Task<WatcherView> ViewAsync()
    {
        do
        {
            (await _watcher.PollAsync(Cancel)).Require();
        }
        while (_watcher.View is null || _watcher.Behind > 0);
        return _watcher.View;
    }

    private sealed class SettableTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(57);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
