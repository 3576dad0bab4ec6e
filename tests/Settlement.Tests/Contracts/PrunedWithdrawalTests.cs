using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Withdrawals;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Trait("Category", "EndToEnd")]
public sealed class PrunedWithdrawalTests
{
    private static readonly Address User = Anvil.AddressOf(TestRollup.Key("user"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_portal_accepts_proofs_from_a_node_that_has_only_its_newest_state_or_only_the_logs()
    {
        await using TwoChains chains = await TwoChains.StartAsync();
        PrunedRpc node = new(chains.L2.Rpc);
        WithdrawalGuide guide = new(chains.L1.Client, node, chains.Portal);
        Withdrawal first = await WithdrawAsync(chains);
        await chains.CheckpointAsync();
        Withdrawal second = await WithdrawAsync(chains);
        await chains.CheckpointAsync();

        // The newest state fits the newest output, which has the first withdrawal too.
        await chains.PortalAsync(await guide.ProveAsync(first, 0, Cancel));

        // A withdrawal that no output has yet: no state fits any more.
        await WithdrawAsync(chains);
        L1Exception failure = await Assert.ThrowsAsync<L1Exception>(() => guide.ProveAsync(second, 1, Cancel));
        Assert.Contains("Try again when the next output is on L1", failure.Message, StringComparison.Ordinal);
        node.HasLogs = true;
        await chains.PortalAsync(await guide.ProveAsync(second, 1, Cancel));
    }

    private static async Task<Withdrawal> WithdrawAsync(TwoChains chains)
    {
        L1Receipt receipt = await chains.ActAsync(
            User, Withdrawal.MessagePasser, Withdrawal.Initiate(User, 100_000, []));
        return Assert.Single(receipt.Logs.Select(Withdrawal.Read).OfType<Withdrawal>());
    }

    /// <summary>Makes anvil answer as a node that has headers and the newest state only.</summary>
    private sealed class PrunedRpc(IJsonRpc inner) : IJsonRpc
    {
        public string Endpoint => "pruned";

        public bool HasLogs { get; set; }

        public Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) => method switch
            {
                "eth_getHeaderByNumber" => inner.CallAsync(
                    "eth_getBlockByNumber", new JsonArray(parameters[0]!.DeepClone(), false), cancellationToken),
                "eth_getProof" when (string?)parameters[2] == "latest" => inner.CallAsync(
                    method, parameters, cancellationToken),
                "eth_getLogs" when HasLogs => inner.CallAsync(method, parameters, cancellationToken),
                _ => Task.FromException<JsonElement>(new L1Exception(
                    new L1Failure.Refused(Endpoint, method, 4444, "pruned history unavailable", default))),
            };
    }
}
