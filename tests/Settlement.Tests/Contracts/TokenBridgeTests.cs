using System.Collections.Immutable;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Tokens between two anvils, the second one in the place of the L2.</summary>
[Trait("Category", "EndToEnd")]
public sealed class TokenBridgeTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Name = "A token";
    private const string Symbol = "TOK";
    private const byte Decimals = 6;
    private const ulong CloseDelay = 20_000;

    private static readonly Address User = Anvil.Rich;
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));
    private static readonly Address Other = Anvil.AddressOf(TestRollup.Key("other"));

    private TwoChains _chains = null!;
    private TokenBridge _bridge = null!;
    private Address _token;
    private Address _tokenOnL2;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _chains = await TwoChains.StartAsync(p => p with { CloseDelay = CloseDelay });
        _bridge = new TokenBridge(_chains.Rollup.Address);

        // Who creates a bridged token is its bridge: the rich account can mint this one.
        Bytes arguments = TokenBridge.CreateToken(default, Name, Symbol, Decimals);
        _token = (await _chains.L1.SendAsync(null, (byte[])[.. ContractArtifact.BridgedToken.CreationCode.Span, .. arguments.Span[4..]])).ContractAddress!.Value;
        _tokenOnL2 = _bridge.TokenOnL2(_token, Name, Symbol, Decimals);
        await OnL1Async(_token, Call("mint", new AbiTuple().Add(User).Add(1_000UL)));
        await OnL1Async(_token, Call("approve", new AbiTuple().Add(_bridge.OnL1).Add(1_000_000UL)));
        Assert.True((await _chains.L1.SendAsync(TokenBridge.Deployer, _bridge.CreationOnL1)).Succeeded);
    }

    public ValueTask DisposeAsync() => _chains.DisposeAsync();

    [Fact]
    public async Task A_token_goes_there_and_back()
    {
        await OpenAsync();
        L1Receipt sent = await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, Receiver, 300));
        L1Receipt minted = Assert.Single(await _chains.TakeMessagesAsync());
        Assert.True(minted.Succeeded);
        Assert.Equal((700UL, 300UL, 300UL), (await BalanceAsync(_chains.L1, _token, User), await BalanceAsync(_chains.L1, _token, _bridge.OnL1), await BalanceAsync(_chains.L2, _tokenOnL2, Receiver)));

        await _chains.ActAsync(Receiver, _tokenOnL2, Call("transfer", new AbiTuple().Add(Other).Add(120UL)));
        L1Receipt left = await _chains.ActAsync(Other, _bridge.OnL2, TokenBridge.Send(_tokenOnL2, _token, Other, 100));
        await _chains.CheckpointAsync();
        L1Receipt paid = await _chains.PayAsync(left);
        Assert.True(paid.Succeeded);
        Assert.Equal((100UL, 200UL, 20UL), (await BalanceAsync(_chains.L1, _token, Other), await BalanceAsync(_chains.L1, _token, _bridge.OnL1), await BalanceAsync(_chains.L2, _tokenOnL2, Other)));
        output.WriteLine($"deposit {sent.GasUsed} gas, minted with {minted.GasUsed}, burned with {left.GasUsed}, payment {paid.GasUsed}");
    }

    [Fact]
    public async Task What_the_L2_does_not_take_comes_back()
    {
        await OpenAsync();

        // No token, another token's side, and one that eats all gas.
        Address greedy = (await _chains.ActAsync(User, null, Creation([0x5b, 0x5f, 0x56]))).ContractAddress!.Value;
        Address strange = _bridge.TokenOnL2(Other, Name, Symbol, Decimals);
        await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.CreateToken(Other, Name, Symbol, Decimals));
        foreach (Address target in (Address[])[Receiver, strange, greedy])
        {
            await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, target, Receiver, 50));
            Assert.Equal(950UL, await BalanceAsync(_chains.L1, _token, User));
            L1Receipt returned = Assert.Single(await _chains.TakeMessagesAsync());
            Assert.True(returned.Succeeded);
            output.WriteLine($"returned with {returned.GasUsed} gas");
            await _chains.CheckpointAsync();
            Assert.True((await _chains.PayAsync(returned)).Succeeded);
            Assert.Equal(1_000UL, await BalanceAsync(_chains.L1, _token, User));
        }
    }

    [Fact]
    public async Task Nothing_is_taken_in_before_the_other_side_is_there()
    {
        Assert.Equal("NotOpen()", await ErrorAsync(_chains.L1, _bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, User, 1), ContractArtifact.L1StandardBridge));
        await OpenAsync();
        Assert.Equal("TokenCallFailed(token: " + Receiver + ")", await ErrorAsync(_chains.L1, _bridge.OnL1, TokenBridge.Send(Receiver, _tokenOnL2, User, 1), ContractArtifact.L1StandardBridge));
        Assert.Equal("TokenCallFailed(token: " + _token + ")", await ErrorAsync(_chains.L1, _bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, User, 1_001), ContractArtifact.L1StandardBridge));

        // Answers everything with 1, so that its balances never change.
        Address still = (await _chains.L1.SendAsync(null, Creation([0x60, 0x01, 0x5f, 0x52, 0x60, 0x20, 0x5f, 0xf3]))).ContractAddress!.Value;
        Assert.Equal("NotWhole(received: 0, amount: 7)", await ErrorAsync(_chains.L1, _bridge.OnL1, TokenBridge.Send(still, _tokenOnL2, User, 7), ContractArtifact.L1StandardBridge));
    }

    [Fact]
    public async Task Only_the_other_side_pays_tokens_out_and_never_more_than_is_locked_for_a_pair()
    {
        await OpenAsync();
        await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, User, 300));
        await _chains.TakeMessagesAsync();
        Bytes payment = new AbiTuple().Add(_token).Add(_tokenOnL2).Add(User).Add(User).Add(1UL).AddBytes([]).EncodeCall(ContractArtifact.L1StandardBridge.Selector("finalizeBridgeERC20").Span);
        Assert.Equal($"OnlyOtherBridge(caller: {User})", await ErrorAsync(_chains.L1, _bridge.OnL1, payment, ContractArtifact.L1StandardBridge));
        Assert.Equal($"OnlyOtherBridge(caller: {User})", await ErrorAsync(_chains.L2, _bridge.OnL2, payment, ContractArtifact.L2StandardBridge));
        Bytes mint = new AbiTuple().Add(_tokenOnL2).Add(_token).Add(User).Add(1UL).EncodeCall(ContractArtifact.L2StandardBridge.Selector("mint").Span);
        Assert.Equal($"OnlyItself(caller: {User})", await ErrorAsync(_chains.L2, _bridge.OnL2, mint, ContractArtifact.L2StandardBridge));
        Assert.Equal($"OnlyBridge(caller: {User})", await ErrorAsync(_chains.L2, _tokenOnL2, Call("mint", new AbiTuple().Add(User).Add(1UL)), ContractArtifact.BridgedToken));
        Assert.StartsWith("NotAPair", await ErrorAsync(_chains.L2, _bridge.OnL2, TokenBridge.Send(_tokenOnL2, Other, User, 1), ContractArtifact.L2StandardBridge), StringComparison.Ordinal);

        // A made-up token that names the real one as its other side, and burns nothing.
        Address forged = (await _chains.ActAsync(User, null, Creation([0x73, .. _token.ToArray(), 0x5f, 0x52, 0x60, 0x20, 0x5f, 0xf3]))).ContractAddress!.Value;
        L1Receipt left = await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.Send(forged, _token, User, 5));
        await _chains.CheckpointAsync();
        Assert.False((await _chains.PayAsync(left)).Succeeded);
        Withdrawal withdrawal = Withdrawal.Read(left.Logs.Single(log => log.Address == Withdrawal.MessagePasser))!;
        ContractError refused = Explain(await RevertAsync(_chains.L1, _chains.Portal, PortalCalls.Deliver(withdrawal)), ContractArtifact.Portal);
        Assert.Equal(("CallFailed", "MoreThanLocked(locked: 0, amount: 5)"), (refused.Name, Explain(Bytes.FromHex(refused.Values[1].Value), ContractArtifact.L1StandardBridge).ToString()));
        Assert.Equal(300UL, await BalanceAsync(_chains.L1, _token, _bridge.OnL1));
    }

    [Fact]
    public async Task A_contract_names_who_gets_its_tokens_on_the_other_side()
    {
        await OpenAsync();

        // Calls the address in the first word of its calldata with the rest, and reverts with what that one reverts with.
        Address proxy = (await _chains.L1.SendAsync(null, Creation(Hex.Decode("0x6020360360206000376000600060203603600060006000355af13d600060003e6027573d6000fd5b00")))).ContractAddress!.Value;
        Bytes unnamed = new AbiTuple().Add(_token).Add(_tokenOnL2).Add(1UL).Add(0UL).AddBytes([]).EncodeCall(ContractArtifact.L1StandardBridge.Selector("bridgeERC20").Span);
        Bytes through = (byte[])[.. new byte[12], .. _bridge.OnL1.ToArray(), .. unnamed.Span];
        Assert.Equal($"ReceiverNotNamed(caller: {proxy})", await ErrorAsync(_chains.L1, proxy, through, ContractArtifact.L1StandardBridge));
        await OnL1Async(_bridge.OnL1, unnamed);
        await _chains.TakeMessagesAsync();
        Assert.Equal(1UL, await BalanceAsync(_chains.L2, _tokenOnL2, User));
    }

    [Fact]
    public async Task A_bridged_token_moves_as_its_holders_say()
    {
        await OpenAsync();
        await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, User, 10));
        await _chains.TakeMessagesAsync();
        Bytes take = Call("transferFrom", new AbiTuple().Add(User).Add(Other).Add(4UL));
        Assert.Equal($"AllowanceTooLow(owner: {User}, spender: {Receiver}, allowed: 0, amount: 4)", await ErrorAsync(_chains.L2, _tokenOnL2, take, ContractArtifact.BridgedToken, Receiver));
        await _chains.ActAsync(User, _tokenOnL2, Call("approve", new AbiTuple().Add(Receiver).Add(5UL)));
        Assert.True((await _chains.ActAsync(Receiver, _tokenOnL2, take)).Succeeded);
        Assert.Equal($"AllowanceTooLow(owner: {User}, spender: {Receiver}, allowed: 1, amount: 4)", await ErrorAsync(_chains.L2, _tokenOnL2, take, ContractArtifact.BridgedToken, Receiver));
        Bytes give = Call("transfer", new AbiTuple().Add(Receiver).Add(7UL));
        Assert.Equal($"BalanceTooLow(account: {User}, balance: 6, amount: 7)", await ErrorAsync(_chains.L2, _tokenOnL2, give, ContractArtifact.BridgedToken));
        Assert.Equal((6UL, 4UL), (await BalanceAsync(_chains.L2, _tokenOnL2, User), await BalanceAsync(_chains.L2, _tokenOnL2, Other)));
    }

    [Fact]
    public async Task When_the_chain_has_ended_its_tokens_are_paid_by_the_last_state()
    {
        await OpenAsync();
        await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, User, 300));
        await _chains.TakeMessagesAsync();
        await _chains.CheckpointAsync();
        (ImmutableArray<Bytes> account, ImmutableArray<Bytes> balance) =
            await _chains.ProveAsync(_tokenOnL2, _bridge.BalanceSlot(_token, User));
        CheckpointRecord last = _chains.Rollup.Tip;
        Bytes claim = TokenBridge.Claim(_token, _tokenOnL2, Receiver, last, _chains.Header, account, balance);
        Assert.Equal("ChainGoesOn()", await ErrorAsync(_chains.L1, _bridge.OnL1, claim, ContractArtifact.L1StandardBridge));

        await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, Other, 40));
        await _chains.L1.GoToAsync((await _chains.L1.HeadAsync()).Timestamp + CloseDelay);
        await _chains.Rollup.CloseAsync();

        // The balance is of this token alone, whatever else was sent to its address on the L2.
        Bytes foreign = TokenBridge.Claim(Other, _tokenOnL2, Receiver, last, _chains.Header, account, balance);
        string refused = await ErrorAsync(_chains.L1, _bridge.OnL1, foreign, ContractArtifact.L1StandardBridge);
        Assert.Matches("^(NotInState|WrongNode)", refused);
        await OnL1Async(_bridge.OnL1, claim);
        Assert.Equal($"AlreadyClaimed(account: {User})", await ErrorAsync(_chains.L1, _bridge.OnL1, claim, ContractArtifact.L1StandardBridge));
        Assert.Equal((300UL, 660UL), (await BalanceAsync(_chains.L1, _token, Receiver), await BalanceAsync(_chains.L1, _token, User)));

        // What the L2 never saw goes back to who sent it, once.
        InboxMessage unseen = (await _chains.ReadInboxAsync())[^1];
        Bytes refund = TokenBridge.Refund(last, unseen, Assert.IsType<TokenDeposit>(_bridge.ReadDeposit(unseen)));
        await OnL1Async(_bridge.OnL1, refund);
        Assert.StartsWith("AlreadyPaid", await ErrorAsync(_chains.L1, _bridge.OnL1, refund, ContractArtifact.Portal), StringComparison.Ordinal);
        Assert.Equal((700UL, 0UL), (await BalanceAsync(_chains.L1, _token, User), await BalanceAsync(_chains.L1, _token, _bridge.OnL1)));
    }

    private static Bytes Call(string function, AbiTuple arguments) => arguments.EncodeCall(ContractArtifact.BridgedToken.Selector(function).Span);

    /// <summary>Creation code of a contract with a code.</summary>
    private static Bytes Creation(byte[] code) => (byte[])[0x60, (byte)code.Length, 0x80, 0x60, 0x0b, 0x60, 0x00, 0x39, 0x60, 0x00, 0xf3, .. code];

    private static async Task<UInt256> BalanceAsync(Anvil chain, Address token, Address account) =>
        UInt256.FromBigEndian((await chain.CallAsync(new L1Call(token, Call("balanceOf", new AbiTuple().Add(account))))).Span);

    private static async Task<Bytes> RevertAsync(Anvil chain, Address to, Bytes data, Address? from = null)
    {
        CallOutcome outcome = await chain.Client.CallAsync(new L1Call(to, data, from ?? User), BlockTag.Latest, Cancel);
        return Assert.IsType<CallOutcome.Reverted>(outcome).Data;
    }

    private static ContractError Explain(Bytes data, ContractArtifact contract) => contract.Explain(data) ?? throw new InvalidOperationException($"no known error: {data}");

    private static async Task<string> ErrorAsync(Anvil chain, Address to, Bytes data, ContractArtifact contract, Address? from = null) =>
        Explain(await RevertAsync(chain, to, data, from), contract).ToString();

    /// <summary>Puts the L2's side up, as anybody may, and has its message delivered.</summary>
    private async Task OpenAsync()
    {
        L1Receipt created = await _chains.ActAsync(User, TokenBridge.Deployer, _bridge.CreationOnL2);
        Assert.True(created.Succeeded);
        await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.CreateToken(_token, Name, Symbol, Decimals));
        await _chains.CheckpointAsync();
        Assert.True((await _chains.PayAsync(created)).Succeeded);
    }

    private async Task<L1Receipt> OnL1Async(Address to, Bytes data)
    {
        L1Receipt receipt = await _chains.L1.SendAsync(to, data);
        Assert.True(receipt.Succeeded, receipt.Succeeded ? "" : (await RevertAsync(_chains.L1, to, data)).ToString());
        return receipt;
    }
}
