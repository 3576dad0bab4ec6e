using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.L1.JsonRpc;
using Cloud.Testing.L1;

namespace Cloud.Testing.Tests;

[Trait("Category", "EndToEnd")]
public sealed class LocalL1Tests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("local-l1-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_state_that_a_full_disk_cut_off_does_not_replace_the_whole_one_before_it()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        ulong first = await RunAsync(blocks: 3);
        ulong second = await RunAsync(blocks: 2);
        Assert.Equal(first + 2, second);

        // As a dump that found no room: the newest state is empty, and the one before is taken.
        await RunAsync(blocks: 1);
        await File.WriteAllTextAsync(Path.Combine(_folder, "state.ended.json"), "", TestContext.Current.CancellationToken);
        Assert.Equal(second + 4, await RunAsync(blocks: 4));
    }

    [Fact]
    public async Task What_was_kept_while_it_ran_is_there_when_it_could_not_write_at_its_end()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        ulong kept = await RunAsync(blocks: 3, keeps: true);
        await File.WriteAllTextAsync(Path.Combine(_folder, "state.ended.json"), "", TestContext.Current.CancellationToken);
        Assert.Equal(kept + 2, await RunAsync(blocks: 2));
    }

    [Fact]
    public async Task A_saving_mines_what_is_pending_so_that_no_block_is_saved_in_part_and_the_blocks_go_on()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        CancellationToken token = TestContext.Current.CancellationToken;
        await using LocalL1 l1 =
            await LocalL1.StartAsync(_folder, TimeProvider.System.GetUtcNow(), cancellationToken: token);
        await l1.RunAsync(TimeSpan.FromHours(1), token);
        JsonObject transfer = new() { ["from"] = $"{LocalL1.Rich.Address}", ["to"] = $"{LocalL1.Rich.Address}" };
        string hash = $"{await l1.Rpc.CallAsync("eth_sendTransaction", [transfer], token)}";

        await l1.KeepAsync(token);

        string saved = await File.ReadAllTextAsync(Path.Combine(_folder, "state.json"), token);
        Assert.Contains(hash, saved, StringComparison.Ordinal);
        Assert.Equal(3600, (await l1.Rpc.CallAsync("anvil_getIntervalMining", [], token)).GetInt32());
    }

    /// <summary>The guard only sees its pipe close, as it does when the node is killed.</summary>
    [Fact]
    public async Task The_guard_mines_what_is_pending_before_it_ends_anvil()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        CancellationToken token = TestContext.Current.CancellationToken;
        string[] options = ["--dump-state", Path.Combine(_folder, "state.json"), "--block-time", "3600"];
        string hash;
        await using (AnvilProcess anvil = await AnvilProcess.StartAsync(options, token))
        {
            anvil.FinishMiningAtEnd();
            JsonObject transfer = new() { ["from"] = $"{LocalL1.Rich.Address}", ["to"] = $"{LocalL1.Rich.Address}" };
            hash = $"{await anvil.AskAsync("eth_sendTransaction", [transfer], token)}";
        }

        Assert.Contains(hash, await File.ReadAllTextAsync(options[1], token), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_mines_what_is_pending_so_that_no_block_is_saved_in_part(bool isPausedFirst)
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        CancellationToken token = TestContext.Current.CancellationToken;
        string hash;
        await using (DevNetL1 first = new())
        {
            await first.OpenAsync(_folder, isNew: true, token);
            await first.RunAsync(TimeSpan.FromHours(1), token);
            JsonObject transfer = new() { ["from"] = $"{LocalL1.Rich.Address}", ["to"] = $"{LocalL1.Rich.Address}" };
            hash = $"{await first.Chain.Rpc.CallAsync("eth_sendTransaction", [transfer], token)}";
            if (isPausedFirst)
            {
                first.Stop();
            }
        }

        await using DevNetL1 second = new();
        await second.OpenAsync(_folder, isNew: false, token);
        JsonElement receipt = await second.Chain.Rpc.CallAsync("eth_getTransactionReceipt", [hash], token);
        Assert.Equal(JsonValueKind.Object, receipt.ValueKind);
    }

    [Fact]
    public async Task A_block_that_is_mined_while_a_stopped_chain_starts_has_the_time_of_its_clock()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        CancellationToken token = TestContext.Current.CancellationToken;
        await using (DevNetL1 first = new())
        {
            await first.OpenAsync(_folder, isNew: true, token);
            await first.Chain.MineAsync(token);
        }

        DateTimeOffset later = TimeProvider.System.GetUtcNow().AddDays(1);
        await File.WriteAllBytesAsync(Path.Combine(_folder, "clock"), BitConverter.GetBytes(later.UtcTicks), token);
        await using DevNetL1 second = new();
        await second.OpenAsync(_folder, isNew: false, token);
        await second.Chain.MineAsync(token);

        Assert.InRange(await second.Chain.HeadTimeAsync(token), later.AddSeconds(-1), later.AddHours(1));
    }

    [Fact]
    public async Task A_start_waits_for_the_chain_that_the_one_before_it_has_not_written_yet()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        CancellationToken token = TestContext.Current.CancellationToken;
        Task<ulong> next;
        await using (LocalL1 before = await LocalL1.StartAsync(_folder, TimeProvider.System.GetUtcNow(), cancellationToken: token))
        {
            await before.MineAsync(token);
            next = RunAsync(blocks: 1);
            await before.MineAsync(token);
        }

        Assert.Equal(3UL, await next);
    }

    [Fact]
    public async Task A_reorganisation_does_not_turn_its_clock_back()
    {
        Assert.SkipWhen(AnvilProcess.Find() is null, "anvil is not installed: run ./test.sh once");
        CancellationToken token = TestContext.Current.CancellationToken;
        await using LocalL1 l1 = await LocalL1.StartAsync(_folder, TimeProvider.System.GetUtcNow(), cancellationToken: token);
        await l1.MineAsync(token);
        DateTimeOffset later = TimeProvider.System.GetUtcNow() + TimeSpan.FromHours(1);
        await l1.SetTimeAsync(later, token);
        await l1.MineAsync(token);
        await l1.ReorganiseAsync(depth: 1, token);
        await l1.MineAsync(token);
        Assert.True(await l1.HeadTimeAsync(token) >= later - TimeSpan.FromSeconds(1));
    }

    private async Task<ulong> RunAsync(int blocks, bool keeps = false)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using LocalL1 l1 = await LocalL1.StartAsync(_folder, TimeProvider.System.GetUtcNow(), cancellationToken: token);
        for (int i = 0; i < blocks; i++)
        {
            await l1.MineAsync(token);
        }

        if (keeps)
        {
            await l1.KeepAsync(token);
        }

        return (await l1.Client.GetBlockAsync(BlockTag.Latest, token))!.Number;
    }
}
