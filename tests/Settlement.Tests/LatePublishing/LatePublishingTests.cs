using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.L1.Abi;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Settlement.Tests.LatePublishing;

/// <summary>A committee of 48 on a real L1, one of whose proposers vanishes before it has published what is locked.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class LatePublishingTests : IAsyncLifetime, ILockedCheckpoints
{
    private readonly Dictionary<ulong, LockedCheckpoint> _locked = [];
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddYears(57));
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
        _beacon = new BeaconBlobSource(new BeaconOptions { Endpoint = _anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);
    }

    private async Task StartAsync(int version = TestRollup.Newest, uint committee = 48)
    {
        _rollup = await TestRollup.StartAsync(_anvil, committee, 0, p => p with { CallWindow = 2 }, version);
        _chain = new TestChain(new TestBlockRules(_rollup.Parameters.GenesisTime, _rollup.Parameters.SlotDuration));
        _watcher = NewWatcher();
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
        await StartAsync();
        CheckpointData lost = await LockAsync(1, default);
        CheckpointRepairer next = Publisher("stranger", slot => slot == 2, patience: null);
        Assert.Null(await next.PostMissingAsync(await ViewAsync(), Cancel));

        await _rollup.GoToSlotAsync(2);
        LateStep.Posted posted = Assert.IsType<LateStep.Posted>(await next.PostMissingAsync(await ViewAsync(), Cancel));
        Assert.Equal(1UL, posted.Slot);
        Assert.Null(await next.PostMissingAsync(await ViewAsync(), Cancel));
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

    [Theory]
    [InlineData(2, Traits = ["Contract", "2"])]
    [InlineData(TestRollup.Newest)]
    public async Task Anybody_posts_a_locked_checkpoint_that_the_next_proposer_has_not_posted_either(int version)
    {
        await StartAsync(version, committee: 4);
        await LockAsync(1, default);
        CheckpointRepairer stranger = Publisher("stranger", static _ => false, patience: 1);
        await _rollup.GoToSlotAsync(2);
        Assert.Null(await stranger.PostMissingAsync(await ViewAsync(), Cancel));
        await _rollup.GoToSlotAsync(3);
        Assert.IsType<LateStep.Posted>(await stranger.PostMissingAsync(await ViewAsync(), Cancel));
        Assert.Equal(1UL, (await ViewAsync()).State.Pending.Number);

        // Who was as quick loses nothing: the contract's rule is known before anything is sent.
        Assert.Contains("SlotNotAfterTip", Assert.IsType<ContractCallOutcome.Refused>(await PostAsync(_locked[1])).Reason, StringComparison.Ordinal);
        byte[] handedOn = LatePublication.Of(_locked[1], (await ViewAsync()).State, Clock)!.Encode();
        Assert.Equal(handedOn, LatePublication.Decode(handedOn)?.Encode());
        Assert.Null(LatePublication.Decode(handedOn.AsSpan()[..^1]));
    }

    [Fact]
    public async Task A_locked_checkpoint_with_damaged_blobs_or_too_few_votes_costs_nothing_and_the_good_one_is_still_taken()
    {
        await StartAsync();
        CheckpointData data = await LockAsync(1, default);
        LockedCheckpoint good = _locked[1];
        await _rollup.GoToSlotAsync(2);
        UInt256 money = await MoneyAsync();
        byte[] blob = good.Blobs[0].ToArray();
        blob[5_000] ^= 1;
        Assert.Contains("blobs", await ReasonAsync(good with { Blobs = [blob] }), StringComparison.Ordinal);
        Assert.True(data.ToFrame(_rollup.Attest(data.Header, signers: 32)).Encode().TryGet(out ImmutableArray<Bytes> unattested, out _));
        Assert.Contains("attestations", await ReasonAsync(good with { Blobs = unattested }), StringComparison.Ordinal);
        Assert.Contains("lock", await ReasonAsync(good with { Lock = _rollup.Lock(data.Header, 32) }), StringComparison.Ordinal);
        BlobFrame otherQuorum = data.ToFrame(_rollup.Attest(data.Header, signers: 34));
        Assert.True(otherQuorum.Encode().TryGet(out ImmutableArray<Bytes> unnamed, out _));
        Assert.Contains("its lock names", await ReasonAsync(good with { Blobs = unnamed }), StringComparison.Ordinal);
        Assert.Equal(money, await MoneyAsync());
        Assert.IsType<ContractCallOutcome.Mined>(await PostAsync(good));

        async Task<string> ReasonAsync(LockedCheckpoint bad) => Assert.IsType<ContractCallOutcome.Refused>(await PostAsync(bad)).Reason;

        async Task<UInt256> MoneyAsync() =>
            await _anvil.Client.GetBalanceAsync(TestKeys.Signer("stranger").Address, BlockTag.Latest, Cancel);
    }

    [Fact]
    public async Task A_proposers_key_signs_no_late_publication_of_its_own_slot()
    {
        await StartAsync(committee: 4);
        await LockAsync(1, default);
        await _rollup.GoToSlotAsync(2);
        Address proposer = _rollup.CommitteeOf(1).ProposerAt(1);
        LockedCheckpointPoster poster = new(
            new(Sender("stranger"), _anvil.Client, _rollup.Address),
            ((KeyResult.Loaded)LocalSigner.Create(_rollup.KeyOf(proposer))).Signer);

        Assert.IsType<ContractCallOutcome.Mined>(
            await poster.PostAsync(LatePublication.Of(_locked[1], (await ViewAsync()).State, Clock)!, Cancel));

        Hash256 posted = (await ViewAsync()).State.Pending.Record.Hash();
        Bytes query = new AbiTuple().Add(posted).EncodeCall(ContractArtifact.Rollup.Selector("latePublishers").Span);
        CallOutcome answer =
            await _anvil.Client.CallAsync(new L1Call(_rollup.Address, query), BlockTag.Latest, Cancel);
        Address signer = new(Assert.IsType<CallOutcome.Returned>(answer).Data.Span[12..]);
        Assert.DoesNotContain(signer, (Address[])[default, proposer]);
    }

    [Fact]
    [Trait("Contract", "3")]
    public async Task The_locked_blobs_replace_a_proposers_wrong_ones_without_a_validators_signature()
    {
        await StartAsync(version: 3, committee: 4);
        CheckpointData data = await LockAsync(1, default);
        await _rollup.ProposeAsync(data.Header, Sidecars.With(_rollup.Attest(data.Header)));
        CheckpointRepairer repairer = Repairer(Poster("stranger"));
        Assert.IsType<LateStep.Posted>(await RepairAsync(repairer, 1));
        PostedCheckpoint tip = (await ViewAsync()).State.Pending;
        Assert.Equal((1UL, _locked[1].Lock.Data!.Blobs.Hash), (tip.Number, tip.Record.BlobsHash));
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [Trait("Contract", "3")]
    public async Task The_repairer_puts_a_lock_of_its_slot_or_a_later_one_in_the_place_of_a_prefix(ulong slot)
    {
        await StartAsync(version: 3, committee: 4);
        await _rollup.GoToSlotAsync(1);
        CheckpointHeader prefix = _rollup.Header(1, chunks: 1);
        await _rollup.ProposeAsync(prefix, Sidecars.With(_rollup.AttestPrefix(prefix)));
        CheckpointData data = await LockAsync(slot, prefix.Parent);
        CheckpointRepairer repairer = Repairer(Poster("stranger"));

        Assert.IsType<LateStep.Posted>(await RepairAsync(repairer, slot));

        PostedCheckpoint tip = (await ViewAsync()).State.Pending;
        Assert.Equal((1UL, data.Header.Hash), (tip.Number, tip.Record.PayloadHash));
        Assert.Null(await RepairAsync(repairer, slot));
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_blobs_that_a_validator_signs_replace_a_strangers_wrong_ones()
    {
        await StartAsync(version: 2, committee: 4);
        CheckpointHeader header = (await LockAsync(1, default)).Header;
        CheckpointLock votes = CheckpointLock.Of(_locked[1].Lock, _rollup.CommitteeOf(1));
        await _rollup.SendAsync(
            _rollup.ProposeWith(header, Sidecars.One.VersionedHashes, Anvil.RichKey, votes), sidecar: Sidecars.One);
        IL1Signer validator = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(_rollup.ValidatorKeys[0])).Signer;
        CheckpointRepairer repairer = Repairer(Poster("stranger", LatePublication.SignerOf(validator)));
        Assert.IsType<LateStep.Posted>(await RepairAsync(repairer, 1));
        Assert.Equal(
            CheckpointRecord.HashOfBlobs(Sidecars.Of([.. _locked[1].Blobs]).VersionedHashes.AsSpan()),
            (await ViewAsync()).State.Pending.Record.BlobsHash);
    }

    [Fact]
    public async Task A_tip_is_dropped_if_its_rivals_blobs_cannot_be_sent()
    {
        await StartAsync(committee: 4);
        await _rollup.GoToSlotAsync(1);
        CheckpointHeader prefix = _rollup.Header(1, chunks: 1);
        await _rollup.ProposeAsync(prefix, Sidecars.With(_rollup.AttestPrefix(prefix)));
        await LockAsync(1, prefix.Parent);
        await _rollup.GoToSlotAsync(3);
        await TestProvers.Of(_rollup).ObjectAsync(_rollup, 1, 0, 1);

        Assert.IsType<LateStep.Posted>(await RepairAsync(Repairer(Poster("unfunded")), 1, isMendable: true));

        Assert.Equal(0UL, (await ViewAsync()).State.Pending.Number);
    }

    [Fact]
    public async Task A_member_calls_once_and_the_called_checkpoint_ends_the_reservation()
    {
        await StartAsync(committee: 4);
        await LockAsync(1, default);
        CheckpointRepairer node = Publisher("stranger", static _ => false, patience: null);
        await _rollup.GoToSlotAsync(4);
        Assert.Null(await node.PostMissingAsync(await ViewAsync(), Cancel));

        // An installation with all the validators has nobody to reserve the place against.
        Assert.Null(await Slasher(_rollup.CommitteeOf(1).Members).TickAsync(await ViewAsync(), this, Cancel));
        WithholdingSender member = Slasher(_rollup.CommitteeOf(1).Members[..1]);
        Assert.IsType<WithholdingStep.Called>(await member.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Null(await member.TickAsync(await ViewAsync(), this, Cancel));

        await _rollup.GoToSlotAsync(7);
        Assert.Null(await member.TickAsync(await ViewAsync(), this, Cancel));
        Assert.IsType<ContractCallOutcome.Mined>(await PostAsync(_locked[1]));
        Assert.Null((await ViewAsync()).State.Reservation);
        Assert.Null(await member.TickAsync(await ViewAsync(), this, Cancel));
    }

    [Fact]
    public async Task A_voter_that_takes_the_place_of_a_called_checkpoint_is_slashed_by_others_once()
    {
        await StartAsync(committee: 4);
        CheckpointData data = await LockAsync(1, default, votes: 4);
        Address proposer = _rollup.CommitteeOf(7).ProposerAt(7);
        (WithholdingSender outsider, WithholdingSender own) = (Slasher([]), Slasher([proposer]));
        await _rollup.GoToSlotAsync(4);
        Assert.IsType<WithholdingStep.Called>(await outsider.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Equal(data.Header.Hash, (await ViewAsync()).State.Reservation?.PayloadHash);
        Assert.Null(await outsider.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Null(await own.TickAsync(await ViewAsync(), this, Cancel));

        await _rollup.ProposeInAsync(7);
        _locked.Clear();
        Assert.Null(await own.TickAsync(await ViewAsync(), this, Cancel));
        WithholdingStep.Punished punished =
            Assert.IsType<WithholdingStep.Punished>(await outsider.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Equal((proposer, _rollup.Parameters.Stake * 17UL / 100UL), (punished.Proposer, punished.Amount));
        Assert.Null(await outsider.TickAsync(await ViewAsync(), this, Cancel));
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_a_group_that_withholds_a_locked_checkpoint_pays_without_any_command()
    {
        await StartAsync(version: 2);
        await LockAsync(1, default);
        WithholdingSender slasher = Slasher([]);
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
    [Trait("Contract", "2")]
    public async Task On_version_2_an_installation_with_validators_makes_no_call_and_slashes_only_others()
    {
        await StartAsync(version: 2);
        await LockAsync(1, default);
        Address own = _rollup.CommitteeOf(5).ProposerAt(5);
        WithholdingSender keeper = Slasher([own]);
        await _rollup.GoToSlotAsync(4);
        Assert.Null(await keeper.TickAsync(await ViewAsync(), this, Cancel));
        Assert.Empty((await ViewAsync()).State.Calls);

        WithholdingSender outsider = Slasher([]);
        Assert.IsType<WithholdingStep.Called>(await outsider.TickAsync(await ViewAsync(), this, Cancel));
        await _rollup.GoToSlotAsync(7);
        while (await keeper.TickAsync(await ViewAsync(), this, Cancel) is { } step)
        {
            Assert.IsType<WithholdingStep.Punished>(step);
        }

        Address other = _rollup.CommitteeOf(6).ProposerAt(6);
        Assert.Equal(other == own ? [] : [other], Assert.Single((await ViewAsync()).State.Calls).Paid);
    }

    private async Task<CheckpointData> LockAsync(ulong slot, Hash256 parent, int? votes = null)
    {
        if (Clock.SlotAt((await _anvil.HeadAsync()).Timestamp) < slot)
        {
            await _rollup.GoToSlotAsync(slot);
        }

        Committee committee = _rollup.CommitteeOf(slot);
        CheckpointData data = _chain.Build(slot, parent, committee.ProposerAt(slot), 2, 2);
        Assert.True(data.ToFrame(_rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        _locked[slot] = new LockedCheckpoint(_rollup.Lock(data.Header, votes, Sidecars.Of([.. blobs])), blobs);
        return data;
    }

    private CheckpointRepairer Publisher(string key, Func<ulong, bool> proposes, ulong? patience) => new(
        Poster(key),
        new(Sender(key), _anvil.Client, _rollup.Address),
        this,
        new LatePublisherOptions { Clock = Clock, Proposes = proposes, Patience = patience },
        _time);

    private async Task<ContractCallOutcome> PostAsync(LockedCheckpoint locked) =>
        await Poster("stranger").PostAsync(LatePublication.Of(locked, (await ViewAsync()).State, Clock)!, Cancel);

    private LockedCheckpointPoster Poster(string key, PublicationSigner? validators = null) =>
        new(new ContractCaller(Sender(key), _anvil.Client, _rollup.Address), TestKeys.Signer(key))
        {
            Validators = validators
                ?? (static (_, _, _) => Task.FromResult<SigningOutcome>(new SigningOutcome.Failed("no key", false))),
        };

    private CheckpointRepairer Repairer(LockedCheckpointPoster poster) =>
        new(poster, new(Sender("stranger"), _anvil.Client, _rollup.Address), this, new() { Clock = Clock }, _time);

    private async Task<LateStep?> RepairAsync(CheckpointRepairer repairer, ulong slot, bool isMendable = false)
    {
        WatcherView view = await ViewAsync();
        return await repairer.TickAsync(view, new Damage(view.State.Pending, _locked[slot].Lock, isMendable), Cancel);
    }

    private WithholdingSender Slasher(ImmutableArray<Address> own) => new(
        new ContractCaller(Sender("stranger"), _anvil.Client, _rollup.Address),
        Clock,
        new EvidenceSenderOptions { Rollup = _rollup.Address, Contract = _rollup.Contract },
        _time)
    {
        OwnValidators = () => own,
    };

    private L1Sender Sender(string key) => new(_anvil.Client, TestKeys.Signer(key), Anvil.ChainId, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(2), TimeProvider.System);

    private RollupWatcher NewWatcher() => new(_anvil.Client, new WatcherOptions { Rollup = _rollup.Address, GenesisHash = _rollup.Parameters.GenesisHash });

    private async Task<WatcherView> ViewAsync()
    {
        do
        {
            await _watcher.PollAsync(Cancel);
        }
        while (_watcher.View is null || _watcher.Behind > 0);
        return _watcher.View;
    }
}
