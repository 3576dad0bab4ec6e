using System.Collections.Immutable;
using System.Globalization;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Random deposits and withdrawals of ether and of a token, with their proofs and payments, while both chains reorganise: what is locked on L1 is what exists on the L2 and what is on its way.</summary>
[Trait("Category", "EndToEnd")]
public sealed class BridgeSumsTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string OperationsVariable = "BRIDGE_OPERATIONS";
    private const string SeedVariable = "BRIDGE_SEED";
    private const ulong Supply = 1_000_000_000;

    private static readonly Address User = Anvil.AddressOf(TestRollup.Key("user"));
    private static readonly Address Receiver = Anvil.AddressOf(TestRollup.Key("receiver"));

    private readonly Dictionary<string, int> _done = [];
    private TwoChains _chains = null!;
    private TokenBridge _bridge = null!;
    private Address _token;
    private Address _tokenOnL2;
    private Books _books = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _chains = await TwoChains.StartAsync();
        _bridge = new TokenBridge(_chains.Rollup.Address);

        // Who creates a bridged token is its bridge: the rich account can mint this one.
        Bytes arguments = TokenBridge.CreateToken(default, "A token", "TOK", 18);
        _token = (await _chains.L1.SendAsync(null, (byte[])[.. ContractArtifact.BridgedToken.CreationCode.Span, .. arguments.Span[4..]])).ContractAddress!.Value;
        _tokenOnL2 = _bridge.TokenOnL2(_token, "A token", "TOK", 18);
        await OnL1Async(_token, Call("mint", new AbiTuple().Add(Anvil.Rich).Add(Supply)));
        await OnL1Async(_token, Call("approve", new AbiTuple().Add(_bridge.OnL1).Add(Supply)));
        await OnL1Async(TokenBridge.Deployer, _bridge.CreationOnL1);
        L1Receipt created = await _chains.ActAsync(User, TokenBridge.Deployer, _bridge.CreationOnL2);
        await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.CreateToken(_token, "A token", "TOK", 18));
        await _chains.CheckpointAsync();
        Assert.True((await _chains.PayAsync(created)).Succeeded);
    }

    public ValueTask DisposeAsync() => _chains.DisposeAsync();

    [Fact]
    public async Task What_is_locked_on_L1_is_what_exists_on_L2_after_any_thousand_operations()
    {
        int operations = Read(OperationsVariable, 1_000);
        int seed = Read(SeedVariable, 20);
        output.WriteLine($"{SeedVariable}={seed} {OperationsVariable}={operations}");
        Random random = new(seed);
        (string L1, string L2, Books Books) kept = await KeepAsync();
        for (int i = 0; i < operations; i++)
        {
            ulong value = (ulong)random.Next(1, 1_000);
            switch (random.Next(24))
            {
                case < 4:
                    await _chains.Rollup.SendAsync(RollupCalls.Deposit(User, 30_000, []), value);
                    _books = _books with { Deposited = _books.Deposited + value, Queued = _books.Queued + value };
                    Count("ether deposited");
                    break;
                case < 8:
                    await OnL1Async(_bridge.OnL1, TokenBridge.Send(_token, _tokenOnL2, User, value));
                    _books = _books with { Tokens = _books.Tokens + value, QueuedTokens = _books.QueuedTokens + value };
                    Count("tokens deposited");
                    break;
                case < 11 when _books.Deposited - _books.Queued > _books.Left + value:
                    Leave(await _chains.ActAsync(User, Withdrawal.MessagePasser, Withdrawal.Initiate(Receiver, 50_000, []), value));
                    _books = _books with { Left = _books.Left + value };
                    Count("ether withdrawn");
                    break;
                case < 14 when _books.Tokens - _books.QueuedTokens > _books.TokensLeft + value:
                    Leave(await _chains.ActAsync(User, _bridge.OnL2, TokenBridge.Send(_tokenOnL2, _token, Receiver, value)));
                    _books = _books with { TokensLeft = _books.TokensLeft + value };
                    Count("tokens withdrawn");
                    break;
                case < 20 when _books.Withdrawals.Count > 0:
                    await GoOnAsync(_books.Withdrawals[random.Next(_books.Withdrawals.Count)]);
                    break;
                case 20:
                    Assert.All(await _chains.TakeMessagesAsync(), receipt => Assert.True(receipt.Succeeded));
                    _books = _books with { Queued = 0, QueuedTokens = 0 };
                    Count("messages taken");
                    break;
                case 21:
                    // What L1 takes back the L2 cannot keep: its checkpoint would be refused.
                    kept = await GoBackAsync(kept, both: true);
                    Count("L1 reorganised");
                    break;
                case 22:
                    kept = await GoBackAsync(kept, both: false);
                    Count("L2 reorganised");
                    break;
                case 23:
                    await _chains.TakeMessagesAsync();
                    _books = _books with { Queued = 0, QueuedTokens = 0 };
                    await _chains.CheckpointAsync();
                    kept = await KeepAsync();
                    Count("posted");
                    break;
                default:
                    break;
            }

            await CompareAsync();
        }

        output.WriteLine(string.Join(", ", _done.Select(entry => $"{entry.Value} {entry.Key}")));
        Assert.True(_done.Count == 10 && _done.Values.All(count => count > 5), "not everything was tried");
    }

    private static int Read(string variable, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), NumberStyles.None, CultureInfo.InvariantCulture, out int value) ? value : otherwise;

    private static Bytes Call(string function, AbiTuple arguments) => arguments.EncodeCall(ContractArtifact.BridgedToken.Selector(function).Span);

    private static async Task<UInt256> TokensAsync(Anvil chain, Address token, string function, AbiTuple arguments) =>
        UInt256.FromBigEndian((await chain.CallAsync(new L1Call(token, Call(function, arguments)))).Span);

    private async Task CompareAsync()
    {
        UInt256 locked = await EtherAsync(_chains.L1, _chains.Portal);
        UInt256 paid = await EtherAsync(_chains.L1, Receiver);
        UInt256 passed = await EtherAsync(_chains.L2, Withdrawal.MessagePasser);
        Assert.Equal(locked, _books.Queued + await EtherAsync(_chains.L2, User) + passed - paid);
        UInt256 lockedTokens = await TokensAsync(_chains.L1, _token, "balanceOf", new AbiTuple().Add(_bridge.OnL1));
        UInt256 paidTokens = await TokensAsync(_chains.L1, _token, "balanceOf", new AbiTuple().Add(Receiver));
        Assert.Equal(lockedTokens, _books.QueuedTokens + await TokensAsync(_chains.L2, _tokenOnL2, "totalSupply", new AbiTuple()) + _books.TokensLeft - paidTokens);
    }

    private void Leave(L1Receipt receipt)
    {
        Assert.True(receipt.Succeeded);
        _books = _books with { Withdrawals = _books.Withdrawals.Add((receipt.Logs.Select(Withdrawal.Read).OfType<Withdrawal>().Single(), receipt.BlockNumber)) };
    }

    /// <summary>Does the next step of a withdrawal. One that is paid is refused a second time, and forgotten.</summary>
    private async Task GoOnAsync((Withdrawal Withdrawal, ulong Block) entry)
    {
        switch ((await _chains.Guide.FindWayAsync(entry.Withdrawal, entry.Block, Cancel)).Stage)
        {
            case WithdrawalStage.Provable provable:
                await _chains.PortalAsync(await _chains.Guide.ProveAsync(entry.Withdrawal, provable.Output, Cancel));
                Count("proven");
                break;
            case WithdrawalStage.Payable:
                await _chains.PortalAsync(PortalCalls.Deliver(entry.Withdrawal));
                Count("paid");
                break;
            case WithdrawalStage.Paid:
                Assert.False((await _chains.L1.SendAsync(_chains.Portal, PortalCalls.Deliver(entry.Withdrawal))).Succeeded);
                _books = _books with { Withdrawals = _books.Withdrawals.Remove(entry) };
                break;
            default:
                Assert.False((await _chains.L1.SendAsync(_chains.Portal, PortalCalls.Deliver(entry.Withdrawal))).Succeeded);
                break;
        }
    }

    private async Task<(string L1, string L2, Books Books)> KeepAsync()
    {
        _books = _books with { Taken = _chains.Taken };
        return ((await _chains.L1.AskAsync("evm_snapshot")).GetString()!, (await _chains.L2.AskAsync("evm_snapshot")).GetString()!, _books);
    }

    /// <summary>Takes back what the L2, or both chains, did since the last checkpoint. A checkpoint itself stays: time does not go back with anvil.</summary>
    private async Task<(string L1, string L2, Books Books)> GoBackAsync((string L1, string L2, Books Books) kept, bool both)
    {
        Assert.True((await _chains.L2.AskAsync("evm_revert", kept.L2)).GetBoolean());
        _chains.Taken = kept.Books.Taken;
        if (both)
        {
            Assert.True((await _chains.L1.AskAsync("evm_revert", kept.L1)).GetBoolean());
            _chains.L1.ForgetNonce();
            _books = kept.Books;
            return await KeepAsync();
        }

        // L1 keeps its messages, which the L2 takes again.
        ulong queued = _books.Deposited - kept.Books.Deposited + kept.Books.Queued;
        ulong tokens = _books.Tokens - kept.Books.Tokens + kept.Books.QueuedTokens;
        _books = kept.Books with { Deposited = _books.Deposited, Tokens = _books.Tokens, Queued = queued, QueuedTokens = tokens };
        return (kept.L1, (await _chains.L2.AskAsync("evm_snapshot")).GetString()!, kept.Books);
    }

    private async Task<UInt256> EtherAsync(Anvil chain, Address account) =>
        await chain.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);

    private async Task OnL1Async(Address to, Bytes data) => Assert.True((await _chains.L1.SendAsync(to, data)).Succeeded);

    private void Count(string operation) => _done[operation] = _done.GetValueOrDefault(operation) + 1;

    /// <summary>What happened to ether and tokens, in their smallest units.</summary>
    private sealed record Books
    {
        /// <summary>Messages that the L2 has taken.</summary>
        public ulong Taken { get; init; }

        /// <summary>Ether deposited ever.</summary>
        public ulong Deposited { get; init; }

        /// <summary>Of it, not on the L2 yet.</summary>
        public ulong Queued { get; init; }

        /// <summary>Ether withdrawn ever.</summary>
        public ulong Left { get; init; }

        /// <summary>Tokens deposited ever.</summary>
        public ulong Tokens { get; init; }

        /// <summary>Of them, not on the L2 yet.</summary>
        public ulong QueuedTokens { get; init; }

        /// <summary>Tokens withdrawn ever.</summary>
        public ulong TokensLeft { get; init; }

        /// <summary>Those that are not known to be paid.</summary>
        public ImmutableList<(Withdrawal Withdrawal, ulong Block)> Withdrawals { get; init; } = [];
    }
}
