using Cloud.Gateway.Eth;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>What a node says about itself.</summary>
public sealed class StandingTests
{
    [Fact]
    public async Task A_node_that_is_behind_tells_where_it_began_where_it_is_and_how_far_it_has_to_go()
    {
        Standing standing = new() { Peers = 3 };
        await using TestChain chain = await StartAsync(standing);
        await chain.SealAsync();
        Assert.False((await chain.ResultAsync("eth_syncing")).GetBoolean());
        Assert.Equal("0x3", (await chain.ResultAsync("net_peerCount")).GetString());

        standing.SyncTarget = 9;
        Assert.Equal(
            """{"startingBlock":"0x0","currentBlock":"0x1","highestBlock":"0x9"}""",
            (await chain.ResultAsync("eth_syncing")).GetRawText());

        // No peer has named a block.
        standing.SyncTarget = 0;
        Assert.Equal("0x1", (await chain.ResultAsync("eth_syncing")).GetProperty("highestBlock").GetString());
    }

    [Fact]
    public async Task A_follower_without_a_link_takes_a_transaction_by_no_method()
    {
        await using TestChain chain = await StartAsync(new Standing { IsCutOff = true });
        Transaction sent = chain.Transfer(0, 0);
        string raw = $"{sent.Raw}";
        foreach (object[] request in (object[][])
        [
            ["eth_sendRawTransaction", raw], ["eth_sendRawTransactionSync", raw, 1],
            ["eth_sendRawTransactionConditional", raw, new { }], ["eth_sendBundle", new { txs = (string[])[raw] }],
        ])
        {
            (_, string message, _) = await chain.ErrorAsync((string)request[0], request[1..]);
            Assert.Contains("no link to a peer", message, StringComparison.Ordinal);
        }

        Assert.False(chain.Node.Pool.TryGet(sent.Hash, out _));
    }

    [Fact]
    public async Task The_methods_that_the_manual_lists_as_missing_are_not_found()
    {
        await using TestChain chain = await TestChain.StartAsync();
        foreach (string method in (string[])
            ["eth_coinbase", "eth_getBlockAccessList", "eth_sendTransaction", "eth_sign", "eth_signTransaction"])
        {
            Assert.Equal((method, -32601), (method, (await chain.ErrorAsync(method)).Code));
        }
    }

    private static Task<TestChain> StartAsync(INodeStanding standing) =>
        TestChain.StartAsync(configure: builder => builder.Services.AddSingleton(standing));

    private sealed class Standing : INodeStanding
    {
        public int Peers { get; init; }

        public ulong? SyncTarget { get; set; }

        public bool IsCutOff { get; init; }
    }
}
