using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class BrokenLockTests(Anvil anvil)
{
    [Fact]
    public async Task An_entry_that_forgets_votes_for_checkpoints_on_L1_costs_no_stake()
    {
        TestRollup rollup = await ProveAsync(1, 2, 3);
        byte[] key = rollup.ValidatorKeys[1];
        SignedEntry neverLocked = Entry(rollup, 9, 0, key);
        foreach (CheckpointRecord locked in rollup.Records.Skip(1))
        {
            CompactSignature vote = Vote(rollup, locked.Slot, locked.PayloadHash, key);

            // No two proven checkpoints surround its slot, whether they are in a row or not.
            foreach ((int below, int above) in ((int, int)[])[(0, 1), (1, 2), (2, 3), (0, 3), (1, 3)])
            {
                ProvenGap gap = new((ulong)below, rollup.Records[below], rollup.Records[above]);
                Bytes evidence = SlashingCalls.SlashFalseEntry(locked.Slot, locked.PayloadHash, vote, neverLocked, gap);
                Assert.Equal("NotPassedBy", (await rollup.RevertAsync(evidence)).Name);
            }
        }
    }

    [Fact]
    public async Task Denying_a_vote_for_a_slot_that_the_proven_chain_skips_costs_stake_once_for_each_claim()
    {
        TestRollup rollup = await ProveAsync(0, 3);
        byte[] key = rollup.ValidatorKeys[1];
        Assert.Equal("EntryIsTrue", (await rollup.RevertAsync(Slash(1, Entry(rollup, 3, 2, key)))).Name);
        Assert.Equal("EntryIsTrue", (await rollup.RevertAsync(Slash(1, Entry(rollup, 1, 0, key)))).Name);
        SignedEntry strangers = Entry(rollup, 3, 1, TestRollup.Key("other"));
        Assert.Equal("DifferentSigners", (await rollup.RevertAsync(Slash(1, strangers))).Name);

        L1Receipt receipt = await rollup.SendAsync(Slash(1, Entry(rollup, 3, 1, key)));
        RollupEvent.ValidatorSlashed slashed =
            Assert.Single(receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>());
        Assert.Equal(Anvil.AddressOf(key), slashed.Validator);

        // The same claim denies another vote and is repeated in a later slot; another claim denies the same vote.
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(2, Entry(rollup, 3, 1, key)))).Name);
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(2, Entry(rollup, 4, 1, key)))).Name);
        Assert.Equal("AlreadyPunished", (await rollup.RevertAsync(Slash(1, Entry(rollup, 4, 0, key)))).Name);

        Bytes Slash(ulong slot, SignedEntry entry)
        {
            Hash256 locked = Keccak256.Hash([(byte)slot]);
            ProvenGap gap = new(1, rollup.Records[1], rollup.Records[2]);
            return SlashingCalls.SlashFalseEntry(slot, locked, Vote(rollup, slot, locked, key), entry, gap);
        }
    }

    private static SignedEntry Entry(TestRollup rollup, ulong slot, ulong unlockedFrom, byte[] key) => new(
        slot, unlockedFrom, Secp256k1.Sign(key, rollup.Domains.Digest(SignedEntry.StatementOf(slot, unlockedFrom))));

    private static CompactSignature Vote(TestRollup rollup, ulong slot, Hash256 checkpoint, byte[] key)
    {
        Statement vote = new(Duty.CheckpointAttestation(slot, AttestationKind.Locked), checkpoint);
        return CompactSignature.From(Secp256k1.Sign(key, rollup.Domains.Digest(vote)));
    }

    private async Task<TestRollup> ProveAsync(params ulong[] slots)
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        foreach (ulong slot in slots)
        {
            await rollup.ProposeInAsync(slot);
        }

        ulong last = rollup.TipNumber;
        await rollup.SendAsync(rollup.SubmitProof(last, rollup.Tip, null, await rollup.ProofAsync(last)));
        return rollup;
    }
}
