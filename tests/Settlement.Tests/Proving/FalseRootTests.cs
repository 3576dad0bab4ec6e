using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>A user deposits. Checkpoint 2 then claims a state in which a thief withdraws all of it.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class FalseRootTests(Anvil anvil) : IClassFixture<Anvil>, IDisposable
{
    private const ulong Deposited = 1_000_000;

    private static readonly byte[] UserKey = TestRollup.Key("depositor");
    private static readonly Address User = Anvil.AddressOf(UserKey);
    private static readonly Address Thief = Anvil.AddressOf(TestRollup.Key("thief"));
    private static readonly Withdrawal Theft = new(UInt256.One << 240, Thief, Thief, Deposited, 50_000, default);
    private static readonly PassedMessages Messages = new([Theft.Hash]);
    private static readonly StateTree FalseState = new((Withdrawal.MessagePasser, Deposited, Messages.Root));

    private ProvingScene _scene = null!;
    private Address _portal;
    private CheckpointHeader _false = null!;
    private Bytes _claim;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private TestRollup Rollup => _scene.Rollup;

    public void Dispose() => _scene?.Dispose();

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_one_proposer_and_the_prover_keys_empty_the_portal()
    {
        await StartAsync(version: 2, attesters: 0);
        await Rollup.SendAsync(Rollup.SubmitProof(2, Rollup.Tip, null, await Rollup.ProofAsync(2)));
        await ProveTheftAsync();
        await _scene.WaitAsync(ShortPeriod);
        await SendAsync(PortalCalls.Deliver(Theft));
        Assert.Equal(UInt256.Zero, await BalanceAsync(_portal));
    }

    [Fact]
    public async Task One_proposer_and_all_prover_keys_get_nothing_without_a_quorum()
    {
        await StartAsync(TestRollup.Newest, attesters: 0);
        byte[] proof = await Rollup.ProofAsync(2, signers: 3);
        foreach (int attesters in (int[])[0, 1, 2])
        {
            Bytes call = Rollup.SubmitProof(2, Rollup.Tip, null, proof, attesters);
            Assert.Equal($"TooFewVotes(votes: {attesters}, quorum: 3)", (await Rollup.RevertAsync(call)).ToString());
        }

        await AssertNothingIsProvableAsync();
    }

    [Fact]
    public async Task A_quorum_with_too_few_provers_gets_nothing()
    {
        await StartAsync(TestRollup.Newest, attesters: 4);
        byte[] proof = await Rollup.ProofAsync(2, signers: 1);

        // The same prover counts once, though it both signs and approves.
        Hash256 statement = new((await Rollup.QueryAsync("proofStatement", 2)).Span);
        Bytes approval = AttestedVerifierAbi.Approve(statement);
        Assert.True((await anvil.SendAsync(Rollup.ProverKeys[0], Rollup.Parameters.Verifier, approval)).Succeeded);
        Assert.Equal("ProofRefused", (await Rollup.RevertAsync(Rollup.SubmitProof(2, Rollup.Tip, null, proof))).Name);
        await AssertNothingIsProvableAsync();
    }

    [Fact]
    public async Task A_quorum_with_enough_provers_is_paid_after_the_challenge_period_if_nobody_vetoes()
    {
        await StartAsync(TestRollup.Newest, attesters: 3);
        await _scene.ProveBlindlyAsync();
        await ProveTheftAsync();
        await _scene.WaitAsync(ShortPeriod);
        Assert.Equal("InChallengePeriod", await ErrorAsync(PortalCalls.Deliver(Theft)));
        await _scene.WaitAsync(Period);
        await SendAsync(PortalCalls.Deliver(Theft));
        Assert.Equal(UInt256.Zero, await BalanceAsync(_portal));
    }

    [Fact]
    [Trait("Contract", "3")]
    public async Task One_honest_prover_stops_a_quorum_with_enough_provers_and_the_user_is_paid_after_the_close()
    {
        await StartAsync(version: 3, attesters: 3);
        await _scene.ProveBlindlyAsync();
        await ProveTheftAsync();

        (int code, string output) = await RunAsync(2, _scene.ArgumentsOf(2, until: 2));
        Assert.Contains("Veto of the proof up to checkpoint 2: mined", output, StringComparison.Ordinal);
        Assert.Equal(1, code);
        await _scene.WaitAsync(Period);
        Assert.Equal("RootVetoed", await ErrorAsync(PortalCalls.Deliver(Theft)));

        await _scene.WaitAsync(CloseDelay);
        await Rollup.CloseAsync();
        Assert.Equal(1UL, await _scene.Reader.FindEndAsync(Cancel));
        Assert.Equal("RootVetoed", await ErrorAsync(PortalCalls.Deliver(Theft)));
        await anvil.AskAsync("anvil_setBalance", User.ToString(), "0x56bc75e2d63100000");
        Assert.True((await anvil.SendAsync(UserKey, _portal, _claim)).Succeeded);
        Assert.Equal((Deposited, UInt256.Zero), (await BalanceAsync(Receiver), await BalanceAsync(_portal)));
    }

    private static Address Receiver => Anvil.AddressOf(TestRollup.Key("depositor's receiver"));

    private async Task StartAsync(int version, int attesters)
    {
        _scene = await ProvingScene.StartAsync(anvil, version);
        _portal = (await WithdrawalGuide.FindPortalAsync(anvil.Client, Rollup.Address, Cancel))!.Value;
        L1Receipt deposit = await Rollup.SendAsync(RollupCalls.Deposit(User, 50_000, []), Deposited);
        RollupEvent.DepositQueued queued =
            deposit.Logs.Select(RollupEvent.Read).OfType<RollupEvent.DepositQueued>().Single();
        Inbox inbox = Inbox.Empty.Add(
            new InboxMessage(queued.Index, queued.Sender, queued.To, queued.Value, queued.GasLimit, queued.Data));
        CheckpointHeader honest = await _scene.PostAsync(_scene.Build(1, inbox), deposits: 1);
        await _scene.ProveBlindlyAsync();
        _claim = PortalCalls.ClaimBalance(Receiver, Rollup.Tip, honest, _scene.Chain.Layer.TryProve(User, [])!.Nodes);
        _false = await _scene.PostAsync(WithRoot(_scene.Build(2, inbox), FalseState.Root), attesters, deposits: 1);
    }

    private Bytes FalseOutput() =>
        PortalCalls.ProposeOutput(2, Rollup.Tip, _false, FalseState.Prove(Withdrawal.MessagePasser));

    private Bytes TheftProof() => PortalCalls.Prove(
        Theft,
        new WithdrawalOutput(0, _false.FirstBlock, FalseState.Root, Messages.Root, _false.BlockHash),
        Messages.Prove(Theft.Hash)!.Value);

    private async Task ProveTheftAsync()
    {
        await SendAsync(FalseOutput());
        await SendAsync(TheftProof());
    }

    private async Task AssertNothingIsProvableAsync()
    {
        Assert.Equal("CheckpointNotProven", await ErrorAsync(FalseOutput()));
        Assert.Equal("OutputMismatch", await ErrorAsync(TheftProof()));
        await _scene.WaitAsync(Period);
        Assert.Equal("WithdrawalNotProven", await ErrorAsync(PortalCalls.Deliver(Theft)));
        Assert.Equal(Deposited, await BalanceAsync(_portal));
    }

    private async Task SendAsync(Bytes data) => Assert.True((await anvil.SendAsync(_portal, data)).Succeeded);

    private async Task<string?> ErrorAsync(Bytes data)
    {
        L1Call call = new(_portal, data, Anvil.Rich);
        CallOutcome outcome = await anvil.Client.CallAsync(call, BlockTag.Latest, Cancel);
        Bytes reason = Assert.IsType<CallOutcome.Reverted>(outcome).Data;
        return (ContractArtifact.Portal.Explain(reason) ?? ContractArtifact.Rollup.Explain(reason))?.Name;
    }

    private async Task<UInt256> BalanceAsync(Address account) =>
        await anvil.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);
}
