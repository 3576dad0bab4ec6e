using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Cli.Funds;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Cloud.Testing.L1;
using Spectre.Console;

namespace Cloud.Cli.Tests;

/// <summary>One anvil is both chains, and its contracts never get anywhere. A poll takes a minute, at once.</summary>
[Trait("Category", "EndToEnd")]
public sealed class WaitTests : IAsyncLifetime, IJsonRpc
{
    private static readonly Address Contract = Address.Parse(new string('1', 40));
    private static readonly string Zeros = $"0x{new string('0', 64 * 8)}";

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));
    private readonly StringWriter _errors = new();
    private readonly Dictionary<string, string> _answers = [];
    private AnvilProcess _anvil = null!;
    private BridgeSession _session = null!;
    private bool _hasEnded;
    private bool _mines;
    private int _pollsUntilPaid = int.MaxValue;

    public string Endpoint => "anvil";

    public async ValueTask InitializeAsync()
    {
        _anvil = await AnvilProcess.StartAsync([], _limit.Token);
        DeployedRollup deployed = new(default, new RollupClock(0, 12, 4, 2, 2, 2), default, [], 0);
        _session = new BridgeSession(
            new Terminal(AnsiConsole.Console, TextWriter.Null, _errors, new FastTime()),
            new RollupOnL1(Chain.L1(this), AnvilProcess.ChainId, Contract, deployed, Contract),
            Chain.L2(this),
            LocalL1.Rich,
            IsJson: true,
            SkipsChecks: false);
    }

    public async ValueTask DisposeAsync()
    {
        await _anvil.DisposeAsync();
        await _errors.DisposeAsync();
        _limit.Dispose();
    }

    public async Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        if (method == "eth_call")
        {
            string data = $"{parameters[0]!["data"] ?? parameters[0]!["input"]}";
            string paid = $"{ContractArtifact.Portal.Selector("finalizedWithdrawals")}";
            if (data.StartsWith(paid, StringComparison.Ordinal) && _pollsUntilPaid-- <= 0)
            {
                return Answer($"0x{1:x64}");
            }

            string output = $"{ContractArtifact.Portal.Selector("getL2OutputIndexAfter")}";
            return data.StartsWith(output, StringComparison.Ordinal)
                ? throw new L1Exception(new L1Failure.Refused(Endpoint, method, 3, "reverted", default))
                : Answer(_hasEnded && data == $"{ByName.Rollup("ended")}" ? $"0x{1:x64}{0:x64}" : Zeros);
        }

        if (_mines && method == "eth_getBlockByNumber" && $"{parameters[0]}" == "latest")
        {
            await _anvil.AskAsync("anvil_mine", [1, 12], cancellationToken);
        }

        return _answers.TryGetValue(method, out string? given)
            ? Answer(given)
            : await _anvil.Rpc.CallAsync(method, parameters, cancellationToken);

        static JsonElement Answer(string text) =>
            JsonSerializer.SerializeToElement(text);
    }

    [Fact]
    public async Task The_wait_for_a_time_ends_when_L1_stands_still() => Assert.Contains(
        "L1 has shown no new block for 10 minutes",
        (await Assert.ThrowsAsync<ChainException>(
            () => L1Wait.UntilAsync(_session, DateTimeOffset.MaxValue, isPatient: true, _limit.Token))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task The_wait_for_a_receipt_ends()
    {
        Assert.Equal(ExitCode.Unfinished, await ContinueAsync(default));
        Assert.Contains("is in no block of the L2", _errors.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false, "L1 has shown no new block")]
    [InlineData(true, false, "has not moved for 30 minutes: wait for the")]
    [InlineData(true, true, "the chain has ended")]
    public async Task The_wait_for_a_withdrawal_ends_with_the_cause(bool mines, bool hasEnded, string cause)
    {
        Hash256 sent = await WithdrawAsync();
        (_mines, _hasEnded) = (mines, hasEnded);

        ChainException end = await Assert.ThrowsAsync<ChainException>(() => ContinueAsync(sent));

        Assert.Contains(cause, end.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, ExitCode.Right)]
    [InlineData(2, ExitCode.Unusable)]
    public async Task A_redirection_fails_if_somebody_pays_the_target_while_it_waits(int polls, int code)
    {
        Hash256 sent = await WithdrawAsync();
        _pollsUntilPaid = polls;
        WithdrawRun run = new(_session with { SkipsChecks = true }, Contract, waits: true) { RedirectTo = Contract };

        Assert.Equal(code, await run.ContinueAsync(sent, _limit.Token));
        Assert.Equal(polls > 0, _errors.ToString().Contains("another transaction has paid", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0x01", "has not sealed the bridge's announcement within 15 minutes")]
    [InlineData("0x", "has not included the transaction that creates")]
    public async Task The_waits_for_the_token_bridge_end(string code, string cause)
    {
        _answers["eth_getCode"] = code;
        _answers["eth_getBalance"] = "0xffffffffffffffffff";
        _answers["eth_sendRawTransaction"] = $"{default(Hash256)}";

        Refusal? end = await new DepositTokensRun(_session, Contract, waits: true, TimeSpan.Zero)
            .PrepareAsync(new BridgedPair(Contract, Contract, "", "", 0), _limit.Token);

        Assert.Contains(cause, end?.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_gateway_nothing_is_sent_to_an_address_that_an_older_rollup_leaves_vacant()
    {
        Address vacant = ReservedAddresses.All[0x10];
        L2Message deposit = new("the deposit", vacant, UInt256.One, default, IsDeposit: true, Gas: null);

        _ = (await new InboxSender(_session with { Gateway = null }).SendAsync(deposit, _limit.Token))
            .TryGet(out _, out Refusal? refusal);

        Assert.Contains("would be lost", refusal?.Cause, StringComparison.Ordinal);
        Assert.NotNull(Receivers.CheckTakesTokens(_session.Rollup, new(Contract, Contract, "", "", 0), vacant));
    }

    [Theory]
    [InlineData(3, 0x19, false, false)]
    [InlineData(2, 0x19, false, true)]
    [InlineData(3, 0x06, true, false)]
    [InlineData(3, 0x06, false, true)]
    [InlineData(3, 0x10, true, true)]
    public async Task Without_a_gateway_ether_goes_where_the_version_or_the_genesis_has_code(
        ulong version, int last, bool knowsGenesis, bool isRefused)
    {
        GenesisAccount weth = new(ReservedAddresses.All[0x06], UInt256.Zero, 1, new byte[1]);
        GenesisAccount vacant = new(ReservedAddresses.All[0x10], UInt256.Zero, 1, ReservedAddresses.RevertingCode);
        RollupOnL1 rollup = _session.Rollup with
        {
            Deployed = _session.Rollup.Deployed with { Version = version },
            GenesisAccounts = knowsGenesis ? [weth, vacant] : [],
        };
        L2Message deposit = new("the deposit", ReservedAddresses.All[last], 1, default, IsDeposit: true, Gas: null);

        // The next check ends the run before anything is sent.
        _answers["eth_getBalance"] = "0x0";
        _ = (await new InboxSender(_session with { Gateway = null, Rollup = rollup }).SendAsync(deposit, _limit.Token))
            .TryGet(out _, out Refusal? refusal);

        Assert.Equal(isRefused, refusal?.Cause.Contains("would be lost", StringComparison.Ordinal));
    }

    private async Task<Hash256> WithdrawAsync()
    {
        string passer = $"{Withdrawal.MessagePasser}";
        await _anvil.AskAsync("anvil_setCode", [passer, $"{ContractArtifact.MessagePasser.Code}"], _limit.Token);
        JsonObject withdrawal = new() { ["from"] = $"{_session.Account}", ["to"] = passer, ["value"] = "0x1" };
        JsonElement sent = await _anvil.AskAsync("eth_sendTransaction", [withdrawal], _limit.Token);
        await _anvil.AskAsync("anvil_mine", [1], _limit.Token);
        return Hash256.Parse(sent.GetString()!);
    }

    private Task<int> ContinueAsync(Hash256 transaction) =>
        new WithdrawRun(_session, Contract, waits: true).ContinueAsync(transaction, _limit.Token);

    private sealed class FastTime : TimeProvider
    {
        private readonly InstantTime _time = new();

        public override long TimestampFrequency => _time.TimestampFrequency / 30;

        public override long GetTimestamp() => _time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _time.CreateTimer(callback, state, dueTime, period);
    }
}
