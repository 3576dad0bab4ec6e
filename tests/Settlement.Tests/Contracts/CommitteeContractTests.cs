using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class CommitteeContractTests(Anvil anvil)
{
    [Theory]
    [InlineData(1u, 1u)]
    [InlineData(1u, 9u)]
    [InlineData(2u, 2u)]
    [InlineData(5u, 20u)]
    [InlineData(48u, 60u)]
    [InlineData(128u, 130u)]
    public async Task Contract_and_library_draw_the_same_members_proposers_and_commitment(uint size, uint validators)
    {
        TestRollup rollup = await TestRollup.DeployAsync(anvil, size, validators);
        await rollup.GoToSlotAsync(0);
        L1Receipt receipt = await rollup.SetUpAsync();
        Address[] set = [.. rollup.ValidatorKeys.Select(key => Anvil.AddressOf(key))];
        RollupEvent.CommitteeDrawn[] drawn = [.. receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>()];
        Assert.Equal([0UL, 1UL, 2UL], drawn.Select(committee => committee.Epoch));
        System.Text.Json.JsonElement block = await anvil.AskAsync("eth_getBlockByHash", receipt.BlockHash.ToString(), false);
        Hash256 randao = Hash256.Parse(block.GetProperty("mixHash").GetString()!);
        foreach (RollupEvent.CommitteeDrawn one in drawn)
        {
            Assert.Equal(CommitteeRules.Seed(one.Epoch, randao), one.Seed);
            Committee committee = Assert.IsType<CommitteeResult.Formed>(Committee.Draw(one.Epoch, set, (int)size, one.Seed)).Committee;
            Assert.Equal(committee.Members, one.Members);
            Assert.Equal(new CommitteeTree(committee).Commitment, one.Commitment);
            Assert.Equal(one.Commitment.ToString(), (await rollup.QueryAsync("committees", one.Epoch)).ToString());
        }

        // The proposer is checked by the contract itself: it takes nobody else's signature (see ProposeTests).
        for (ulong slot = 0; slot < 4; slot++)
        {
            await rollup.ProposeInAsync(slot);
        }
    }

    [Fact]
    public async Task An_epoch_is_set_up_once_and_two_epochs_ahead()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        Assert.Equal("EpochAlreadySetUp(epoch: 0)", (await rollup.RevertAsync(RollupAbi.SetUpEpoch)).ToString());
        await rollup.GoToSlotAsync(3);
        Assert.Equal("EpochAlreadySetUp(epoch: 0)", (await rollup.RevertAsync(RollupAbi.SetUpEpoch)).ToString());
        L1Receipt receipt = await rollup.SetUpAtAsync(4);
        Assert.Equal([3UL], receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>().Select(drawn => drawn.Epoch));
    }

    [Fact]
    public async Task After_a_pause_the_missing_committees_are_drawn_at_once()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        L1Receipt receipt = await rollup.SetUpAtAsync(4 * 10);
        Assert.Equal([10UL, 11UL, 12UL], receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>().Select(drawn => drawn.Epoch));
        Assert.Equal(default, await rollup.NumberAsync("committees", 5));
        await rollup.ProposeInAsync(41);
    }

    [Fact]
    public async Task With_too_few_validators_there_is_no_committee_but_exits_go_on()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { MinCommittee = 4 });
        foreach (byte[] key in rollup.ValidatorKeys)
        {
            await ExitAtFloorAsync(rollup, key);
        }

        ulong next = (await rollup.NumberAsync("currentEpoch")).U0 + 1;
        L1Receipt receipt = await rollup.SetUpAtAsync(next * 4);
        Assert.Empty(receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>());
        Assert.Equal(default, await rollup.NumberAsync("validatorCount"));
        Assert.Equal(default, await rollup.NumberAsync("committees", next));
    }

    [Fact]
    public async Task After_one_of_four_has_left_a_committee_is_still_drawn()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        Address leaver = Anvil.AddressOf(rollup.ValidatorKeys[1]);
        await rollup.SendAsync(RollupAbi.RequestExit(leaver));
        Address[] drawn = [.. Drawn(await rollup.SetUpAtAsync(4)).SelectMany(committee => committee.Members)];
        Assert.Equal(3, drawn.Length);
        Assert.DoesNotContain(leaver, drawn);

        // It still serves the committees that were drawn with it.
        Assert.Contains(leaver, rollup.CommitteeOf(8).Members);
        Assert.False((await rollup.NumberAsync("committees", 3)).IsZero);
    }

    [Fact]
    public async Task A_chain_without_a_checkpoint_gets_no_committee_below_the_floor()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 5, change: p => p with { MinCommittee = 3 });
        List<int> sizes = [];
        for (ulong epoch = 1; epoch <= 2; epoch++)
        {
            await rollup.SendAsync(RollupAbi.RequestExit(Anvil.AddressOf(rollup.ValidatorKeys[(int)epoch])));
            sizes.Add(Drawn(await rollup.SetUpAtAsync(epoch * 4)).Sum(committee => committee.Members.Length));
        }

        Assert.Equal([4, 3], sizes);
        await ExitAtFloorAsync(rollup, rollup.ValidatorKeys[3]);
        ulong next = (await rollup.NumberAsync("currentEpoch")).U0 + 1;
        Assert.Empty(Drawn(await rollup.SetUpAtAsync(next * 4)));
        await rollup.RegisterAsync(TestRollup.Key("late"));
        Assert.Equal([3, 3, 3], Drawn(await rollup.SetUpAtAsync((next + 1) * 4)).Select(one => one.Members.Length));

        // The smaller committee's checkpoint is posted, and proven with its quorum.
        await rollup.ProposeInAsync((next + 1) * 4);
        await rollup.SendAsync(rollup.SubmitProof(1, rollup.Tip, null, await rollup.ProofAsync(1)));
    }

    [Fact]
    public async Task At_the_floor_an_exit_needs_notice_and_a_slash_leaves_the_seat()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { MinCommittee = 4 });
        await rollup.ProposeInAsync(0);
        await rollup.SendAsync(SkippedCommitContractTests.Slash(rollup, 5, 2));
        Bytes exit = RollupAbi.RequestExit(Anvil.AddressOf(rollup.ValidatorKeys[0]));
        await rollup.SendAsync(exit);
        await anvil.WaitAsync(rollup.Parameters.GovernanceDelay - 1);
        Assert.Equal("ExitNotDue", await rollup.ErrorOfAsync(exit));

        // A notice that has lapsed is given anew.
        await anvil.WaitAsync(rollup.Parameters.GovernanceDelay + 2);
        await rollup.SendAsync(exit);
        Assert.Equal(4UL, await rollup.NumberAsync("activeCount"));
    }

    [Fact]
    public async Task A_running_chain_outlasts_every_exit_but_the_last()
    {
        TestRollup rollup =
            await TestRollup.StartAsync(anvil, change: p => p with { MinCommittee = 4 });
        await rollup.ProposeInAsync(0);
        await rollup.ProveTipAsync();
        List<int> sizes = [];
        foreach (byte[] key in rollup.ValidatorKeys)
        {
            await ExitAtFloorAsync(rollup, key);
            ulong next = (await rollup.NumberAsync("currentEpoch")).U0 + 1;
            sizes.Add(Drawn(await rollup.SetUpAtAsync(next * 4)).LastOrDefault()?.Members.Length ?? 0);
        }

        Assert.Equal([3, 2, 1, 0], sizes);
    }

    [Fact]
    public async Task A_prune_of_all_checkpoints_does_not_bring_the_floor_back()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { MinCommittee = 4 });
        await rollup.ProposeInAsync(1);
        await ExitAtFloorAsync(rollup, rollup.ValidatorKeys[0]);
        await anvil.WaitAsync(4 * rollup.Parameters.SlotDuration);
        await rollup.SendAsync(RollupAbi.Prune);
        Assert.Equal([3, 3, 3], Drawn(await rollup.SetUpAsync()).Select(committee => committee.Members.Length));
    }

    [Fact]
    public async Task Who_joins_in_an_epoch_is_not_drawn_in_it()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(4);
        byte[] late = TestRollup.Key("late");
        await rollup.RegisterAsync(late);
        L1Receipt receipt = await rollup.SetUpAsync();
        Assert.Equal(4UL, await rollup.NumberAsync("validatorCount"));
        Assert.All(
            receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>(), drawn => Assert.DoesNotContain(Anvil.AddressOf(late), drawn.Members));
    }

    private async Task ExitAtFloorAsync(TestRollup rollup, byte[] key)
    {
        await rollup.SendAsync(RollupAbi.RequestExit(Anvil.AddressOf(key)));
        await anvil.WaitAsync(rollup.Parameters.GovernanceDelay);
        await rollup.SendAsync(RollupAbi.RequestExit(Anvil.AddressOf(key)));
    }

    private static IEnumerable<RollupEvent.CommitteeDrawn> Drawn(L1Receipt receipt) =>
        receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>();
}
