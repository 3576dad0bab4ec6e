using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Legacy;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Watching;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class FalseEventTests(Anvil anvil)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, "another committee of epoch 0")]
    [InlineData(true, "no committee of epoch 0")]
    public async Task A_past_committee_that_is_false_or_left_out_is_found(bool isLeftOut, string difference)
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await rollup.ProposeInAsync(1);
        await rollup.SetUpAtAsync(rollup.Parameters.EpochSlots);
        await anvil.AskAsync("anvil_mine", 40, 0);

        // The event is true and the contract's hash is changed, which is the same difference as a false event.
        string first = $"{await rollup.QueryAsync("committees", 0)}";
        LyingRpc liar = new(anvil.Rpc)
        {
            Lie = (method, answer) => (method, isLeftOut) switch
            {
                ("eth_call", false) when $"{answer}" == first => JsonValue.Create($"{Keccak256.Hash([1])}"),
                ("eth_getLogs", true) => new JsonArray(
                [
                    .. answer.AsArray().Where(log => !$"{log!["data"]}".Contains(first[2..], StringComparison.Ordinal))
                        .Select(static log => log!.DeepClone()),
                ]),
                _ => null,
            },
        };
        RollupWatcher watcher = new(new L1Client(liar), options);
        await PollAsync(watcher, () => watcher.Problem is not null || watcher.View is not null);
        Assert.Contains(difference, watcher.Problem?.Message, StringComparison.Ordinal);

        liar.Lie = null;
        await PollAsync(watcher, () => watcher.View is not null);
        Assert.Contains(0UL, watcher.State.Committees.Keys);
    }

    [Fact]
    public async Task Past_committees_are_compared_although_L1_drops_its_state_while_a_range_is_read()
    {
        (_, WatcherOptions options) = await StartAsync();
        await anvil.AskAsync("anvil_mine", 40, 0);
        InterruptedRpc pruning = new(anvil.Rpc, async (method, parameters) =>
        {
            if (method == "eth_getLogs")
            {
                await anvil.AskAsync("anvil_mine", 1, 0);
            }

            string newest = BlockTag.Of((await anvil.HeadAsync()).Number).Text;
            return method == "eth_call" && $"{parameters[1]}" is not "latest" and var block && block != newest
                ? new L1Failure.Unavailable("missing trie node")
                : null;
        });
        RollupWatcher watcher = new(new L1Client(pruning), options);

        await PollAsync(watcher, () => watcher.Problem is not null || watcher.State.Committees.ContainsKey(0));

        Assert.Null(watcher.Problem);
    }

    [Fact]
    public async Task A_drawing_that_leaves_the_chain_while_it_is_compared_is_no_lie()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        bool replaces = false;
        InterruptedRpc honest = new(anvil.Rpc, async (method, parameters) =>
        {
            if (replaces && $"{parameters}".Contains($"{ByName.Rollup("epochSlots")}", StringComparison.Ordinal))
            {
                replaces = false;
                await anvil.AskAsync("anvil_rollback", 1);
                await anvil.AskAsync("anvil_mine", 1);
                anvil.ForgetNonce();
            }

            return null;
        });
        RollupWatcher watcher = new(new L1Client(honest), options);
        await PollAsync(watcher, () => watcher.View is not null);
        await rollup.SetUpAtAsync(rollup.Parameters.EpochSlots);

        replaces = true;
        await PollAsync(watcher, () => !replaces);

        Assert.Contains(
            "left the chain", Assert.IsType<L1Failure.Unavailable>(watcher.Problem).Message, StringComparison.Ordinal);
        await PollAsync(watcher, () => watcher.Problem is null);
    }

    [Fact]
    public async Task An_invented_punishment_is_found()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        RollupWatcher watcher = new(anvil.Client, options);
        await PollAsync(watcher, () => watcher.View is not null);
        Hash256 member = new(new AbiTuple().Add(rollup.CommitteeOf(0).Members[0]).Encode());
        L1Block head = watcher.Head!;
        L1Log invented = new(
            rollup.Address,
            [ContractArtifact.Rollup.Topic("EquivocationProven"), member, default, default],
            new byte[64],
            head.Number,
            head.Hash,
            default,
            0);
        WatchedBlock block = WatchedBlock.Of(head, [invented], watcher.State).Block;

        Assert.Contains("a punishment of", await CompareAsync(anvil.Client, rollup, block), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_a_spare_on_the_same_host_shows_a_call_that_was_left_out_but_cannot_replay_it()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync(version: 2);
        await rollup.GoToSlotAsync(2);
        RollupWatcher watcher = new(anvil.Client, options);
        await PollAsync(watcher, () => watcher.View is not null);
        CheckpointHeader header = rollup.Header(1);
        await rollup.SendAsync(Version2Calls.CallForCheckpoint(
            rollup.Tip.BlobsHash, header.Encode(), 0, CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1))));
        L1Block called = await anvil.HeadAsync();
        await rollup.GoToSlotAsync(3);
        L1Block later = await anvil.HeadAsync() with { LogsBloom = called.LogsBloom };

        JsonNode? replayed = null;
        LyingRpc spare = new(anvil.Rpc) { Lie = (method, logs) => method == "eth_getLogs" ? replayed ??= logs : null };
        using FailoverJsonRpc both =
            new([new LyingRpc(anvil.Rpc), spare], 1, TimeSpan.Zero, TimeSpan.Zero, new InstantTime());
        L1Client client = new(both);

        Assert.Contains("no call for", await CompareAsync(client, rollup, Empty(called)), StringComparison.Ordinal);
        Assert.Null(await CompareAsync(client, rollup, Empty(later)));

        WatchedBlock Empty(L1Block block) => WatchedBlock.Of(block, [], watcher.State).Block;
    }

    private static async Task<string?> CompareAsync(L1Client client, TestRollup rollup, WatchedBlock block) =>
        await new ContractCheck(client, rollup.Address, BlockTag.Of(block.Header.Number), Cancel)
            .FindDifferenceAsync(block.After, [block], null);

    private static async Task PollAsync(RollupWatcher watcher, Func<bool> isDone)
    {
        for (int look = 0; !isDone(); look++)
        {
            Assert.True(look < 200, $"{watcher.Problem}");
            _ = await watcher.PollAsync(Cancel).FailureAsync();
        }
    }

    private async Task<(TestRollup Rollup, WatcherOptions Options)> StartAsync(int version = TestRollup.Newest)
    {
        ulong before = (await anvil.HeadAsync()).Number;
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: version);
        return (rollup, new WatcherOptions
        {
            Rollup = rollup.Address,
            GenesisHash = rollup.Parameters.GenesisHash,
            DeploymentBlock = before,
            LogRange = 5,
            ReorgDepth = 10,
        });
    }

    /// <summary>Lets L1 change before a request, or fail it.</summary>
    private sealed class InterruptedRpc(IJsonRpc inner, Func<string, JsonArray, Task<L1Failure?>> before) : IJsonRpc
    {
        public string Endpoint => inner.Endpoint;

        public async Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default) =>
            await before(method, parameters) is { } failure
                ? throw new L1Exception(failure)
                : await inner.CallAsync(method, parameters, cancellationToken);
    }
}
