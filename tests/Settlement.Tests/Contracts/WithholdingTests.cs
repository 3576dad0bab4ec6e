using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Legacy;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class WithholdingTests(Anvil anvil, ITestOutputHelper output)
{
    [Fact]
    public async Task Nobody_is_slashed_or_ejected_when_blobs_do_not_land_throughout_a_calls_window()
    {
        (TestRollup rollup, LockCertificate locked) = await CallAsync();
        await rollup.SetUpAtAsync(6);
        foreach (byte[] key in rollup.ValidatorKeys)
        {
            Assert.Equal("NotWithheld", (await rollup.RevertAsync(Slash(locked, key))).Name);
        }

        await PostLateAsync(rollup, locked);
        await rollup.ProposeInAsync(6);
        Assert.Equal("NotWithheld", (await rollup.RevertAsync(Slash(locked, ProposerOf(rollup, 6)))).Name);
        await rollup.SetUpAtAsync(8);
        Assert.Equal(4UL, await rollup.NumberAsync("validatorCount"));
    }

    [Fact]
    public async Task A_call_reserves_the_next_place_and_a_voter_that_takes_it_afterwards_pays_once_and_stays()
    {
        (TestRollup rollup, LockCertificate locked) = await CallAsync();
        Hash256 called = locked.Checkpoint.Hash;
        await rollup.GoToSlotAsync(4);
        Assert.Equal(
            $"PlaceReserved(payloadHash: {called}, lastSlot: 4)",
            (await rollup.RevertAsync(rollup.ProposeData(rollup.Header(4), Sidecars.One), sidecar: Sidecars.One))
                .ToString());

        await rollup.ProposeInAsync(5);
        byte[] proposer = ProposerOf(rollup, 5);
        byte[] bystander = rollup.ValidatorKeys.First(key => key != proposer);
        LockCertificate otherBlobs = rollup.Lock(locked.Checkpoint, blobs: Sidecars.Three);
        Assert.Equal("DataNotSigned", (await rollup.RevertAsync(Slash(locked, bystander))).Name);
        Assert.Equal("DataNotSigned", (await rollup.RevertAsync(Slash(otherBlobs, proposer))).Name);

        L1Receipt receipt = await rollup.SendAsync(Slash(locked, proposer));
        RollupEvent.ValidatorSlashed slashed =
            Assert.Single(receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>());
        Assert.Equal(Anvil.AddressOf(proposer), slashed.Validator);
        Assert.Equal(rollup.Parameters.Stake * 17UL / 100UL, slashed.Amount);
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(locked, proposer))).Name);
        await rollup.SetUpAtAsync(8);
        Assert.Equal(4UL, await rollup.NumberAsync("validatorCount"));
    }

    [Fact]
    public async Task A_locked_rival_ends_a_call_after_its_window_at_no_cost()
    {
        (TestRollup rollup, LockCertificate locked) = await CallAsync();
        LockCertificate rival = rollup.Lock(rollup.Header(3));
        await rollup.GoToSlotAsync(4);
        Assert.Equal("PlaceReserved", await rollup.ErrorOfAsync(PostLate(rollup, rival), sidecar: Sidecars.One));
        await rollup.GoToSlotAsync(5);
        await PostLateAsync(rollup, rival);
        Assert.False(await rollup.IsAsync("calledCheckpoint"));
        Assert.Equal("NotWithheld", await rollup.ErrorOfAsync(Slash(locked, ProposerOf(rollup, 3))));

        // The place is free again, and the call cannot be made again.
        await rollup.SendAsync(RollupCalls.Invalidate(rollup.Accuse(1, Sidecars.One)));
        rollup.Records.RemoveAt(1);
        Assert.Equal("AlreadyCalled", await rollup.ErrorOfAsync(Call(rollup, locked)));
    }

    [Fact]
    public async Task Two_rivals_cannot_be_called_for_in_turn()
    {
        (TestRollup rollup, LockCertificate locked) = await CallAsync();
        await rollup.GoToSlotAsync(3);
        await rollup.SendAsync(Call(rollup, rollup.Lock(rollup.Header(2))));
        Assert.Equal("AlreadyCalled", await rollup.ErrorOfAsync(Call(rollup, locked)));
    }

    [Fact]
    public async Task The_place_of_a_called_checkpoint_is_free_once_that_has_expired()
    {
        (TestRollup rollup, LockCertificate locked) = await CallAsync();
        await rollup.SetUpAtAsync(4);
        await rollup.SetUpAtAsync(8);
        await rollup.ProposeInAsync(8);
        Assert.Equal("NotWithheld", (await rollup.RevertAsync(Slash(locked, ProposerOf(rollup, 8)))).Name);
    }

    [Fact]
    public async Task A_call_needs_the_lock_of_a_checkpoint_that_is_late_and_can_come_next_throughout_the_window()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 });
        CheckpointHeader header = rollup.Header(1);
        LockCertificate locked = rollup.Lock(header);
        await rollup.GoToSlotAsync(1);
        Assert.Equal("StillTime(currentSlot: 1, lastSlot: 1)", await ErrorAsync(locked));
        await rollup.GoToSlotAsync(2);
        Assert.Equal("TooFewVotes(votes: 2, quorum: 3)", await ErrorAsync(rollup.Lock(header, 2)));
        DataCertificate otherBlobs = locked.Data! with { Blobs = new LockedBlobs(Sidecars.Three.VersionedHashes) };
        Assert.Equal("BadVote(member: 0)", await ErrorAsync(locked with { Data = otherBlobs }));
        Assert.Equal("ParentMismatch(number: 0)", await ErrorAsync(rollup.Lock(rollup.Header(1, header.Hash))));
        await rollup.SendAsync(Call(rollup, locked));
        Assert.Equal($"AlreadyCalled(payloadHash: {header.Hash})", await ErrorAsync(locked));
        await rollup.GoToSlotAsync(6);
        Assert.Equal("SlotClosed(slot: 1, currentSlot: 6)", await ErrorAsync(locked));

        async Task<string> ErrorAsync(LockCertificate votes) =>
            (await rollup.RevertAsync(Call(rollup, votes))).ToString();
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_the_proposers_of_a_calls_window_pay_whatever_kept_the_checkpoint_from_landing()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, 48, 0, p => p with { CallWindow = 3 }, version: 2);
        CheckpointHeader header = rollup.Header(1);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1));
        Bytes call = Version2Calls.CallForCheckpoint(rollup.Tip.BlobsHash, header.Encode(), 0, locked);
        await rollup.GoToSlotAsync(1);
        Assert.Equal("StillTime(currentSlot: 1, lastSlot: 1)", (await rollup.RevertAsync(call)).ToString());
        await rollup.GoToSlotAsync(2);
        Bytes few = Version2Calls.CallForCheckpoint(rollup.Tip.BlobsHash, header.Encode(), 0, CheckpointLock.Of(rollup.Lock(header, 32), rollup.CommitteeOf(1)));
        Assert.Equal("TooFewVotes(votes: 32, quorum: 33)", (await rollup.RevertAsync(few)).ToString());
        L1Receipt called = await rollup.SendAsync(call);
        Assert.Equal(new RollupEvent.CheckpointCalled(header.Hash, 1, 3, 5), RollupEvent.Read(Assert.Single(called.Logs)));
        Assert.Equal($"AlreadyCalled(payloadHash: {header.Hash})", (await rollup.RevertAsync(call)).ToString());

        Bytes Slash(ulong slot) => Version2Calls.SlashWithholding(header.Hash, slot, rollup.CommitteeOf(slot));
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
    [Trait("Contract", "2")]
    public async Task On_version_2_nobody_pays_for_a_checkpoint_that_came_after_the_call_or_could_not_come()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 }, version: 2);
        CheckpointHeader header = rollup.Header(1);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1));
        Bytes call = Version2Calls.CallForCheckpoint(rollup.Tip.BlobsHash, header.Encode(), 0, locked);
        CheckpointHeader orphan = rollup.Header(1, parent: header.Hash);
        Bytes early = Version2Calls.CallForCheckpoint(rollup.Tip.BlobsHash, orphan.Encode(), 0, CheckpointLock.Of(rollup.Lock(orphan), rollup.CommitteeOf(1)));
        await rollup.GoToSlotAsync(2);
        Assert.Equal("ParentMismatch(number: 0)", (await rollup.RevertAsync(early)).ToString());
        await rollup.SendAsync(call);
        await rollup.GoToSlotAsync(4);
        await rollup.SendAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, TestRollup.Key("stranger"), locked), sidecar: Sidecars.One);
        await rollup.GoToSlotAsync(5);
        Assert.Equal("NotWithheld", (await rollup.RevertAsync(Version2Calls.SlashWithholding(header.Hash, 3, rollup.CommitteeOf(3)))).Name);
        Assert.Equal("SlotNotAfterTip", (await rollup.RevertAsync(call)).Name);

        // The last of them could not post it any more.
        TestRollup late = await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 }, version: 2);
        header = late.Header(1);
        await late.GoToSlotAsync(6);
        call = Version2Calls.CallForCheckpoint(late.Tip.BlobsHash, header.Encode(), 0, CheckpointLock.Of(late.Lock(header), late.CommitteeOf(1)));
        Assert.Equal("SlotClosed(slot: 1, currentSlot: 6)", (await late.RevertAsync(call)).ToString());
    }

    private static byte[] ProposerOf(TestRollup rollup, ulong slot) =>
        rollup.KeyOf(rollup.CommitteeOf(slot).ProposerAt(slot));

    private static Bytes Call(TestRollup rollup, LockCertificate locked) =>
        SlashingCalls.CallForCheckpoint(rollup.Tip.BlobsHash, 0, locked, rollup.CommitteeOf(locked.Checkpoint.Slot));

    private static Bytes Slash(LockCertificate locked, byte[] key)
    {
        CheckpointHeader header = locked.Checkpoint;
        Hash256 digest = locked.Data!.Blobs.MessageOf(locked.Context, header.Slot, header.Hash).Digest;
        return SlashingCalls.SlashWithholding(header.Hash, CompactSignature.From(Secp256k1.Sign(key, digest)));
    }

    private static Bytes PostLate(TestRollup rollup, LockCertificate locked) => rollup.ProposeWith(
        locked.Checkpoint,
        Sidecars.One.VersionedHashes,
        TestRollup.Key("stranger"),
        CheckpointLock.Of(locked, rollup.CommitteeOf(locked.Checkpoint.Slot)));

    private static async Task PostLateAsync(TestRollup rollup, LockCertificate locked)
    {
        await rollup.SendAsync(PostLate(rollup, locked), sidecar: Sidecars.One);
        rollup.Remember(locked.Checkpoint, Sidecars.One);
    }

    /// <summary>Slot 1 is locked and called for. The window ends with slot 4, and the lock with slot 7.</summary>
    private async Task<(TestRollup Rollup, LockCertificate Locked)> CallAsync()
    {
        TestRollup rollup =
            await TestRollup.StartAsync(anvil, change: p => p with { CallWindow = 2 });
        LockCertificate locked = rollup.Lock(rollup.Header(1));
        await rollup.GoToSlotAsync(2);
        L1Receipt receipt = await rollup.SendAsync(Call(rollup, locked));
        Assert.Equal(
            new RollupEvent.CheckpointCalled(locked.Checkpoint.Hash, 1, 3, 4),
            RollupEvent.Read(Assert.Single(receipt.Logs)));
        return (rollup, locked);
    }
}
