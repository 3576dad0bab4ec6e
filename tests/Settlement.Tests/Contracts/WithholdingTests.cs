using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class WithholdingTests(Anvil anvil, ITestOutputHelper output)
{
    [Fact]
    public async Task The_proposers_that_withhold_a_locked_checkpoint_pay_together_after_somebody_has_called_for_it()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 48, change: p => p with { CallWindow = 3 });
        CheckpointHeader header = rollup.Header(1);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1));
        Bytes call = RollupCalls.CallForCheckpoint(rollup.Tip.BlobsHash, header.Encode(), 0, locked);
        await rollup.GoToSlotAsync(1);
        Assert.Equal("StillTime(currentSlot: 1, lastSlot: 1)", (await rollup.RevertAsync(call)).ToString());
        await rollup.GoToSlotAsync(2);
        Bytes few = RollupCalls.CallForCheckpoint(rollup.Tip.BlobsHash, header.Encode(), 0, CheckpointLock.Of(rollup.Lock(header, 32), rollup.CommitteeOf(1)));
        Assert.Equal("TooFewVotes(votes: 32, quorum: 33)", (await rollup.RevertAsync(few)).ToString());
        L1Receipt called = await rollup.SendAsync(call);
        Assert.Equal(new RollupEvent.CheckpointCalled(header.Hash, 1, 3, 5), RollupEvent.Read(Assert.Single(called.Logs)));
        Assert.Equal($"AlreadyCalled(payloadHash: {header.Hash})", (await rollup.RevertAsync(call)).ToString());

        Bytes Slash(ulong slot) => RollupCalls.SlashWithholding(header.Hash, slot, rollup.CommitteeOf(slot));
        await rollup.GoToSlotAsync(5);
        Assert.Equal("StillTime(currentSlot: 5, lastSlot: 5)", (await rollup.RevertAsync(Slash(3))).ToString());
        await rollup.GoToSlotAsync(6);
        Assert.Equal($"NotWithheld(payloadHash: {header.Hash}, slot: 2)", (await rollup.RevertAsync(Slash(2))).ToString());
        Assert.Equal("NotWithheld", (await rollup.RevertAsync(Slash(6))).Name);
        Address[] group = [.. ((ulong[])[3, 4, 5]).Select(slot => rollup.CommitteeOf(slot).ProposerAt(slot)).Distinct()];
        List<Address> paid = [];
        foreach (ulong slot in (ulong[])[3, 4, 5])
        {
            if (paid.Contains(rollup.CommitteeOf(slot).ProposerAt(slot)))
            {
                continue;
            }

            L1Receipt receipt = await rollup.SendAsync(Slash(slot));
            RollupEvent.ValidatorSlashed slashed = Assert.Single(receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>());
            Assert.Equal(rollup.Parameters.Stake * 17UL / 100UL, slashed.Amount);
            paid.Add(slashed.Validator);
            output.WriteLine($"call {called.GasUsed} gas, a proposer that withheld {receipt.GasUsed}");
        }

        Assert.Equal(group, paid);
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(3))).Name);
    }

    [Fact]
    public async Task Nobody_pays_for_a_checkpoint_that_came_after_the_call_or_could_not_come()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 });
        CheckpointHeader header = rollup.Header(1);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1));
        Bytes call = RollupCalls.CallForCheckpoint(rollup.Tip.BlobsHash, header.Encode(), 0, locked);
        CheckpointHeader orphan = rollup.Header(1, parent: header.Hash);
        Bytes early = RollupCalls.CallForCheckpoint(rollup.Tip.BlobsHash, orphan.Encode(), 0, CheckpointLock.Of(rollup.Lock(orphan), rollup.CommitteeOf(1)));
        await rollup.GoToSlotAsync(2);
        Assert.Equal("ParentMismatch(number: 0)", (await rollup.RevertAsync(early)).ToString());
        await rollup.SendAsync(call);
        await rollup.GoToSlotAsync(4);
        await rollup.SendAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, TestRollup.Key("stranger"), locked), sidecar: Sidecars.One);
        await rollup.GoToSlotAsync(5);
        Assert.Equal("NotWithheld", (await rollup.RevertAsync(RollupCalls.SlashWithholding(header.Hash, 3, rollup.CommitteeOf(3)))).Name);
        Assert.Equal("SlotNotAfterTip", (await rollup.RevertAsync(call)).Name);

        // The last of them could not post it any more.
        TestRollup late = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 });
        header = late.Header(1);
        await late.GoToSlotAsync(6);
        call = RollupCalls.CallForCheckpoint(late.Tip.BlobsHash, header.Encode(), 0, CheckpointLock.Of(late.Lock(header), late.CommitteeOf(1)));
        Assert.Equal("SlotClosed(slot: 1, currentSlot: 6)", (await late.RevertAsync(call)).ToString());
    }
}
