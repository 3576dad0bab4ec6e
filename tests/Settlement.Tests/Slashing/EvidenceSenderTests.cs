using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Settlement.Tests.Slashing;

[Trait("Category", "EndToEnd")]
public sealed class EvidenceSenderTests : IAsyncLifetime
{
    private static readonly Hash256 One = Keccak256.Hash([1]);
    private static readonly Hash256 Two = Keccak256.Hash([2]);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddYears(57));
    private Anvil _anvil = null!;
    private TestRollup _rollup = null!;
    private RollupWatcher _watcher = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Address Offender => Anvil.AddressOf(_rollup.ValidatorKeys[0]);

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync();
        Follow(await TestRollup.DeployAsync(_anvil));
    }

    public ValueTask DisposeAsync() => _anvil.DisposeAsync();

    [Fact]
    public async Task Two_signatures_for_one_position_cost_stake_once_whoever_sends_them_and_after_a_restart()
    {
        EvidenceSender sender = await SenderAsync();
        Evidence evidence = TwoChunks(7, 2);
        sender.Learn(Offender, evidence);
        sender.Learn(Offender, evidence);
        sender.Learn(Offender, TwoChunks(7, 3));
        EvidenceStep.Punished punished = Assert.IsType<EvidenceStep.Punished>(await sender.TickAsync(await ViewAsync(), Cancel));
        Assert.Equal((Offender, Duty.ChunkProposal(7, 2), Penalty), (punished.Offender, punished.Position, punished.Amount));

        WatcherView view = await ViewAsync();
        Assert.Null(await sender.TickAsync(view, Cancel));
        Assert.Equal(0, sender.Waiting);
        Punishment seen = Assert.Single(view.State.Punishments);
        Assert.Equal((Offender, Penalty, punished.Transaction), (seen.Validator, seen.Amount, seen.Transaction));

        EvidenceSender restarted = await SenderAsync();
        restarted.Learn(Offender, evidence);
        Assert.Null(await restarted.TickAsync(view, Cancel));
    }

    [Theory]
    [InlineData(2, Traits = ["Contract", "2"])]
    [InlineData(TestRollup.Newest)]
    public async Task A_denied_lock_vote_is_not_sent_because_only_earlier_releases_sign_entries(int version)
    {
        Follow(await TestRollup.DeployAsync(_anvil, version: version));
        EvidenceSender sender = await SenderAsync();
        Signature vote = Sign(new Statement(Duty.CheckpointAttestation(7, AttestationKind.Locked), One));
        SignedEntry entry = new(9, 5, Sign(SignedEntry.StatementOf(9, 5)));
        sender.Learn(Offender, new Evidence.FalseEntry(_rollup.Context, 7, One, vote, entry));
        Assert.Null(await sender.TickAsync(await ViewAsync(), Cancel));
        Assert.Equal(0, sender.Waiting);
    }

    [Fact]
    public async Task What_L1_takes_back_is_sent_again()
    {
        EvidenceSender sender = await SenderAsync();
        sender.Learn(Offender, TwoChunks(7, 2));
        await ViewAsync();
        Assert.IsType<EvidenceStep.Punished>(await sender.TickAsync(await ViewAsync(), Cancel));
        Assert.Single((await ViewAsync()).State.Punishments);
        await _anvil.AskAsync("anvil_rollback", 1);
        await _anvil.AskAsync("anvil_dropAllTransactions");
        await _anvil.AskAsync("evm_mine");
        await _anvil.AskAsync("evm_mine");
        Assert.Empty((await ViewAsync()).State.Punishments);
        Assert.IsType<EvidenceStep.Punished>(await sender.TickAsync(await ViewAsync(), Cancel));
        Assert.Single((await ViewAsync()).State.Punishments);
    }

    [Fact]
    public async Task Above_the_price_ceiling_it_waits_longer_each_time_and_goes_out_when_L1_is_calm()
    {
        EvidenceSender sender = await SenderAsync(feeCap: 20_000_000_000UL);
        sender.Learn(Offender, TwoChunks(7, 2));
        await PriceAsync("0x174876e800");
        WatcherView view = await ViewAsync();
        EvidenceStep.Delayed first = Assert.IsType<EvidenceStep.Delayed>(await sender.TickAsync(view, Cancel));
        Assert.Contains("the limit is 20 gwei", first.Reason, StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromSeconds(15), first.Wait);
        Assert.Null(await sender.TickAsync(view, Cancel));
        Assert.Equal(1, sender.Waiting);
        _time.Advance(first.Wait);
        Assert.Equal(TimeSpan.FromSeconds(30), Assert.IsType<EvidenceStep.Delayed>(await sender.TickAsync(view, Cancel)).Wait);

        await PriceAsync("0x3b9aca00");
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.IsType<EvidenceStep.Punished>(await sender.TickAsync(await ViewAsync(), Cancel));
    }

    [Fact]
    public async Task Nothing_is_paid_for_evidence_against_a_stranger_or_where_no_stake_is_left()
    {
        EvidenceSender sender = await SenderAsync();
        Address stranger = Anvil.AddressOf(TestRollup.Key("stranger"));
        sender.Learn(stranger, TwoChunks(7, 2, "stranger"));
        Assert.IsType<EvidenceStep.Useless>(await sender.TickAsync(await ViewAsync(), Cancel));

        UInt256 lost = default;
        for (ulong slot = 0; lost < _rollup.Parameters.Stake; slot++)
        {
            sender.Learn(Offender, TwoChunks(slot, 0));
            lost += Assert.IsType<EvidenceStep.Punished>(await sender.TickAsync(await ViewAsync(), Cancel)).Amount;
        }

        sender.Learn(Offender, TwoChunks(100, 0));
        Assert.Contains("stake", Assert.IsType<EvidenceStep.Useless>(await sender.TickAsync(await ViewAsync(), Cancel)).Reason, StringComparison.Ordinal);
        Assert.Null(await sender.TickAsync(await ViewAsync(), Cancel));
    }

    [Fact]
    public async Task An_ejected_validator_cannot_drain_the_sender_by_faults_that_cost_less_than_their_gas()
    {
        Follow(await TestRollup.DeployAsync(_anvil, change: p => p with { EquivocationPenalty = 1 }));
        EvidenceSender sender = await SenderAsync();
        await PriceAsync("0x2540be400");
        sender.Learn(Offender, TwoChunks(7, 0));
        Assert.IsType<EvidenceStep.Punished>(await sender.TickAsync(await ViewAsync(), Cancel));

        sender.Learn(Offender, TwoChunks(8, 0));
        EvidenceStep? second = await sender.TickAsync(await ViewAsync(), Cancel);
        Assert.Contains("punished already", Assert.IsType<EvidenceStep.Delayed>(second).Reason, StringComparison.Ordinal);
        Assert.Single((await ViewAsync()).State.Punishments);
    }

    [Fact]
    public async Task A_skipped_commit_costs_stake_once_for_a_skip_and_a_stand_in_costs_nothing()
    {
        EvidenceSender sender = await SenderAsync();
        sender.Learn(Offender, SkippedCommit(slot: 7));
        EvidenceStep? first = await sender.TickAsync(await ViewAsync(), Cancel);
        Assert.Equal(Penalty, Assert.IsType<EvidenceStep.Punished>(first).Amount);
        Assert.Equal(Offender, Assert.Single((await ViewAsync()).State.Punishments).Validator);
        Assert.Null(await sender.TickAsync(await ViewAsync(), Cancel));

        foreach ((Evidence more, string reason) in
            ((Evidence, string)[])[(SkippedCommit(slot: 8), "already"), (SkippedCommit(9, isStandIn: true), "Signers")])
        {
            sender.Learn(Offender, more);
            EvidenceStep? step = await sender.TickAsync(await ViewAsync(), Cancel);
            Assert.Contains(reason, Assert.IsType<EvidenceStep.Useless>(step).Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait("Contract", "3")]
    public async Task Version_3_refuses_a_skipped_commit_and_its_keeper_sends_none()
    {
        Follow(await TestRollup.DeployAsync(_anvil, version: 3));
        EvidenceSender sender = await SenderAsync();
        sender.Learn(Offender, SkippedCommit(slot: 7));
        Assert.Null(await sender.TickAsync(await ViewAsync(), Cancel));
        Assert.Equal(0, sender.Waiting);

        EvidenceCall call = await new EvidenceCalls(_anvil.Client, _rollup.Address)
            .PrepareAsync(Offender, SkippedCommit(slot: 7), Cancel);
        Assert.False((await _anvil.SendAsync(_rollup.Address, Assert.IsType<EvidenceCall.Ready>(call).Data)).Succeeded);
    }

    private UInt256 Penalty => _rollup.Parameters.Stake * _rollup.Parameters.EquivocationPenalty / 10_000UL;

    private Evidence.Equivocation TwoChunks(ulong slot, uint index, string signer = "validator 0")
    {
        Duty duty = Duty.ChunkProposal(slot, index);
        Signature Sign(in Hash256 payload) => Secp256k1.Sign(TestRollup.Key(signer), _rollup.Domains.Digest(new Statement(duty, payload)));
        return new(_rollup.Context, duty, One, Sign(One), Two, Sign(Two));
    }

    private Evidence.SkippedCommit SkippedCommit(ulong slot, bool isStandIn = false)
    {
        SkipKind kind = isStandIn ? SkipKind.StandIn : SkipKind.Bonded;
        Hash256 skip = new SkipRange(new ViewId(6, 3), 9, kind).MessageOf(_rollup.Context).Digest;
        Statement commit = new(Duty.ChunkAttestation(slot, Anvil.Rich, 2, AttestationKind.Commit), One);
        SignedSkip signed = new(6, 3, 9, Secp256k1.Sign(_rollup.ValidatorKeys[0], skip));
        return new(_rollup.Context, slot, 2, Anvil.Rich, One, Sign(commit), signed);
    }

    private Signature Sign(in Statement statement) => Secp256k1.Sign(_rollup.ValidatorKeys[0], _rollup.Domains.Digest(statement));

    private void Follow(TestRollup rollup)
    {
        _rollup = rollup;
        _watcher = new RollupWatcher(_anvil.Client, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash });
    }

    private async Task PriceAsync(string baseFee)
    {
        await _anvil.AskAsync("anvil_setNextBlockBaseFeePerGas", baseFee);
        await _anvil.AskAsync("evm_mine");
    }

    private async Task<WatcherView> ViewAsync()
    {
        do
        {
            await _watcher.PollAsync(Cancel);
        }
        while (_watcher.View is null || _watcher.Behind > 0);
        return _watcher.View;
    }

    private async Task<EvidenceSender> SenderAsync(UInt256? feeCap = null)
    {
        await _anvil.AskAsync("anvil_setBalance", TestKeys.Signer("reporter").Address.ToString(), "0x56bc75e2d63100000");
        L1Sender sender = new(_anvil.Client, TestKeys.Signer("reporter"), Anvil.ChainId, TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(2), TimeProvider.System) { FeeCap = feeCap };
        EvidenceSenderOptions options = new() { Rollup = _rollup.Address, Contract = _rollup.Contract };
        return new EvidenceSender(sender, _anvil.Client, options, _time);
    }
}
