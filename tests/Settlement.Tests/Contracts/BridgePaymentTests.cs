using System.Collections.Immutable;
using System.Text;
using Cloud.Bridge.Tokens;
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
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Payments of the bridge that cost much or are refused, ether, and the OP stack's older names.</summary>
[Trait("Category", "EndToEnd")]
public sealed class BridgePaymentTests : IAsyncDisposable
{
    private const ulong CloseDelay = 20_000;
    private const string Refusing = "0x5f5ffd";

    private static readonly Address User = Anvil.Rich;
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));
    private static readonly Address Other = Anvil.AddressOf(TestRollup.Key("other"));
    private static readonly Address Ether = Address.Parse("0xDeadDeAddeAddEAddeadDEaDDEAdDeaDDeAD0000");

    private TwoChains _chains = null!;
    private TokenBridge _bridge = null!;
    private Address _token;
    private Address _tokenOnL2;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _chains?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task A_token_whose_transfer_takes_274_000_gas_comes_out()
    {
        await OpenAsync();
        await DepositAsync();
        L1Receipt left = await WithdrawAsync(Receiver, 100);
        await _chains.CheckpointAsync();

        // Loops until 274,000 gas are gone, and then runs the token's code.
        await SetCodeAsync(Other, (await CodeAsync(_token)).ToString());
        await SetCodeAsync(
            _token, $"0x5a5b62042e505a820310600157365f5f3760205f365f73{Other.ToString()[2..]}5af45060205ff3");
        await _chains.PayAsync(left);

        Assert.Equal(100UL, await BalanceAsync(Receiver));
    }

    [Fact]
    public async Task A_refused_payment_becomes_its_receiver_s_claim_but_not_by_a_lack_of_gas()
    {
        await OpenAsync();
        await DepositAsync();
        L1Receipt[] left = [await WithdrawAsync(User, 100), await WithdrawAsync(Receiver, 7)];
        await _chains.CheckpointAsync();
        Bytes code = await CodeAsync(_token);

        // INVALID uses all gas, like a token that is given too little.
        await SetCodeAsync(_token, "0xfe");
        Withdrawal first = left[0].Logs.Select(Withdrawal.Read).OfType<Withdrawal>().Single();
        await _chains.PortalAsync(await _chains.Guide.ProveAsync(first, 1, Cancel));
        await WaitAsync(TwoChains.Delay);
        L1Receipt starved = await _chains.L1.SendAsync(_chains.Portal, PortalCalls.Deliver(first), gas: 3_000_000);
        Assert.False(starved.Succeeded);
        await _chains.PortalAsync(PortalCalls.Deliver(first));
        Assert.True((await _chains.PayAsync(left[1])).Succeeded);
        Assert.Equal("TokenCallFailed", await ErrorAsync(L1StandardBridgeAbi.Collect(_token, Other)));

        await SetCodeAsync(_token, code.ToString());
        await _chains.Rollup.SendAsync(ByName.Rollup("pause"));
        Assert.Equal("PayoutsPaused", await ErrorAsync(L1StandardBridgeAbi.Collect(_token, Other)));
        await _chains.Rollup.SendAsync(ByName.Rollup("unpause"));
        await OnL1Async(L1StandardBridgeAbi.Collect(_token, Other));
        await OnL1Async(L1StandardBridgeAbi.CollectFor(_token, Receiver));
        Assert.Equal("NothingOwed", await ErrorAsync(L1StandardBridgeAbi.Collect(_token, Other)));
        Assert.Equal("NothingOwed", await ErrorAsync(L1StandardBridgeAbi.CollectFor(_token, Receiver)));
        Assert.Equal("OnlyItself", await ErrorAsync(Call("pay(address,address,uint256)", _token, User, 1UL)));
        Assert.Equal(
            (100UL, 7UL, 193UL),
            (await BalanceAsync(Other), await BalanceAsync(Receiver), await BalanceAsync(_bridge.OnL1)));
    }

    [Fact]
    public async Task Only_a_withdrawal_whose_own_payment_was_refused_is_kept_and_only_until_it_is_collected()
    {
        await OpenAsync();
        await DepositAsync();
        L1Receipt[] left =
            [await WithdrawAsync(Receiver, 5), await WithdrawAsync(Receiver, 20), await WithdrawAsync(Receiver, 7),
                await WithdrawAsync(Receiver, 30)];
        await _chains.CheckpointAsync();
        KeptPayments payments = new(_chains.L1.Client, _bridge, _chains.Portal);
        Bytes code = await CodeAsync(_token);

        await PayAsync(left[0], code.ToString());
        await PayAsync(left[1], Refusing);
        await PayAsync(left[2], code.ToString());
        Assert.Equal([1], await KeptAsync());

        // The refusal is now in settled blocks, which are searched once and then remembered.
        await _chains.L1.AskAsync("anvil_mine", "0x80");
        Assert.Equal([1], await KeptAsync());

        await OnL1Async(L1StandardBridgeAbi.CollectFor(_token, Receiver));
        Assert.Empty(await KeptAsync());
        await PayAsync(left[3], Refusing);
        Assert.Equal([3], await KeptAsync());

        async Task PayAsync(L1Receipt withdrawal, string tokenCode)
        {
            await SetCodeAsync(_token, tokenCode);
            Assert.True((await _chains.PayAsync(withdrawal)).Succeeded);
        }

        async Task<List<int>> KeptAsync()
        {
            List<int> kept = [];
            foreach ((int index, L1Receipt receipt) in left.Index())
            {
                Withdrawal withdrawal = receipt.Logs.Select(Withdrawal.Read).OfType<Withdrawal>().Single();
                if (await payments.IsKeptAsync(withdrawal, Cancel))
                {
                    kept.Add(index);
                }
            }

            return kept;
        }
    }

    [Fact]
    public async Task Ether_and_tokens_cross_by_the_older_names_with_the_older_events()
    {
        const string Tokens = "(address,address,address,address,uint256,bytes)";
        const string Wei = "(address,address,uint256,bytes)";
        await OpenAsync();
        Bytes back = Call("withdrawTo(address,address,uint256,uint32,bytes)", Ether, Receiver, 40UL, 0UL);
        Bytes nothing = Call("withdraw(address,uint256,uint32,bytes)", Ether, 0UL, 0UL);
        Assert.Equal("NotOpen", await ErrorAsync(nothing, _chains.L2, _bridge.OnL2));
        Assert.Equal("WrongValue", await ErrorAsync(back, _chains.L2, _bridge.OnL2));

        Bytes tokens = Call("depositERC20(address,address,uint256,uint32,bytes)", _token, _tokenOnL2, 5UL, 0UL);
        Bytes tokensTo =
            Call("depositERC20To(address,address,address,uint256,uint32,bytes)", _token, _tokenOnL2, User, 6UL, 0UL);
        AssertEmits(await OnL1Async(tokens), $"ERC20DepositInitiated{Tokens}");
        await OnL1Async(tokensTo);
        AssertEmits(await OnL1Async(Call("depositETH(uint32,bytes)", 0UL), 1), $"ETHDepositInitiated{Wei}");
        AssertEmits(await OnL1Async(Call("bridgeETH(uint32,bytes)", 0UL), 2), $"ETHBridgeInitiated{Wei}");
        await OnL1Async(default, 3);
        await OnL1Async(Call("depositETHTo(address,uint32,bytes)", Other, 0UL), 50);
        Assert.All(await _chains.TakeMessagesAsync(), arrived => AssertEmits(arrived, $"DepositFinalized{Tokens}"));

        L1Receipt ether = await _chains.ActAsync(Other, _bridge.OnL2, back, 40UL);
        L1Receipt burned = await _chains.ActAsync(
            User, _bridge.OnL2, Call("withdraw(address,uint256,uint32,bytes)", _tokenOnL2, 11UL, 0UL));
        Assert.All([ether, burned], left => AssertEmits(left, $"WithdrawalInitiated{Tokens}"));
        await _chains.CheckpointAsync();
        AssertEmits(await _chains.PayAsync(ether), $"ETHWithdrawalFinalized{Wei}");
        AssertEmits(await _chains.PayAsync(burned), $"ERC20WithdrawalFinalized{Tokens}");
        Assert.Equal((40UL, 16UL), (await EtherAsync(Receiver), await EtherAsync(_chains.Portal)));
        Assert.Equal(1_000UL, await BalanceAsync(User));
    }

    [Fact]
    public async Task Ether_that_a_receiver_refuses_goes_back_from_the_L2_and_becomes_a_claim_on_L1()
    {
        await OpenAsync();
        await _chains.L2.AskAsync("anvil_setCode", Receiver.ToString(), "0xfe");
        await SetCodeAsync(Receiver, Refusing);
        await OnL1Async(Call("bridgeETHTo(address,uint32,bytes)", Receiver, 0UL), 30);
        await OnL1Async(Call("bridgeETH(uint32,bytes)", 0UL), 8);
        L1Receipt returned = (await _chains.TakeMessagesAsync())[0];
        L1Receipt left =
            await _chains.ActAsync(User, _bridge.OnL2, Call("bridgeETHTo(address,uint32,bytes)", Receiver, 0UL), 8UL);
        await _chains.CheckpointAsync();

        Assert.Equal(
            new BridgePayment(default, User, User, 30),
            _bridge.PaymentOf(returned.Logs.Select(Withdrawal.Read).OfType<Withdrawal>().Single()));
        Assert.True((await _chains.PayAsync(returned)).Succeeded);
        AssertEmits(await _chains.PayAsync(left), "PaymentDeferred(address,address,uint256)");
        Assert.Equal("EtherRefused", await ErrorAsync(L1StandardBridgeAbi.CollectFor(default, Receiver)));
        await SetCodeAsync(Receiver, "0x");
        await OnL1Async(L1StandardBridgeAbi.CollectFor(default, Receiver));
        Assert.Equal(
            (8UL, 0UL, 0UL),
            (await EtherAsync(Receiver), await EtherAsync(_bridge.OnL1), await EtherAsync(_chains.Portal)));
    }

    [Fact]
    public async Task After_the_end_claims_wait_for_a_pause_and_ether_that_never_arrived_goes_back_once()
    {
        await OpenAsync();
        await DepositAsync();
        await _chains.CheckpointAsync();
        (ImmutableArray<Bytes> account, ImmutableArray<Bytes> balance) =
            await _chains.ProveAsync(_tokenOnL2, _bridge.BalanceSlot(_token, User));
        CheckpointRecord last = _chains.Rollup.Tip;
        await OnL1Async(Call("bridgeETHTo(address,uint32,bytes)", Other, 0UL), 30);
        await OnL1Async(Call("bridgeETHTo(address,uint32,bytes)", Other, 0UL), 9);
        await WaitAsync(CloseDelay);
        await _chains.Rollup.CloseAsync();
        ImmutableArray<InboxMessage> inbox = await _chains.ReadInboxAsync();
        Bytes[] payments =
        [
            TokenBridge.Claim(_token, _tokenOnL2, Receiver, last, _chains.Header, account, balance),
            TokenBridge.Refund(last, inbox[^2], _bridge.ReadDeposit(inbox[^2])!),
            new AbiTuple().Add(last.Encode()).Add(inbox[^1].Index).Add(inbox[^1].GasLimit).Add(Receiver).Add(Other)
                .Add(9UL).AddBytes([]).EncodeCall(ContractArtifact.L1StandardBridge.Selector("refundETHTo").Span),
        ];

        await _chains.Rollup.SendAsync(ByName.Rollup("pause"));
        foreach (Bytes payment in payments)
        {
            Assert.Equal("PayoutsPaused", await ErrorAsync(payment));
        }

        await _chains.Rollup.SendAsync(ByName.Rollup("unpause"));
        foreach (Bytes payment in payments)
        {
            await OnL1Async(payment);
            Assert.StartsWith("Already", await ErrorAsync(payment), StringComparison.Ordinal);
        }

        Assert.Equal(
            (300UL, 9UL, 0UL),
            (await BalanceAsync(Receiver), await EtherAsync(Receiver), await EtherAsync(_chains.Portal)));
    }

    private static Hash256 HashOf(string signature) => Keccak256.Hash(Encoding.ASCII.GetBytes(signature));

    /// <summary>Calldata by the signature as other projects spell it. Bytes at its end are empty.</summary>
    private static Bytes Call(string signature, params object[] values)
    {
        AbiTuple arguments = values.Aggregate(
            new AbiTuple(), (all, value) => value is Address address ? all.Add(address) : all.Add((ulong)value));
        return (signature.EndsWith("bytes)", StringComparison.Ordinal) ? arguments.AddBytes([]) : arguments)
            .EncodeCall(HashOf(signature).ToArray().AsSpan(0, 4));
    }

    private static void AssertEmits(L1Receipt receipt, string signature) =>
        Assert.Contains(HashOf(signature), receipt.Logs.Select(log => log.Topics[0]));

    /// <summary>Starts the chains, gives the user 1,000 units of a token, and opens the bridge.</summary>
    private async Task OpenAsync()
    {
        _chains = await TwoChains.StartAsync(p => p with { CloseDelay = CloseDelay, Guardian = User });
        _bridge = new TokenBridge(_chains.Rollup.Address, _chains.Rollup.Contract);
        Bytes description = TokenBridge.CreateToken(default, "Token", "TOK", 6);
        Bytes creation = (byte[])[.. ContractArtifact.BridgedToken.CreationCode.Span, .. description.Span[4..]];
        _token = (await _chains.L1.SendAsync(null, creation)).ContractAddress!.Value;
        _tokenOnL2 = _bridge.TokenOnL2(_token, "Token", "TOK", 6);
        await _chains.L1.SendAsync(_token, Call("mint(address,uint256)", User, 1_000UL));
        await _chains.L1.SendAsync(_token, Call("approve(address,uint256)", _bridge.OnL1, 1_000UL));
        await _chains.L1.SendAsync(TokenBridge.Deployer, _bridge.CreationOnL1);
        L1Receipt opening = await _chains.ActAsync(User, TokenBridge.Deployer, _bridge.CreationOnL2);
        await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.CreateToken(_token, "Token", "TOK", 6));
        await _chains.CheckpointAsync();
        Assert.True((await _chains.PayAsync(opening)).Succeeded);
    }

    private async Task DepositAsync()
    {
        await OnL1Async(TokenBridge.Send(_token, _tokenOnL2, User, 300));
        await _chains.TakeMessagesAsync();
    }

    private async Task<L1Receipt> WithdrawAsync(Address to, ulong amount)
    {
        L1Receipt left = await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.Send(_tokenOnL2, _token, to, amount));
        Assert.True(left.Succeeded);
        return left;
    }

    private async Task<L1Receipt> OnL1Async(Bytes data, ulong value = 0)
    {
        L1Receipt receipt = await _chains.L1.SendAsync(_bridge.OnL1, data, value);
        Assert.True(receipt.Succeeded, receipt.Succeeded ? "" : await ErrorAsync(data));
        return receipt;
    }

    private async Task<string> ErrorAsync(Bytes data, Anvil? chain = null, Address? contract = null)
    {
        L1Call call = new(contract ?? _bridge.OnL1, data, User);
        CallOutcome outcome = await (chain ?? _chains.L1).Client.CallAsync(call, BlockTag.Latest, Cancel);
        Bytes error = Assert.IsType<CallOutcome.Reverted>(outcome).Data;
        ContractArtifact[] known =
            [ContractArtifact.L1StandardBridge, ContractArtifact.Portal, ContractArtifact.Rollup];
        return known.Select(artifact => artifact.Explain(error)?.Name).FirstOrDefault(name => name is not null)
            ?? error.ToString();
    }

    private async Task WaitAsync(ulong seconds) =>
        await _chains.L1.GoToAsync((await _chains.L1.HeadAsync()).Timestamp + seconds);

    private async Task SetCodeAsync(Address account, string code) =>
        await _chains.L1.AskAsync("anvil_setCode", account.ToString(), code);

    private async Task<Bytes> CodeAsync(Address account) =>
        await _chains.L1.Client.GetCodeAsync(account, BlockTag.Latest, Cancel);

    private async Task<ulong> EtherAsync(Address account) =>
        (ulong)await _chains.L1.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);

    private async Task<ulong> BalanceAsync(Address account) => (ulong)UInt256.FromBigEndian(
        (await _chains.L1.CallAsync(new L1Call(_token, Call("balanceOf(address)", account)))).Span);
}
