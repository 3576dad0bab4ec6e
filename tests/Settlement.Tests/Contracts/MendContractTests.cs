using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>Data that is posted again, and blobs that are posted ahead.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class MendContractTests(Anvil anvil)
{
    [Fact]
    public async Task A_wrong_body_under_the_next_lock_is_mended()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader header = rollup.Header(1);
        await rollup.ProposeAsync(header, Sidecars.With(rollup.Attest(header)));
        await rollup.GoToSlotAsync(2);
        await rollup.PostLockedAsync(rollup.Header(2));
        RollupTips tips = await rollup.TipsAsync();

        // The proof window is still open.
        Assert.Equal("NothingToPrune", await rollup.ErrorOfAsync(RollupAbi.Prune));
        Bytes mend = RepairCalls.Mend(1, []);
        byte[] stranger = await anvil.FundAsync(TestRollup.Key("stranger"));
        RollupEvent.CheckpointMended mended =
            MendOf(await rollup.SendAsync(mend, sidecar: Sidecars.One, key: stranger));
        Assert.Equal(1UL, mended.Number);
        Assert.Equal<Hash256>(Sidecars.One.VersionedHashes, mended.Own);
        Assert.Empty(mended.Ahead);
        Assert.Equal(tips, await rollup.TipsAsync());
        await rollup.ProveTipAsync();
    }

    [Fact]
    public async Task An_event_names_the_blobs_that_were_posted_ahead()
    {
        TestRollup rollup = await StartWithPartAsync();
        Hash256[] all = [.. Sidecars.One.VersionedHashes, .. Sidecars.Three.VersionedHashes];

        // Behind another contract, the transaction's calldata does not show the list either.
        rollup.IsWrapped = true;
        L1Receipt receipt = await rollup.SendAsync(Propose(rollup, 1, Sidecars.One, 1), sidecar: Sidecars.One);
        RollupEvent.BlobsNamed named =
            Assert.IsType<RollupEvent.BlobsNamed>(RollupEvent.Read(receipt.LogOf("BlobsNamed")));
        Assert.Equal(CheckpointRecord.HashOfBlobs(all), named.BlobsHash);
        Assert.Equal(all, named.VersionedHashes);
    }

    [Fact]
    public async Task A_mend_needs_a_checkpoint_of_the_chain_and_a_blob_of_its_own_and_may_follow_the_proof()
    {
        TestRollup rollup = await StartWithPartAsync();
        await rollup.ProposeInAsync(1);
        Bytes mend = RepairCalls.Mend(1, [Sidecars.Three.VersionedHashes]);
        Assert.Equal("NoSuchCheckpoint", await ErrorAsync(RepairCalls.Mend(0, [])));
        Assert.Equal("NoSuchCheckpoint", await ErrorAsync(RepairCalls.Mend(2, [])));
        Assert.Equal("BlobsNotPosted", await ErrorAsync(RepairCalls.Mend(1, [Sidecars.One.VersionedHashes])));
        Assert.Equal("OneMendOnly", await ErrorAsync(RollupAbi.Multicall([mend, mend])));
        Assert.Equal("NoBlobs", await rollup.ErrorOfAsync(mend));

        await rollup.ProveTipAsync();
        RollupEvent.CheckpointMended mended = MendOf(await rollup.SendAsync(mend, sidecar: Sidecars.One));
        Assert.Equal<Hash256>(Sidecars.One.VersionedHashes, mended.Own);
        Assert.Equal<Hash256>(Sidecars.Three.VersionedHashes, mended.Ahead);

        Task<string?> ErrorAsync(Bytes data) => rollup.ErrorOfAsync(data, sidecar: Sidecars.One);
    }

    [Fact]
    public async Task A_checkpoint_has_at_most_96_blobs()
    {
        TestRollup rollup = await StartWithPartAsync();
        Assert.Null(await rollup.ErrorOfAsync(Propose(rollup, 1, Sidecars.Three, 31), sidecar: Sidecars.Three));
        Assert.Equal(
            "TooManyBlobs(limit: 96)",
            (await rollup.RevertAsync(Propose(rollup, 1, Sidecars.One, 32), sidecar: Sidecars.One)).ToString());
    }

    [Fact]
    public async Task Blobs_that_were_posted_ahead_can_be_named_for_1024_slots()
    {
        TestRollup rollup = await StartWithPartAsync();
        await rollup.ProposeInAsync(1);
        Bytes mend = RepairCalls.Mend(1, [Sidecars.Three.VersionedHashes]);
        await rollup.GoToSlotAsync(1 + 1024);
        Assert.Null(await rollup.ErrorOfAsync(mend, sidecar: Sidecars.One));
        await rollup.GoToSlotAsync(1 + 1025);
        Assert.Equal("BlobsNotPosted", await rollup.ErrorOfAsync(mend, sidecar: Sidecars.One));
    }

    [Fact]
    public async Task Slot_0_cannot_name_blobs_that_nobody_has_posted()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        Bytes proposal = Propose(rollup, 0, Sidecars.One, 1);
        Assert.Equal("BlobsNotPosted", await rollup.ErrorOfAsync(proposal, sidecar: Sidecars.One));
    }

    private static RollupEvent.CheckpointMended MendOf(L1Receipt receipt) =>
        Assert.IsType<RollupEvent.CheckpointMended>(RollupEvent.Read(Assert.Single(receipt.Logs)));

    /// <summary>A checkpoint with the transaction's own blobs, and so many times the part of three.</summary>
    private static Bytes Propose(TestRollup rollup, ulong slot, BlobSidecar own, int parts)
    {
        IReadOnlyList<Hash256>[] ahead =
            [.. Enumerable.Repeat<IReadOnlyList<Hash256>>(Sidecars.Three.VersionedHashes, parts)];
        return rollup.ProposeWith(
            rollup.Header(slot),
            [.. own.VersionedHashes, .. ahead.SelectMany(static part => part)],
            rollup.ValidatorKeys[0],
            parts: ahead);
    }

    /// <summary>In slot 1, where three blobs were posted ahead.</summary>
    private async Task<TestRollup> StartWithPartAsync()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        await rollup.GoToSlotAsync(1);
        await rollup.SendAsync(RollupAbi.PostBlobs, sidecar: Sidecars.Three);
        return rollup;
    }
}
