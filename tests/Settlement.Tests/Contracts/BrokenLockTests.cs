using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class BrokenLockTests(Anvil anvil)
{
    [Fact]
    public async Task Who_signs_a_checkpoint_that_passes_by_what_it_has_locked_loses_stake()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        CheckpointHeader below = rollup.Header(1);
        await rollup.ProposeInAsync(1);
        CheckpointHeader locked = rollup.Header(2);
        await rollup.ProposeInAsync(2);
        CheckpointHeader later = rollup.Header(3, parent: below.Hash);
        CheckpointHeader faithful = rollup.Header(3);
        byte[] key = rollup.ValidatorKeys[1];
        Assert.Equal("NotPostedInTime(number: 2)", (await rollup.RevertAsync(Slash(later, below, key))).ToString());
        await rollup.SendAsync(rollup.SubmitProof(2, rollup.Tip, null, await rollup.ProofAsync(2)));

        Assert.Equal("NotPassedBy", (await rollup.RevertAsync(Slash(faithful, locked, key))).Name);
        Assert.Equal("NotPassedBy", (await rollup.RevertAsync(Slash(rollup.Header(5, parent: faithful.Hash), faithful, key))).Name);
        Assert.Equal("NotPassedBy", (await rollup.RevertAsync(Slash(faithful, below, key))).Name);
        Assert.Equal("DifferentSigners", (await rollup.RevertAsync(Slash(later, below, TestRollup.Key("other")))).Name);
        L1Receipt receipt = await rollup.SendAsync(Slash(later, below, key));
        RollupEvent[] events = [.. receipt.Logs.Select(RollupEvent.Read)];
        Assert.Contains(new RollupEvent.EquivocationProven(Anvil.AddressOf(key), 100, 2, locked.Hash, later.Hash), events);
        Assert.Single(events.OfType<RollupEvent.ValidatorSlashed>());
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(later, below, key, AttestationKind.Locked))).Name);

        Bytes Slash(CheckpointHeader header, CheckpointHeader parent, byte[] other, AttestationKind kind = AttestationKind.Executed) => RollupCalls.SlashBrokenLock(
            2, rollup.Records[2], Sign(locked, AttestationKind.Locked, key), Sign(header, kind, other), kind, header, parent);

        CompactSignature Sign(CheckpointHeader header, AttestationKind kind, byte[] by) =>
            CompactSignature.From(Secp256k1.Sign(by, rollup.Domains.Digest(new Statement(Duty.CheckpointAttestation(header.Slot, kind), header.Hash))));
    }

    [Fact]
    public async Task Who_denies_a_vote_to_lock_when_it_enters_a_later_slot_loses_stake()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        byte[] key = rollup.ValidatorKeys[1];
        Hash256 locked = Keccak256.Hash([7]);
        Assert.Equal("EntryIsTrue", (await rollup.RevertAsync(Slash(entered: 9, unlockedFrom: 8, key))).Name);
        Assert.Equal("EntryIsTrue", (await rollup.RevertAsync(Slash(entered: 7, unlockedFrom: 0, key))).Name);
        Assert.Equal("DifferentSigners", (await rollup.RevertAsync(Slash(entered: 9, unlockedFrom: 7, TestRollup.Key("other")))).Name);
        L1Receipt receipt = await rollup.SendAsync(Slash(entered: 9, unlockedFrom: 7, key));
        Assert.Contains(receipt.Logs.Select(RollupEvent.Read), happened => happened is RollupEvent.EquivocationProven { Kind: 101, Slot: 7 } proven && proven.Validator == Anvil.AddressOf(key));
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(entered: 10, unlockedFrom: 0, key))).Name);

        Bytes Slash(ulong entered, ulong unlockedFrom, byte[] by) => RollupCalls.SlashFalseEntry(
            7, locked, CompactSignature.From(Sign(key, new Statement(Duty.CheckpointAttestation(7, AttestationKind.Locked), locked))),
            new SignedEntry(entered, unlockedFrom, Sign(by, SignedEntry.StatementOf(entered, unlockedFrom))));

        Signature Sign(byte[] by, in Statement statement) => Secp256k1.Sign(by, rollup.Domains.Digest(statement));
    }
}
