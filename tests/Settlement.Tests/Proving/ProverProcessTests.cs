using Cloud.Cli;
using Cloud.Cli.Commands;
using Cloud.Ethereum.Primitives;
using Cloud.Settlement.Tests.Support;
using Spectre.Console;
using static Cloud.Settlement.Tests.Proving.ProvingScene;

namespace Cloud.Settlement.Tests.Proving;

/// <summary>Provers as processes of their own, which have a genesis file, a key and L1.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ProverProcessTests(Anvil anvil) : IClassFixture<Anvil>
{
    [Theory]
    [InlineData(2, Traits = ["Contract", "2"])]
    [InlineData(3, Traits = ["Contract", "3"])]
    [Trait("Category", "Long")]
    public async Task Two_processes_prove_an_epoch_with_a_shared_folder_on_version_2_and_with_L1_alone_on_3(int version)
    {
        using ProvingScene scene = await StartAsync(anvil, version);
        await scene.PostAsync(scene.Build(0));
        await scene.PostAsync(scene.Build(1));
        await scene.Rollup.GoToSlotAsync(EpochSlots);
        string[] shares = version < 3 ? ["--shares", scene.PathOf("shares")] : [];
        string[] payer = version < 3 ? ["--payer-env", "PROVER_KEY"] : [];
        foreach ((int code, string text) in await Task.WhenAll(
            RunAsync(0, [.. scene.ArgumentsOf(0, until: 2), .. shares]),
            RunAsync(1, [.. scene.ArgumentsOf(1, until: 2), .. shares, .. payer])))
        {
            Assert.True(code == 0, text);
            Assert.Contains("checkpoint 2 is proven", text, StringComparison.Ordinal);
            Assert.DoesNotContain("{ Receipt =", text, StringComparison.Ordinal);
            Assert.Contains($"state {scene.Chain.Head.StateRoot}", text, StringComparison.Ordinal);
        }

        Assert.Equal(2UL, (await scene.Rollup.TipsAsync()).ProvenNumber);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_that_cannot_undo_dropped_checkpoints_executes_the_chain_again(bool hasBookmark)
    {
        using ProvingScene scene = await StartAsync(anvil);
        var genesis = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(0));
        await anvil.AskAsync("anvil_mine", 70);
        await StepAsync(scene.Open(2, maxUnprovenBlocks: 0));
        scene.DropHistory(2);
        scene.HandToProcess(2);

        await scene.Rollup.SetUpAtAsync(3 * EpochSlots);
        scene.Rollup.Records.RemoveAt(1);
        scene.Chain.Reset(genesis);
        await scene.PostAsync(scene.Build(3 * EpochSlots));
        await scene.ProveBlindlyAsync();
        if (!hasBookmark)
        {
            // It reads the prune in one range with the checkpoint, which it therefore never follows.
            Directory.Delete(Path.Combine(scene.PathOf("process 2"), "watcher"), recursive: true);
            await anvil.AskAsync("anvil_mine", 130);
        }

        (int code, string text) = await RunAsync(2, scene.ArgumentsOf(2, until: 1));
        Assert.Equal(!hasBookmark, text.Contains("belongs to another chain", StringComparison.Ordinal));
        Assert.True(code == 0, text);
        Assert.Contains("executing the chain again", text, StringComparison.Ordinal);
        Assert.Contains($"state {scene.Chain.Head.StateRoot}", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_follows_the_chain_that_goes_on_after_a_revocation_and_vetoes_nothing(bool hasFollowed)
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        var good = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(1));
        await scene.ProveBlindlyAsync();
        await scene.Rollup.VetoAsync(1, 2);
        await anvil.AskAsync("anvil_mine", 70);
        if (hasFollowed)
        {
            await StepAsync(scene.Open(2));
            scene.HandToProcess(2);
        }

        await scene.WaitAsync(Period + CloseDelay);
        scene.Chain.Reset(good);
        ulong slot = await scene.Rollup.RevokeAsync(kept: 1);
        await scene.PostAsync(scene.Build(slot));
        await scene.PostAsync(scene.Build(slot + 1));
        await scene.ProveBlindlyAsync();

        (int code, string text) = await RunAsync(2, scene.ArgumentsOf(2, until: 3));
        Assert.True(code == 0, text);
        Assert.Equal(hasFollowed, text.Contains("executing the chain again", StringComparison.Ordinal));
        Assert.Contains($"state {scene.Chain.Head.StateRoot}", text, StringComparison.Ordinal);
        Assert.Empty(await scene.Reader.ReadVetoesAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_process_keeps_the_state_below_a_veto_and_needs_no_earlier_blob_after_the_revocation()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        var good = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(1));
        await scene.ProveBlindlyAsync();
        await scene.Rollup.VetoAsync(1, 2);
        await scene.WaitAsync(Period + CloseDelay);
        await anvil.AskAsync("anvil_mine", 70);
        Assert.Equal(0, (await RunAsync(2, scene.ArgumentsOf(2, until: 2))).Code);

        scene.Chain.Reset(good);
        await scene.PostAsync(scene.Build(await scene.Rollup.RevokeAsync(kept: 1)));
        await scene.ProveBlindlyAsync();
        (int code, string text) = await RunAsync(2, await scene.ArgumentsWithLastBlobsOfAsync(2, until: 2));
        Assert.True(code == 0, text);
        Assert.Contains($"state {scene.Chain.Head.StateRoot}", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_goes_back_to_its_proven_state_without_any_earlier_blob()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        var proven = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(1));
        await anvil.AskAsync("anvil_mine", 70);
        await StepAsync(scene.Open(2, maxUnprovenBlocks: 0));
        scene.HandToProcess(2);

        await scene.Rollup.SetUpAtAsync(3 * EpochSlots);
        scene.Rollup.Records.RemoveAt(2);
        scene.Chain.Reset(proven);
        await scene.PostAsync(scene.Build(3 * EpochSlots));
        await scene.ProveBlindlyAsync();
        (int code, string text) = await RunAsync(2, await scene.ArgumentsWithLastBlobsOfAsync(2, until: 2));
        Assert.True(code == 0, text);
        Assert.Contains($"state {scene.Chain.Head.StateRoot}", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_that_cannot_go_back_keeps_its_state_until_it_has_the_oldest_blobs()
    {
        using ProvingScene scene = await StartAsync(anvil);
        await scene.PostAsync(scene.Build(0));
        await scene.ProveBlindlyAsync();
        var proven = scene.Chain.Mark();
        await scene.PostAsync(scene.Build(1));
        await anvil.AskAsync("anvil_mine", 70);
        await StepAsync(scene.Open(2, maxUnprovenBlocks: 0));
        scene.DropHistory(2);
        scene.HandToProcess(2);

        await scene.Rollup.SetUpAtAsync(3 * EpochSlots);
        scene.Rollup.Records.RemoveAt(2);
        scene.Chain.Reset(proven);
        await scene.PostAsync(scene.Build(3 * EpochSlots));
        await scene.ProveBlindlyAsync();
        (int code, string text) = await RunAsync(2, await scene.ArgumentsWithLastBlobsOfAsync(2, until: 2));
        Assert.True(code == 1 && text.Contains("vetoes the later proofs", StringComparison.Ordinal), text);

        (code, text) = await RunAsync(2, scene.ArgumentsOf(2, until: 2));
        Assert.True(code == 0 && text.Contains("executing the chain again", StringComparison.Ordinal), text);
    }

    [Fact]
    public async Task The_wait_for_a_checkpoint_ends_when_nothing_has_moved_for_a_proof_window()
    {
        const string Variable = "WAITING_PROVER_KEY";
        Environment.SetEnvironmentVariable(Variable, Hex.Encode(TestRollup.Key("prover 0")));
        using ProvingScene scene = await StartAsync(anvil);
        using StringWriter errors = new();
        string[] arguments = ["prove", .. scene.ArgumentsOf(0, until: 1), "--key-env", Variable];

        int code = await CloudCommand.RunAsync(arguments, AnsiConsole.Console, TextWriter.Null, errors, new FastTime())
            .WaitAsync(TimeSpan.FromMinutes(2), TimeProvider.System, TestContext.Current.CancellationToken);

        Assert.Contains(
            "checkpoint 1 is not reached, and nothing has moved for 72 minutes", $"{errors}", StringComparison.Ordinal);
        Assert.Equal(ExitCode.Wrong, code);
    }

    [Fact]
    public async Task Settings_that_cannot_work_are_named_with_the_remedy()
    {
        using TemporaryFolder folder = new();
        (int code, string text) = await RunAsync(
            0, "--l1", $"{anvil.Address}", "--rollup", $"{Anvil.Rich}", "--data", Path.Combine(folder.Path, "data"),
            "--genesis", Path.Combine(folder.Path, "missing.json"));
        Assert.Equal(ExitCode.Unusable, code);
        Assert.Contains("error: --genesis: there is no file", text, StringComparison.Ordinal);
    }

    /// <summary>A second is measured as two hours. Timers keep their length.</summary>
    private sealed class FastTime : TimeProvider
    {
        public override long TimestampFrequency => base.TimestampFrequency / 7_200;
    }
}
