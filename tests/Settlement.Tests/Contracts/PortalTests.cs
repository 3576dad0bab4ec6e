using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class PortalTests(Anvil anvil, ITestOutputHelper output)
{
    private const uint Delay = 600;
    private const uint CloseDelay = 20_000;

    // Jumps to its beginning until the gas is gone.
    private static readonly byte[] Eater = [0x5b, 0x5f, 0x56];

    // Calls the address in the first word of its calldata with the rest, and reverts with what that one reverts with.
    private static readonly byte[] Proxy = Hex.Decode("0x6020360360206000376000600060203603600060006000355af13d600060003e6027573d6000fd5b00");

    private static readonly Address User = Anvil.AddressOf(TestRollup.Key("user"));
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));

    private TestRollup _rollup = null!;
    private Address _portal;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_withdrawal_is_paid_after_its_proof_and_delay_and_only_once()
    {
        await StartAsync(1_000);
        Withdrawal first = Of(0, Receiver, 300);
        Withdrawal second = Of(1, Receiver, 5);
        PassedMessages messages = new([first.Hash, second.Hash]);
        (WithdrawalOutput made, L1Receipt proposed) = await ProposeOutputAsync(0, messages);
        Assert.Equal($"WithdrawalNotProven(withdrawalHash: {first.Hash})", await ErrorAsync(PortalCalls.Deliver(first)));
        Bytes proof = PortalCalls.Prove(first, made, messages.Prove(first.Hash)!.Value);
        L1Receipt proven = await SendAsync(proof);
        Assert.Equal($"AlreadyProven(withdrawalHash: {first.Hash})", await ErrorAsync(proof));
        Assert.StartsWith("NotReady", await ErrorAsync(PortalCalls.Deliver(first)), StringComparison.Ordinal);

        UInt256 before = await BalanceAsync(Receiver);
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Delay);
        L1Receipt paid = await SendAsync(PortalCalls.Deliver(first));
        Assert.Equal(before + 300UL, await BalanceAsync(Receiver));
        Assert.Equal(700UL, await BalanceAsync(_portal));
        Assert.Equal($"AlreadyPaid(id: {first.Hash})", await ErrorAsync(PortalCalls.Deliver(first)));
        output.WriteLine($"output {proposed.GasUsed} gas, proof {proven.GasUsed}, payment {paid.GasUsed}");
    }

    [Fact]
    public async Task Nothing_but_what_the_proven_state_holds_can_be_proven()
    {
        await StartAsync(1_000);
        Withdrawal made = Of(0, Receiver, 300);
        PassedMessages messages = new([made.Hash]);
        (WithdrawalOutput good, _) = await ProposeOutputAsync(0, messages);
        ImmutableArray<Bytes> proof = messages.Prove(made.Hash)!.Value;
        Withdrawal richer = made with { Value = 301 };
        Assert.StartsWith("NotInState", await ErrorAsync(PortalCalls.Prove(richer, good, proof)), StringComparison.Ordinal);
        PassedMessages forged = new([richer.Hash]);
        Assert.Equal("WrongNode(place: 0)", await ErrorAsync(PortalCalls.Prove(richer, good, forged.Prove(richer.Hash)!.Value)));
        Assert.Equal("WrongNode(place: 0)", await ErrorAsync(PortalCalls.Prove(made, good, [])));
        Assert.Equal("OutputMismatch(index: 0)", await ErrorAsync(PortalCalls.Prove(richer, good with { StorageRoot = forged.Root }, forged.Prove(richer.Hash)!.Value)));
        Assert.Equal("OutputMismatch(index: 1)", await ErrorAsync(PortalCalls.Prove(made, good with { Index = 1 }, proof)));
        Assert.Equal("NoOutput(l2OutputIndex: 1)", await ErrorAsync(ByName.Portal("getL2Output", new AbiTuple().Add(1UL))));
    }

    [Fact]
    public async Task A_mutated_proof_is_never_taken_and_never_ends_in_a_panic()
    {
        const int Seed = 20_240_607;
        await StartAsync(1_000);
        Withdrawal[] all = [.. Enumerable.Range(0, 40).Select(i => Of((ulong)i, Receiver, (ulong)i))];
        PassedMessages messages = new([.. all.Select(withdrawal => withdrawal.Hash)]);
        (WithdrawalOutput made, _) = await ProposeOutputAsync(0, messages);
        byte[] good = PortalCalls.Prove(all[7], made, messages.Prove(all[7].Hash)!.Value).ToArray();

        // Zeros may be padding, which says nothing.
        int[] places = [.. Enumerable.Range(4, good.Length - 4).Where(place => good[place] != 0)];
        Random random = new(Seed);
        for (int i = 0; i < 400; i++)
        {
            byte[] data = [.. good];
            data[places[random.Next(places.Length)]] ^= (byte)(1 << random.Next(8));
            CallOutcome outcome =
                await anvil.Client.CallAsync(new L1Call(_portal, data, Anvil.Rich), BlockTag.Latest, Cancel);
            Bytes reason = Assert.IsType<CallOutcome.Reverted>(outcome).Data;
            Assert.True(reason.IsEmpty || ContractArtifact.Portal.Explain(reason) is { Name: not "Panic" }, $"{reason} with {(Bytes)data}");
        }

        await SendAsync(good);
    }

    [Fact]
    public async Task An_output_is_of_a_proven_checkpoint_and_newer_than_the_last_one()
    {
        await StartAsync(0);
        PassedMessages messages = new([Of(0, Receiver, 1).Hash]);
        StateTree state = StateOf(messages);
        CheckpointHeader header = await PostAsync(0, state);
        ImmutableArray<Bytes> proof = state.Prove(Withdrawal.MessagePasser);
        Assert.Equal("CheckpointNotProven(number: 1)", await ErrorAsync(PortalCalls.ProposeOutput(1, _rollup.Records[1], header, proof)));
        await ProveAsync(1);
        Assert.StartsWith("HeaderMismatch", await ErrorAsync(PortalCalls.ProposeOutput(1, _rollup.Records[1], _rollup.Header(1), proof)), StringComparison.Ordinal);
        await SendAsync(PortalCalls.ProposeOutput(1, _rollup.Records[1], header, proof));
        Assert.StartsWith("OutputNotNewer", await ErrorAsync(PortalCalls.ProposeOutput(1, _rollup.Records[1], header, proof)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_that_its_target_refuses_stays_payable_and_its_sender_may_send_the_money_elsewhere()
    {
        await StartAsync(1_000);
        Address proxy = await DeployAsync(Proxy);
        Withdrawal stubborn = Of(0, Anvil.AddressOf(TestRollup.Key("x")), 10) with { Target = _rollup.Parameters.Verifier };
        Withdrawal greedy = Of(1, Receiver, 10) with { GasLimit = 9_990_000 };
        Withdrawal own = Of(2, _portal, 10);
        Withdrawal inner = Of(3, Receiver, 10);
        Withdrawal reentering = Of(4, proxy, 0) with { Data = Through(_portal, PortalCalls.Deliver(inner)), GasLimit = 300_000 };
        Withdrawal eaten = Of(5, await DeployAsync(Eater), 10);
        Withdrawal[] all = [stubborn, greedy, own, inner, reentering, eaten];
        PassedMessages messages = new([.. all.Select(withdrawal => withdrawal.Hash)]);
        (WithdrawalOutput made, _) = await ProposeOutputAsync(0, messages);
        foreach (Withdrawal withdrawal in all)
        {
            await SendAsync(PortalCalls.Prove(withdrawal, made, messages.Prove(withdrawal.Hash)!.Value));
        }

        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Delay);
        Assert.StartsWith("CallFailed", await ErrorAsync(PortalCalls.Deliver(stubborn)), StringComparison.Ordinal);
        Assert.StartsWith($"CallFailed(target: {eaten.Target}", await ErrorAsync(PortalCalls.Deliver(eaten)), StringComparison.Ordinal);
        Assert.Equal($"WrongTarget(target: {_portal})", await ErrorAsync(PortalCalls.Deliver(own)));
        L1Receipt poor = await anvil.SendAsync(_portal, PortalCalls.Deliver(greedy), gas: 9_000_000);
        Assert.False(poor.Succeeded);
        ContractError reentered = Assert.IsType<ContractError>(ContractArtifact.Portal.Explain(Hex.Decode(Reason(await ErrorAsync(PortalCalls.Deliver(reentering))))));
        Assert.Equal("Reentered", reentered.Name);

        Assert.StartsWith("NotTheSender", await ErrorAsync(PortalCalls.Redirect(stubborn, Receiver)), StringComparison.Ordinal);
        await anvil.AskAsync("anvil_setBalance", User.ToString(), "0x56bc75e2d63100000");
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Delay);
        UInt256 before = await BalanceAsync(Receiver);
        Bytes fromItself = PortalCalls.Redirect(own, Receiver);
        Assert.True((await anvil.SendAsync(TestRollup.Key("user"), _portal, fromItself)).Succeeded);
        Assert.True((await anvil.SendAsync(TestRollup.Key("user"), _portal, PortalCalls.Redirect(stubborn, Receiver))).Succeeded);
        Assert.True((await anvil.SendAsync(TestRollup.Key("user"), _portal, PortalCalls.Redirect(eaten, Receiver))).Succeeded);
        Assert.Equal(before + 30UL, await BalanceAsync(Receiver));
        Assert.StartsWith("AlreadyPaid", await ErrorAsync(PortalCalls.Deliver(stubborn)), StringComparison.Ordinal);
        await SendAsync(PortalCalls.Deliver(inner));
    }

    [Fact]
    public async Task A_withdrawal_of_nothing_is_a_message_and_is_delivered_once()
    {
        await StartAsync(0);
        Withdrawal empty = Of(0, Receiver, 0);
        PassedMessages messages = new([empty.Hash]);
        (WithdrawalOutput made, _) = await ProposeOutputAsync(0, messages);
        await SendAsync(PortalCalls.Prove(empty, made, messages.Prove(empty.Hash)!.Value));
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Delay);
        await SendAsync(PortalCalls.Deliver(empty));
        Assert.Equal($"AlreadyPaid(id: {empty.Hash})", await ErrorAsync(PortalCalls.Deliver(empty)));
    }

    [Fact]
    public async Task Nothing_is_taken_from_a_checkpoint_that_was_pruned()
    {
        await StartAsync(0);
        StateTree state = StateOf(new PassedMessages([Of(0, Receiver, 1).Hash]));
        CheckpointHeader header = await PostAsync(0, state);
        Bytes output = PortalCalls.ProposeOutput(1, _rollup.Records[1], header, state.Prove(Withdrawal.MessagePasser));
        await _rollup.GoToSlotAsync(_rollup.Parameters.EpochSlots * (_rollup.Parameters.ProofWindow + 1));
        await _rollup.SendAsync(RollupAbi.Prune);
        Assert.Equal("CheckpointNotProven(number: 1)", await ErrorAsync(output));
    }

    [Fact]
    public async Task Too_little_gas_for_the_call_is_refused_by_name()
    {
        await StartAsync(10);
        Withdrawal greedy = Of(0, Receiver, 10) with { GasLimit = UInt256.Parse("1000000000000") };
        PassedMessages messages = new([greedy.Hash]);
        (WithdrawalOutput made, _) = await ProposeOutputAsync(0, messages);
        await SendAsync(PortalCalls.Prove(greedy, made, messages.Prove(greedy.Hash)!.Value));
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Delay);
        Assert.Equal("TooLittleGas(gasLimit: 1000000000000)", await ErrorAsync(PortalCalls.Deliver(greedy)));
    }

    [Fact]
    public async Task When_no_proof_comes_for_long_the_chain_ends_and_its_users_get_their_money_without_it()
    {
        await StartAsync(500);
        Address caller = Anvil.Rich;
        StateTree state = new((Withdrawal.MessagePasser, default, new PassedMessages([]).Root), (caller, 400, Keccak256.OfEmptyRlpString));
        Hash256 inHash = new((await _rollup.QueryAsync("inHashOf", 1)).Span);
        CheckpointHeader header = await PostAsync(0, state, inHash, 1);
        await ProveAsync(1);
        await _rollup.SendAsync(RollupCalls.Deposit(Receiver, 30_000, []), 70UL);
        CheckpointRecord last = _rollup.Records[1];
        Bytes claim = PortalCalls.ClaimBalance(Receiver, last, header, state.Prove(caller));
        Assert.Equal("ChainGoesOn()", await ErrorAsync(claim));
        Assert.StartsWith("ChainAlive", (await _rollup.RevertAsync(RollupAbi.Close)).ToString(), StringComparison.Ordinal);

        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + CloseDelay);
        await _rollup.CloseAsync();
        Assert.Equal("ChainClosed(number: 1)", (await _rollup.RevertAsync(RollupAbi.Close)).ToString());
        Assert.Equal("ChainClosed(number: 1)", (await _rollup.RevertAsync(RollupCalls.Deposit(Receiver, 30_000, []))).ToString());

        UInt256 before = await BalanceAsync(Receiver);
        await SendAsync(claim);
        Assert.StartsWith("AlreadyPaid", await ErrorAsync(claim), StringComparison.Ordinal);
        InboxMessage unseen = new(2, caller, Receiver, 70, 30_000, default);
        await SendAsync(PortalCalls.RefundDeposit(Receiver, last, unseen));
        Assert.StartsWith("AlreadyPaid", await ErrorAsync(PortalCalls.RefundDeposit(Receiver, last, unseen)), StringComparison.Ordinal);
        Assert.Equal("WrongMessage(index: 2)", await ErrorAsync(PortalCalls.RefundDeposit(Receiver, last, unseen with { Value = 71 })));
        Assert.Equal("WrongMessage(index: 3)", await ErrorAsync(PortalCalls.RefundDeposit(Receiver, last, unseen with { Index = 3 })));
        Assert.Equal("MessageConsumed(index: 1)", await ErrorAsync(PortalCalls.RefundDeposit(Receiver, last, unseen with { Index = 1 })));
        Assert.Equal(before + 470UL, await BalanceAsync(Receiver));
    }

    [Fact]
    public async Task Withdrawals_of_the_last_state_are_proven_and_paid_after_the_end_too()
    {
        await StartAsync(1_000);
        Withdrawal late = Of(0, Receiver, 300);
        PassedMessages messages = new([late.Hash]);
        StateTree state = StateOf(messages);
        CheckpointHeader header = await PostAsync(0, state);
        await ProveAsync(1);
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + CloseDelay);
        await _rollup.CloseAsync();
        await SendAsync(PortalCalls.ProposeOutput(1, _rollup.Records[1], header, state.Prove(Withdrawal.MessagePasser)));
        WithdrawalOutput made = new(0, header.FirstBlock + header.Chunks - 1, state.Root, messages.Root, header.BlockHash);
        await SendAsync(PortalCalls.Prove(late, made, messages.Prove(late.Hash)!.Value));
        await anvil.GoToAsync((await anvil.HeadAsync()).Timestamp + Delay);
        UInt256 before = await BalanceAsync(Receiver);
        await SendAsync(PortalCalls.Deliver(late));
        Assert.Equal(before + 300UL, await BalanceAsync(Receiver));
    }

    private static Withdrawal Of(ulong place, Address target, ulong value) => new((UInt256.One << 240) + place, User, target, value, 50_000, default);

    private static StateTree StateOf(PassedMessages messages) => new((Withdrawal.MessagePasser, 500, messages.Root), (User, 400, Keccak256.OfEmptyRlpString));

    private static Bytes Through(Address target, Bytes call) => (byte[])[.. new byte[12], .. target.ToArray(), .. call.Span];

    private static string Reason(string error) => error[(error.LastIndexOf("0x", StringComparison.Ordinal))..].TrimEnd(')');

    private async Task StartAsync(ulong deposited)
    {
        _rollup = await TestRollup.StartAsync(anvil, change: p => p with { WithdrawalDelay = Delay, CloseDelay = CloseDelay });
        _portal = (await WithdrawalGuide.FindPortalAsync(anvil.Client, _rollup.Address, Cancel))!.Value;
        if (deposited != 0)
        {
            L1Receipt receipt = await _rollup.SendAsync(RollupCalls.Deposit(User, 30_000, []), deposited);
            output.WriteLine($"deposit {receipt.GasUsed} gas");
        }
    }

    private async Task<CheckpointHeader> PostAsync(ulong slot, StateTree state, Hash256 inHash = default, ulong deposits = 0)
    {
        await _rollup.GoToSlotAsync(slot);
        CheckpointHeader plain = _rollup.Header(slot, inHash: inHash);
        CheckpointHeader header = new(
            slot, plain.Parent, plain.FirstBlock, plain.Chunks, plain.ChunksHash, plain.BlockHash, state.Root, inHash, plain.OutHash, plain.Timestamp, plain.FeeRecipient, plain.GasUsed);
        await _rollup.ProposeAsync(header, Sidecars.One, deposits);
        return header;
    }

    private async Task ProveAsync(ulong number) =>
        await _rollup.SendAsync(_rollup.SubmitProof(number, _rollup.Records[(int)number], null, await _rollup.ProofAsync(number)));

    private async Task<(WithdrawalOutput Output, L1Receipt Receipt)> ProposeOutputAsync(ulong slot, PassedMessages messages)
    {
        StateTree state = StateOf(messages);
        CheckpointHeader header = await PostAsync(slot, state);
        ulong number = _rollup.TipNumber;
        await ProveAsync(number);
        L1Receipt receipt = await SendAsync(PortalCalls.ProposeOutput(number, _rollup.Tip, header, state.Prove(Withdrawal.MessagePasser)));
        return (new WithdrawalOutput(0, header.FirstBlock + header.Chunks - 1, state.Root, messages.Root, header.BlockHash), receipt);
    }

    private async Task<Address> DeployAsync(byte[] code)
    {
        byte[] creation = [0x60, (byte)code.Length, 0x80, 0x60, 0x0b, 0x60, 0x00, 0x39, 0x60, 0x00, 0xf3, .. code];
        return (await anvil.SendAsync(null, creation)).ContractAddress!.Value;
    }

    private async Task<UInt256> BalanceAsync(Address account) =>
        await anvil.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);

    private async Task<L1Receipt> SendAsync(Bytes data)
    {
        L1Receipt receipt = await anvil.SendAsync(_portal, data);
        Assert.True(receipt.Succeeded, receipt.Succeeded ? "" : await ErrorAsync(data));
        return receipt;
    }

    private async Task<string> ErrorAsync(Bytes data)
    {
        CallOutcome outcome =
            await anvil.Client.CallAsync(new L1Call(_portal, data, Anvil.Rich), BlockTag.Latest, Cancel);
        CallOutcome.Reverted reverted = Assert.IsType<CallOutcome.Reverted>(outcome);
        return (ContractArtifact.Portal.Explain(reverted.Data) ?? throw new InvalidOperationException($"no known error: {reverted.Data} {reverted.Message}")).ToString();
    }
}
