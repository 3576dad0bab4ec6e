using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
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
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Settlement.Tests.Watching;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RollupWatcherTests(Anvil anvil)
{
    private const int Depth = 10;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task After_a_start_it_catches_up_although_L1_grows_with_every_look()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await rollup.ProposeInAsync(1);
        await anvil.AskAsync("anvil_mine", 40);
        RollupWatcher watcher = new(anvil.Client, options);
        for (int look = 0; watcher.View is null; look++)
        {
            Assert.True(look < 100, $"still {watcher.Behind} blocks behind");
            await watcher.PollAsync(Cancel);
            await anvil.AskAsync("evm_mine");
        }

        Assert.Equal(1UL, watcher.State.Pending.Number);
    }

    [Fact]
    public async Task A_look_at_an_L1_that_has_not_grown_is_one_request()
    {
        (_, WatcherOptions options) = await StartAsync();
        using HttpJsonRpc rpc = new(anvil.Address, TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
        LyingRpc counted = new(rpc);
        RollupWatcher watcher = new(new L1Client(counted), options);
        await CatchUpAsync(watcher);
        List<string> asked = [];
        counted.Lie = (method, _) =>
        {
            asked.Add(method);
            return null;
        };
        await watcher.PollAsync(Cancel);
        Assert.Equal(["eth_getBlockByNumber"], asked);
    }

    [Fact]
    public async Task Epochs_that_went_by_without_a_committee_are_told_from_those_whose_committee_is_to_come()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await rollup.SetUpAtAsync(4 * 10);
        RollupWatcher watcher = new(anvil.Client, options);
        await CatchUpAsync(watcher);
        Assert.Equal([3UL, 4, 5, 6, 7, 8, 9], Enumerable.Range(0, 20).Select(epoch => (ulong)epoch).Where(watcher.State.IsSkipped));
        Assert.Equal([0UL, 7, 1, 0], ((ulong[])[2, 3, 9, 10]).Select(watcher.State.CountSkipped));
    }

    [Fact]
    public async Task Epochs_before_a_late_first_drawing_went_by_without_a_committee()
    {
        ulong before = (await anvil.HeadAsync()).Number;
        TestRollup rollup = await TestRollup.DeployAsync(anvil);
        await rollup.SetUpAtAsync(4 * 2);
        WatcherOptions options = new() { Rollup = rollup.Address, GenesisHash = default, DeploymentBlock = before };
        RollupWatcher watcher = new(anvil.Client, options);
        await CatchUpAsync(watcher);
        Assert.Equal([0UL, 1], Enumerable.Range(0, 20).Select(epoch => (ulong)epoch).Where(watcher.State.IsSkipped));
    }

    [Fact]
    public async Task After_an_outage_longer_than_the_reorganisation_depth_it_reports_each_block_and_no_reorganisation()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        RollupWatcher watcher = new(anvil.Client, options);
        await CatchUpAsync(watcher);
        ulong seen = watcher.Head!.Number;
        await rollup.ProposeInAsync(1);
        await anvil.AskAsync("anvil_mine", 4 * Depth);
        ulong newest = (await anvil.HeadAsync()).Number;

        List<WatchStep> steps = [];
        while (watcher.Head?.Number != newest)
        {
            Assert.True(steps.Count == 0 || watcher.View is null, "an old block is offered as L1's newest");
            steps.AddRange(await watcher.PollAsync(Cancel));
        }

        Assert.Empty(steps.OfType<WatchStep.Reorged>());
        Assert.Equal(
            Enumerable.Range((int)seen + 1, (int)(newest - seen)),
            steps.OfType<WatchStep.Added>().Select(added => (int)added.Block.Header.Number));
        Assert.Equal(1UL, watcher.View!.State.Pending.Number);
    }

    [Fact]
    public async Task What_it_missed_while_events_could_not_be_had_is_read_again()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await using L1FaultProxy proxy = await L1FaultProxy.StartAsync(new L1FaultProxyOptions { Target = anvil.Address }, Cancel);
        using HttpJsonRpc rpc = new(proxy.Address, TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
        RollupWatcher watcher = new(new L1Client(rpc), options);
        await CatchUpAsync(watcher);
        int failed = 0;
        for (ulong slot = 1; slot <= 3; slot++)
        {
            await rollup.ProposeInAsync(slot);
            for (int block = 0; block < Depth / 2; block++)
            {
                await anvil.AskAsync("evm_mine");
                if (block == 0 || watcher.Problem is not null)
                {
                    proxy.Expect("eth_getLogs", L1Fault.ServerError);
                }

                _ = await watcher.PollAsync(Cancel).FailureAsync();
                failed += watcher.Problem is L1Failure.Unreachable ? 1 : 0;
            }
        }

        Assert.InRange(failed, Depth / 2, 3 * Depth / 2);
        await FollowsAsync(watcher, 3);
    }

    [Theory]
    [InlineData("a header that does not give its hash")]
    [InlineData("a parent that is not there")]
    [InlineData("events left out")]
    [InlineData("events added")]
    [InlineData("events changed")]
    [InlineData("events of another block")]
    public async Task An_endpoint_that_lies_about_a_block_is_named_with_the_setting_and_another_one_is_asked(string what)
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        LyingRpc liar = new(anvil.Rpc);
        RollupWatcher watcher = new(ClientOf(liar), options);
        await CatchUpAsync(watcher);
        for (ulong slot = 1; slot <= 3; slot++)
        {
            await rollup.ProposeInAsync(slot);
        }

        JsonNode first = JsonNode.Parse((await anvil.AskAsync("ots_getBlockDetails", "0x0")).GetRawText())!;
        liar.Lie = (method, answer) => (what, method) switch
        {
            ("a header that does not give its hash", "ots_getBlockDetails") =>
                new JsonObject { ["block"] = With(answer["block"]!, "parentHash") },
            ("a parent that is not there", "ots_getBlockDetailsByHash") => first.DeepClone(),
            ("events left out", "eth_getLogs") => new JsonArray(),
            ("events added", "eth_getLogs") => Each(answer, log => [log, log]),
            ("events changed", "eth_getLogs") => Each(answer, log => [With(log, "data")]),
            ("events of another block", "eth_getLogs") => Each(answer, log => [With(log, "blockHash")]),
            _ => null,
        };
        L1Failure.Lie failure = await LieAsync(watcher);
        Assert.StartsWith("L1 endpoint liar gave data that cannot be true: ", failure.Message, StringComparison.Ordinal);
        Assert.EndsWith("Take it out of --l1.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0UL, watcher.State.Pending.Number);

        // The liar rests, and what the other one says is followed.
        await FollowsAsync(watcher, 3);
    }

    [Theory]
    [InlineData("CheckpointProposed")]
    [InlineData("DepositQueued")]
    [InlineData("CommitteeDrawn")]
    [InlineData("EpochProven")]
    [InlineData("all")]
    public async Task An_endpoint_whose_history_always_lacks_the_same_events_is_named_and_another_one_is_asked(string missing)
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, []), UInt256.One);
        await rollup.ProposeInAsync(1);
        await rollup.SendAsync(rollup.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1)));
        await rollup.ProposeInAsync(2);
        await anvil.AskAsync("anvil_mine", 40);
        LyingRpc liar = new(anvil.Rpc)
        {
            Lie = (method, answer) => method == "eth_getLogs"
                ? new JsonArray([.. answer.AsArray().Where(log => missing != "all" && log!["topics"]![0]!.GetValue<string>() != TopicOf(missing)).Select(log => log!.DeepClone())])
                : null,
        };
        RollupWatcher alone = new(new L1Client(liar), options);
        RollupWatcher watcher = new(ClientOf(liar), options);
        foreach (RollupWatcher each in (RollupWatcher[])[alone, watcher])
        {
            for (int look = 0; each.Problem is null; look++)
            {
                Assert.True(look < 100, $"believed: checkpoint {each.State.Pending.Number}, {each.State.Inbox.Count} messages");
                _ = await each.PollAsync(Cancel).FailureAsync();
            }

            Assert.Null(each.View);
            Assert.StartsWith("L1 endpoint liar gave data that cannot be true: ", each.Problem.Message, StringComparison.Ordinal);
            Assert.EndsWith("Take it out of --l1.", each.Problem.Message, StringComparison.Ordinal);
        }

        await FollowsAsync(watcher, 2);
        Assert.Equal((1UL, 1UL), (watcher.State.Proven.Number, watcher.State.Inbox.Count));
    }

    [Theory]
    [InlineData("DepositQueued")]
    [InlineData("CommitteeDrawn")]
    [InlineData("EpochProven")]
    [InlineData("CheckpointCalled")]
    public async Task A_new_event_that_an_endpoint_leaves_out_is_found_in_the_contracts_state(string missing)
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await rollup.ProposeInAsync(1);
        LyingRpc liar = new(anvil.Rpc);
        RollupWatcher watcher = new(ClientOf(liar), options);
        await CatchUpAsync(watcher);
        liar.Lie = (method, answer) => method == "eth_getLogs"
            ? Each(answer, log => $"{log["topics"]![0]}" == TopicOf(missing) ? [] : [log])
            : null;
        await (missing switch
        {
            "DepositQueued" => rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, []), UInt256.One),
            "CommitteeDrawn" => rollup.SetUpAtAsync(4 * 10),
            "EpochProven" => rollup.SendAsync(rollup.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1))),
            _ => CallAsync(),
        });

        Assert.Contains("and the contract has", (await LieAsync(watcher)).Message, StringComparison.Ordinal);

        Assert.DoesNotContain(await watcher.PollAsync(Cancel), step => step is WatchStep.Reorged);
        Assert.Equal((await anvil.HeadAsync()).Hash, watcher.View!.Head.Hash);

        async Task<L1Receipt> CallAsync()
        {
            await rollup.GoToSlotAsync(2 + rollup.Parameters.InclusionWindow);
            return await rollup.SendAsync(SlashingCalls.CallForCheckpoint(
                rollup.Tip.BlobsHash, 0, rollup.Lock(rollup.Header(2), blobs: Sidecars.One), rollup.CommitteeOf(2)));
        }
    }

    [Fact]
    public async Task A_deposit_that_an_endpoint_invents_is_not_taken()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        LyingRpc liar = new(anvil.Rpc);
        RollupWatcher watcher = new(new L1Client(liar), options);
        await CatchUpAsync(watcher);

        // A well-formed event with the right running hash, from a block that is then taken back.
        JsonNode before = (await anvil.AskAsync("evm_snapshot")).GetString()!;
        L1Receipt gone = await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, []), 1_000UL);
        JsonNode invented =
            JsonNode.Parse((await anvil.AskAsync("eth_getTransactionReceipt", $"{gone.TransactionHash}")).GetRawText())!
                ["logs"]!.AsArray().Single(log => $"{log!["topics"]![0]}" == TopicOf("DepositQueued"))!;
        await anvil.AskAsync("evm_revert", before);
        anvil.ForgetNonce();
        L1Receipt real = await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, []), 1UL);
        invented["blockHash"] = $"{real.BlockHash}";
        liar.Lie = (method, _) => method == "eth_getLogs" ? new JsonArray(invented.DeepClone()) : null;

        Assert.Contains("other messages to L2", (await LieAsync(watcher)).Message, StringComparison.Ordinal);
        Assert.Equal(0UL, watcher.State.Inbox.Count);
    }

    [Theory]
    [InlineData("inHashOf", "other messages to L2")]
    [InlineData("committees", "another committee")]
    public async Task What_was_read_while_catching_up_is_compared_by_its_hash(string view, string difference)
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, []), UInt256.One);
        await rollup.ProposeInAsync(1);
        await anvil.AskAsync("anvil_mine", 40, 0);

        // The events are true and the contract's hash is changed, which is the same difference.
        L1Call query = new(rollup.Address, ByName.Rollup(view, view == "inHashOf" ? 1UL : 0UL));
        string hash = (await anvil.AskAsync("eth_call", Json.Of(query), "latest")).GetString()!;
        LyingRpc liar = new(anvil.Rpc)
        {
            Lie = (method, answer) =>
                method == "eth_call" && $"{answer}" == hash ? JsonValue.Create($"{Keccak256.Hash([1])}") : null,
        };

        Assert.Contains(difference, await RefusalAsync(new(new L1Client(liar), options)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TestRollup.Newest, 40)]
    [InlineData(2, 0, Traits = ["Contract", "2"])]
    public async Task A_call_that_is_left_out_before_the_start_is_found(int version, int blocksAfter)
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync(version);
        await CallForFirstAsync(rollup, version);
        await anvil.AskAsync("anvil_mine", blocksAfter, 0);
        LyingRpc liar = new(anvil.Rpc)
        {
            Lie = (method, answer) => method == "eth_getLogs"
                ? Each(answer, log => $"{log["topics"]![0]}" == TopicOf("CheckpointCalled") ? [] : [log])
                : null,
        };
        RollupWatcher watcher = new(ClientOf(liar), options);

        Assert.Contains("no call for checkpoint", await RefusalAsync(watcher), StringComparison.Ordinal);

        await FollowsAsync(watcher, 0);
        Assert.Single(watcher.State.Calls);
    }

    [Fact]
    public async Task A_watcher_that_begins_after_an_open_call_knows_it()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        await CallForFirstAsync(rollup, 3);
        await anvil.AskAsync("anvil_mine", 3, 0);
        RollupWatcher watcher = new(anvil.Client, options with { FirstBlock = (await anvil.HeadAsync()).Number - 1 });

        await CatchUpAsync(watcher);

        Assert.Equal(1UL, watcher.State.Reservation?.Slot);
    }

    [Fact]
    public async Task Events_that_an_endpoint_has_only_at_the_next_poll_are_no_lie()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        LyingRpc late = new(anvil.Rpc);
        RollupWatcher watcher = new(new L1Client(late), options);
        await CatchUpAsync(watcher);
        await rollup.ProposeInAsync(1);
        late.Lie = (method, _) => method == "eth_getLogs" ? new JsonArray() : null;

        _ = await watcher.PollAsync(Cancel).FailureAsync();
        Assert.IsType<L1Failure.Unavailable>(watcher.Problem);
        late.Lie = null;
        await watcher.PollAsync(Cancel);

        Assert.Null(watcher.Problem);
        Assert.Equal(1UL, watcher.State.Pending.Number);
    }

    [Fact]
    public async Task An_only_endpoint_that_syncs_again_from_below_a_final_block_is_waited_for()
    {
        (_, WatcherOptions options) = await StartAsync();
        await anvil.AskAsync("anvil_mine", 80);
        await using L1Front front = await L1Front.StartAsync(anvil.Address);
        using FailoverJsonRpc rpc = FailoverJsonRpc.Connect([front.Address], TimeProvider.System);
        FakeTimeProvider time = new(DateTimeOffset.FromUnixTimeSeconds((long)(await anvil.HeadAsync()).Timestamp));
        RollupWatcher watcher = new(new L1Client(rpc), options with { LogRange = 1_000, Time = time });
        await CatchUpAsync(watcher);
        L1Block head = watcher.Head!;

        front.Head = watcher.Finalized!.Value.Number - 1;
        _ = await watcher.PollAsync(Cancel).FailureAsync();

        Assert.IsType<L1Failure.Behind>(watcher.Problem);
        front.Head = null;
        Assert.Empty(await watcher.PollAsync(Cancel));
        Assert.Equal(head, watcher.Head);
    }

    [Fact]
    public async Task A_lie_that_was_believed_is_found_by_what_contradicts_it_and_everything_is_read_again()
    {
        (TestRollup rollup, WatcherOptions options) = await StartAsync();
        LyingRpc liar = new(anvil.Rpc) { Lie = (method, _) => method switch { "eth_getLogs" => new JsonArray(), "eth_call" => JsonValue.Create("0x"), _ => null } };
        await rollup.ProposeInAsync(1);
        await anvil.AskAsync("anvil_mine", 40);
        RollupWatcher watcher = new(new L1Client(liar), options);
        await CatchUpAsync(watcher);
        Assert.Equal(0UL, watcher.State.Pending.Number);
        liar.Lie = null;
        await rollup.ProposeInAsync(2);
        int refused = 0;
        for (int look = 0; watcher.State.Pending.Number != 2; look++)
        {
            Assert.True(look < 50, "never read again");
            _ = await watcher.PollAsync(Cancel).FailureAsync();
            refused += watcher.Problem?.Message.Contains("checkpoint 2 is posted after checkpoint 0", StringComparison.Ordinal) == true ? 1 : 0;
        }

        Assert.Equal(3, refused);
    }

    private static JsonNode With(JsonNode node, string field)
    {
        JsonNode changed = node.DeepClone();
        changed[field] = Keccak256.Hash([1]).ToString();
        return changed;
    }

    private static JsonArray Each(JsonNode logs, Func<JsonNode, JsonNode[]> change) =>
        new([.. logs.AsArray().SelectMany(log => change(log!)).Select(log => log.DeepClone())]);

    /// <summary>Polls until the endpoint is blamed. Until then nothing is taken, and nothing is taken back.</summary>
    private static async Task<L1Failure.Lie> LieAsync(RollupWatcher watcher)
    {
        for (int look = 0; look < 3 && watcher.Problem is not L1Failure.Lie; look++)
        {
            await Assert.ThrowsAsync<L1Exception>(() => watcher.PollAsync(Cancel));
        }

        return Assert.IsType<L1Failure.Lie>(watcher.Problem);
    }

    private static async Task<string> RefusalAsync(RollupWatcher watcher)
    {
        for (int look = 0; watcher.Problem is null; look++)
        {
            Assert.True(look < 100 && watcher.View is null, "it was believed");
            _ = await watcher.PollAsync(Cancel).FailureAsync();
        }

        return watcher.Problem.Message;
    }

    private static async Task CallForFirstAsync(TestRollup rollup, int version)
    {
        await rollup.GoToSlotAsync(2);
        CheckpointHeader header = rollup.Header(1);
        await rollup.SendAsync(version == 2
            ? Version2Calls.CallForCheckpoint(
                rollup.Tip.BlobsHash, header.Encode(), 0, CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1)))
            : SlashingCalls.CallForCheckpoint(
                rollup.Tip.BlobsHash, 0, rollup.Lock(header, blobs: Sidecars.One), rollup.CommitteeOf(1)));
    }

    private static string TopicOf(string name) => ContractArtifact.Rollup.Topic(name).ToString();

    private static async Task FollowsAsync(RollupWatcher watcher, ulong number)
    {
        for (int look = 0; watcher.State.Pending.Number != number || watcher.View is null || watcher.Behind > 0; look++)
        {
            Assert.True(look < 200, $"the other one is not followed: {watcher.Problem}");
            _ = await watcher.PollAsync(Cancel).FailureAsync();
        }
    }

    private static async Task CatchUpAsync(RollupWatcher watcher)
    {
        do
        {
            await watcher.PollAsync(Cancel);
        }
        while (watcher.View is null || watcher.Behind > 0);
    }

    private L1Client ClientOf(LyingRpc liar) =>
        new(new FailoverJsonRpc([liar, anvil.Rpc], 4, TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), new InstantTime()));

    private async Task<(TestRollup Rollup, WatcherOptions Options)> StartAsync(int version = TestRollup.Newest)
    {
        ulong before = (await anvil.HeadAsync()).Number;
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: version);
        return (rollup, new WatcherOptions { Rollup = rollup.Address, GenesisHash = rollup.Parameters.GenesisHash, DeploymentBlock = before, LogRange = 5, ReorgDepth = Depth });
    }
}
