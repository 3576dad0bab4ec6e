using System.Text.Json;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using User = Cloud.Cli.Tests.BridgeFixture.User;

namespace Cloud.Cli.Tests;

/// <summary>Commands that move funds check both chains first, and follow the result.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class CheckedTransferTests(BridgeFixture bridge) : IClassFixture<BridgeFixture>
{
    private const string Nobody = "0x00000000000000000000000000000000000000a7";
    private const ulong OneEther = 1_000_000_000_000_000_000;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_withdrawal_goes_on_when_somebody_else_takes_its_steps_first()
    {
        (User user, User stranger) = (await bridge.NewUserAsync(), await bridge.NewUserAsync());
        Address receiver = Address.Parse("0x00000000000000000000000000000000000000b9");
        await user.JsonAsync("deposit 1 --wait");
        string hash = (await user.JsonAsync($"withdraw --amount 1 --to {receiver}")).Text("transaction")!;

        string command = $"withdraw --transaction {hash} --wait";
        Assert.All(
            await Task.WhenAll(user.JsonAsync(command), stranger.JsonAsync(command)),
            static result => Assert.Equal("paid", result.Text("stage")));
        Assert.Equal(OneEther, await bridge.L1.BalanceAsync(receiver, Cancel));
    }

    [Fact]
    public async Task Nothing_is_sent_to_what_is_no_rollup_or_beside_the_gateway_of_another()
    {
        User user = await bridge.NewUserAsync();
        string[] commands = ["deposit 2.5", "withdraw --amount 1", $"force {Nobody}", "reward offer 1"];
        foreach (string command in commands)
        {
            await user.RefusedAsync($"{command} --rollup {Nobody}", $"{Nobody} is no rollup on L1", "--rollup");
        }

        string folder = Path.Combine(bridge.Cloud.DataFolder, "other");
        await user.JsonAsync($"deploy --data {folder} --committee 1 --l1-block 1s --slot 12s --chunk 2s");
        await user.RefusedAsync($"deposit 1 --data {folder}", "serves another rollup", "--url");
        await user.RefusedAsync($"withdraw --amount 1 --data {folder}", "serves another rollup", "--url");
    }

    [Fact]
    public async Task What_must_fail_is_refused_with_the_chain_and_the_reason()
    {
        User user = await bridge.NewUserAsync();
        Address costlyOnL2 = await user.DeployAsync(bridge.L2, "Costly");
        Address closed = await user.DeployAsync(bridge.L2, "Closed");

        // The same nonce gives the same address on both chains.
        await user.DeployAsync(bridge.L1, "Collection");
        await user.DeployAsync(bridge.L1, "Closed");
        Address onlyOnL1 = await user.DeployAsync(bridge.L1, "Costly");
        const string Reason = @"execution reverted: closed\u001b[2J";

        await user.RefusedAsync("deposit 101", "ETH on L1, and the deposit needs 101 ETH", "fund the account");
        await user.RefusedAsync(
            $"deposit 1 --to {closed}", $"the L2 rejects the deposit to {closed}: {Reason}", "--skip-checks");
        await user.RefusedAsync($"deposit 1 --to {costlyOnL2} --gas 100000", "the L2 needs", "raise --gas");
        await user.RefusedAsync($"deposit 1 --to {onlyOnL1}", "a contract on L1 but not on the L2", "--to");
        using (ClosedPort away = new())
        {
            (int code, _, string errors) = await user.RunAsync($"deposit 1 --to {onlyOnL1} --url {away.Url}");
            Assert.True(code == 2 && errors.Contains("no gateway shows", StringComparison.Ordinal), errors);
        }

        await user.RefusedAsync($"force {Nobody} --call 0x12345678", "no contract on the L2", "check the address");
        await user.RefusedAsync($"withdraw --amount 1 --to {closed}", $"takes no ether on L1: {Reason}", "--to");
        await user.RefusedAsync(
            $"withdraw --amount 1 --to {bridge.Cloud.Deployment.Portal}", "L1 pays no withdrawal", "--to");
        await user.RefusedAsync(
            $"validator register --withdrawer {closed}", "never get the stake back", "--withdrawer");
        await user.RefusedAsync("reward offer 1 --pay-in 101", "the fund needs 101 ETH", "fund the account");
        await user.RefusedAsync("vault --collect", "ether that nothing backs", "leave out --collect");
    }

    [Fact]
    public async Task Tokens_that_cannot_cross_are_refused_before_any_transaction()
    {
        User user = await bridge.NewUserAsync();
        Address token = await user.DeployAsync(bridge.L1, "Nameless");
        Address collection = await user.DeployAsync(bridge.L1, "Collection");
        Address shares = await user.DeployAsync(bridge.L1, "Shares");

        await user.RefusedAsync($"deposit 1 --token {shares}", "the token on L1 rebases", "a wrapped form");
        await user.RefusedAsync($"deposit 1 --token {collection}", "is no ERC-20 token", "--token");
        await user.RefusedAsync($"deposit 0.5 --token {token}", "0.5 is no amount of token", "at most 0 decimals");
        await user.RefusedAsync(
            $"deposit 2{new string('0', 30)} --token {token}", "on L1, less than 2", "smaller amount");
        await user.RefusedAsync($"deposit 5 --token {token} --to {token}", "the tokens would be lost", "--to");
        await user.CallAsync(token, "charge(uint256)", new AbiTuple().Add(1UL));
        await user.RefusedAsync($"deposit 5 --token {token} --wait", "the token on L1 keeps a fee", "nothing was sent");
        await user.CallAsync(token, "ban(address)", new AbiTuple().Add(user.Address));
        await user.RefusedAsync($"deposit 5 --token {token} --wait", @"reverted: banned\u001b[2J", "nothing was sent");
    }

    /// <summary>Each part waits for slots and proofs, so they share the time.</summary>
    [Fact]
    public async Task Ether_and_tokens_reach_their_receivers_or_the_command_says_where_they_are() => await Task.WhenAll(
        ContractWalletsGetTheirGasOnBothChainsAsync(),
        FailureOnTheL2IsReportedAsync(),
        StuckWithdrawalIsRedirectedAsync(),
        TokensAreKnownByTheirAddressAsync());

    private async Task ContractWalletsGetTheirGasOnBothChainsAsync()
    {
        User user = await bridge.NewUserAsync();
        Address onL2 = await user.DeployAsync(bridge.L2, "Costly");
        Address onL1 = await user.DeployAsync(bridge.L1, "Costly");

        Assert.Equal("success", (await user.JsonAsync($"deposit 1 --to {onL2} --wait")).Text("l2Status"));
        Assert.Equal(OneEther, await bridge.L2.BalanceAsync(onL2, Cancel));
        Assert.Equal("paid", (await user.JsonAsync($"withdraw --amount 1 --to {onL1} --wait")).Text("stage"));
        Assert.Equal(OneEther, await bridge.L1.BalanceAsync(onL1, Cancel));
    }

    private async Task FailureOnTheL2IsReportedAsync()
    {
        User user = await bridge.NewUserAsync();
        Address closed = await user.DeployAsync(bridge.L2, "Closed");
        const string Reason = @"execution reverted: closed\u001b[2J";

        (int code, string output, string errors) =
            await user.RunAsync($"deposit 1 --to {closed} --skip-checks --wait --json");
        using JsonDocument deposit = JsonDocument.Parse(output);
        string hash = deposit.RootElement.Text("l2Transaction")!;
        Assert.Equal((1, "failed"), (code, deposit.RootElement.Text("l2Status")));
        Assert.Contains(
            $"the deposit failed on the L2 in transaction {hash}: {Reason}", errors, StringComparison.Ordinal);
        Assert.Contains($"with the sender {user.Address}", errors, StringComparison.Ordinal);
        (code, output, _) = await CloudProcess.RunAsync(user.Variables, "tx", hash);
        Assert.Equal(0, code);
        Assert.Contains($"and it failed: {Reason}", output, StringComparison.Ordinal);
        Assert.Equal(Reason, (await CloudProcess.JsonAsync(user.Variables, "tx", hash)).Text("failure"));

        (code, _, errors) = await user.RunAsync($"force {Nobody} --value 99999999999 --no-wait");
        Assert.Equal(0, code);
        Assert.Matches("^warning: .* ETH on the L2, and .* fails unless the funds arrive", errors);

        using ClosedPort down = new();
        (code, output, errors) = await user.RunAsync($"force {Nobody} --value 1 --url {down.Url}");
        Assert.Equal(0, code);
        Assert.StartsWith(
            "warning: the transaction is neither simulated nor followed", errors, StringComparison.Ordinal);
        Assert.Contains("follow it with", output, StringComparison.Ordinal);
    }

    private async Task StuckWithdrawalIsRedirectedAsync()
    {
        (User user, User stranger) = (await bridge.NewUserAsync(), await bridge.NewUserAsync());
        Address closed = await user.DeployAsync(bridge.L1, "Closed");
        Address receiver = Address.Parse("0x00000000000000000000000000000000000000a8");

        // A deposit takes a nonce of its sender on the L2, so the withdrawal must come after it.
        await user.JsonAsync("deposit 1 --wait");
        string hash = (await user.JsonAsync($"withdraw --amount 1 --to {closed} --skip-checks")).Text("transaction")!;
        ulong before = (await user.NoncesAsync()).L1;

        (int code, _, string errors) = await user.RunAsync($"withdraw --transaction {hash} --wait");
        Assert.Equal(2, code);
        Assert.Contains(
            $"L1 rejects the withdrawal's payment: {closed} rejects the call", errors, StringComparison.Ordinal);
        Assert.Contains($"--transaction {hash} --redirect ADDRESS", errors, StringComparison.Ordinal);
        Assert.Equal(before + 1, (await user.NoncesAsync()).L1);

        string redirect = $"withdraw --transaction {hash} --redirect {receiver}";
        await stranger.RefusedAsync(redirect, $"only its sender {user.Address}", "--keystore");
        await user.RefusedAsync($"withdraw --transaction {hash} --to {receiver}", "--to does not change", "--redirect");
        Assert.Equal($"1 ETH are paid to {receiver}", (await user.JsonAsync(redirect)).Text("message"));
        Assert.Equal(OneEther, await bridge.L1.BalanceAsync(receiver, Cancel));
    }

    private async Task TokensAreKnownByTheirAddressAsync()
    {
        User user = await bridge.NewUserAsync();
        Address token = await user.DeployAsync(bridge.L1, "Named");
        Address nameless = await user.DeployAsync(bridge.L1, "Nameless");

        (int code, string output, string errors) = await user.RunAsync($"deposit 5 --token {token} --wait");
        Assert.True(code == 0, errors);
        Assert.Contains(@"5 ONE\u001b[31m for", output, StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', output);
        await user.CallAsync(token, "rename()", new AbiTuple());
        await user.CallAsync(token, "ban(address)", new AbiTuple().Add(Address.Parse(Nobody)));

        JsonElement again = await user.JsonAsync($"deposit 0.000000000000000000000001 --token {token} --no-wait");
        Address onL2 = Address.Parse(again.Text("tokenOnL2")!);
        Assert.Contains($"as L2 token {onL2}", output, StringComparison.Ordinal);
        JsonElement bare = await user.JsonAsync($"deposit 7 --token {nameless} --wait");
        Assert.Equal(("7", "success"), (bare.Text("units"), bare.Text("l2Status")));

        await user.RefusedAsync($"withdraw --amount 6 --token {onL2}", "on the L2, less than 6", "smaller amount");
        await user.RefusedAsync($"withdraw --amount 1 --token {onL2} --to {Nobody}", "the token on L1 rejects", "--to");
        Assert.Equal("0", (await user.JsonAsync($"withdraw --collect --token {token}")).Text("units"));
        await user.JsonAsync($"withdraw --amount 2 --token {onL2}");
        await user.JsonAsync($"withdraw --amount 3 --token {token}");
        Assert.Equal(UInt256.One, await bridge.L2.ReadAsync(onL2, BridgedTokenAbi.BalanceOf(user.Address), Cancel));
    }
}
