using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>A member skips from view 2 of slot 5 to the end of slot 7, and commits a chunk.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class SkippedCommitContractTests(Anvil anvil)
{
    private static readonly byte[] Member = TestRollup.Key("validator 0");

    [Fact]
    public async Task To_commit_a_chunk_and_skip_it_costs_stake()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        L1Receipt receipt = await rollup.SendAsync(Slash(rollup, 5, 2));
        RollupEvent.ValidatorSlashed slashed =
            Assert.Single(receipt.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>());
        Assert.Equal(Anvil.AddressOf(Member), slashed.Validator);
        Assert.Equal(rollup.Parameters.Stake * 17UL / 100UL, slashed.Amount);
        Assert.Equal(3UL, await rollup.NumberAsync("activeCount"));

        // One skip costs once, however many commits it covers. So does one slot, however many skips cover it.
        Assert.Equal("AlreadyPunished", await rollup.ErrorOfAsync(Slash(rollup, 6, 0)));
        Assert.Equal("AlreadyPunished", await rollup.ErrorOfAsync(Slash(rollup, 5, 2, from: 1)));
        Assert.Null(await rollup.ErrorOfAsync(Slash(rollup, 6, 0, from: 1)));
    }

    [Fact]
    public async Task Only_a_commit_inside_the_range_of_the_same_keys_skip_is_a_fault()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        Assert.Equal("NotSkipped", await rollup.ErrorOfAsync(Slash(rollup, 4, 9)));
        Assert.Equal("NotSkipped", await rollup.ErrorOfAsync(Slash(rollup, 5, 1)));
        Assert.Equal("NotSkipped", await rollup.ErrorOfAsync(Slash(rollup, 8, 0)));
        Assert.Null(await rollup.ErrorOfAsync(Slash(rollup, 7, uint.MaxValue)));
        Bytes[] others =
        [
            Slash(rollup, 6, 0, skip: SkipKind.Unbonded),
            Slash(rollup, 6, 0, skip: SkipKind.StandIn), Slash(rollup, 6, 0, kind: AttestationKind.Vote),
            Slash(rollup, 6, 0, committer: rollup.ValidatorKeys[1]),
        ];
        foreach (Bytes evidence in others)
        {
            Assert.Equal("DifferentSigners", await rollup.ErrorOfAsync(evidence));
        }
    }

    [Fact]
    public async Task A_roll_back_frees_the_skips_of_all_slots_that_were_built_before_it()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(0);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 1, 0, 1);
        await rollup.GoToSlotAsync(5);
        Assert.Null(await rollup.ErrorOfAsync(Slash(rollup, 6, 0)));

        await rollup.SendAsync(await RollBackContractTests.VoteAsync(rollup, 1, 1, [0, 1, 2]));
        Assert.Equal("RolledBackSince", await rollup.ErrorOfAsync(Slash(rollup, 6, 0)));
        Assert.Null(await rollup.ErrorOfAsync(Slash(rollup, 7, 0)));
    }

    internal static Bytes Slash(
        TestRollup rollup, ulong slot, uint index, uint from = 2, SkipKind skip = SkipKind.Bonded,
        AttestationKind kind = AttestationKind.Commit, byte[]? committer = null)
    {
        Hash256 chunk = Keccak256.Hash([1]);
        Statement commit = new(Duty.ChunkAttestation(slot, Anvil.Rich, index, kind), chunk);
        CompactSignature committed =
            CompactSignature.From(Secp256k1.Sign(committer ?? Member, rollup.Domains.Digest(commit)));
        CompactSignature skipped = CompactSignature.From(
            Secp256k1.Sign(Member, SignedSkip.MessageOf(rollup.Context, 5, from, 7, skip).Digest));
        return RollupAbi.Slash(FaultJudgeAbi.SlashSkippedCommit(
            slot,
            index,
            Anvil.Rich,
            new EquivocatingMessage(chunk, committed).ToAbi(),
            new(5, from, 7, skipped.R, skipped.Vs)));
    }
}
