using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>A proof needs both implementations, and the committee removes what they dispute.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class RollBackContractTests(Anvil anvil)
{
    [Fact]
    public async Task Contract_and_node_ask_each_group_for_its_threshold()
    {
        // Two of three, and one of two.
        TestProvers provers = await TestProvers.DeployAsync(anvil, "prover", 5, 3, (2, 1));
        PinnedViews views = new(anvil.Client, default, BlockTag.Latest, TestContext.Current.CancellationToken);
        ProverSet set = (await ProverSet.ReadAsync(views, provers.Verifier))!;
        for (int signers = 0; signers < 32; signers++)
        {
            int[] places = [.. Enumerable.Range(0, 5).Where(place => ((signers >> place) & 1) != 0)];
            (int first, int second) = (int.PopCount(signers & 7), int.PopCount(signers >> 3));
            (bool, bool) expected = (first >= 2 && second >= 1, first >= 2 || second == 2);
            Assert.Equal(expected, (await AskAsync("verify", places), await AskAsync("isBlocking", places)));
            Assert.Equal(expected, (set.IsEnough(places), set.IsBlocking(places)));
            Assert.Equal(signers == 31, await AskAsync("isUnanimous", places));
        }

        async Task<bool> AskAsync(string function, int[] places)
        {
            AbiTuple arguments = new AbiTuple().Add(Hash256.Zero).AddBytes(provers.SignAt(Hash256.Zero, places));
            return (await anvil.CallAsync(new(provers.Verifier, ByName.Verifier(function, arguments))))
                .Span[^1] == 1;
        }
    }

    [Fact]
    public async Task Votes_add_up_to_a_quorum_and_then_no_lock_brings_the_checkpoint_back()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(0);
        CheckpointHeader disputed = rollup.Header(1);
        await rollup.ProposeInAsync(1);
        await rollup.ProposeInAsync(2);
        Bytes all = await VoteAsync(rollup, 2, 2, [0, 1, 2, 3]);
        Assert.Equal("ProversDoNotObject", await rollup.ErrorOfAsync(all));
        await TestProvers.Of(rollup).ObjectAsync(rollup, 2, 0, 1);
        Assert.Equal("StillTime", await rollup.ErrorOfAsync(await OfTheTipAsync()));

        await rollup.GoToSlotAsync(3);
        Assert.Equal("BadVote", await rollup.ErrorOfAsync(await VoteAsync(rollup, 2, 2, [0], signedFor: 3)));
        await rollup.SendAsync(await VoteAsync(rollup, 2, 2, [0, 1]));
        Assert.Empty((await rollup.SendAsync(await VoteAsync(rollup, 2, 2, [1]))).Logs);
        Assert.Equal((UInt256)0b11, await rollup.NumberAsync("rollBackVotes", 2));

        L1Receipt receipt = await rollup.SendAsync(await VoteAsync(rollup, 2, 2, [3]));
        Assert.True(RollupEvent.Read(receipt.Logs.Single()) is RollupEvent.CheckpointInvalidated { IsRollBack: true });
        Assert.Equal(new RollupTips(1, 0, 0, 0, false), await rollup.TipsAsync());
        rollup.Records.RemoveRange(2, 2);
        Assert.Equal("SlotClosed", await rollup.ErrorOfAsync(rollup.PostLocked(disputed), sidecar: Sidecars.One));
        await rollup.ProposeInAsync(3);
        Assert.Equal("CheckpointMismatch", await rollup.ErrorOfAsync(all));
        await rollup.ProveTipAsync();

        async Task<Bytes> OfTheTipAsync()
        {
            await TestProvers.Of(rollup).ObjectAsync(rollup, 3, 0, 1);
            return await VoteAsync(rollup, 3, 3, [0, 1, 2]);
        }
    }

    [Fact]
    public async Task A_batch_goes_as_a_whole_and_neither_it_nor_its_first_checkpoint_comes_back()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.ProposeInAsync(0);
        CheckpointHeader first = rollup.Header(1);
        LockedBatch batch = new(
            [new(first, 0), new(rollup.Header(2, first.Hash), 0)], new LockedBlobs(Sidecars.One.VersionedHashes));
        await rollup.GoToSlotAsync(4);
        await rollup.ProposeBatchAsync(batch, Sidecars.One);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 2, 0, 1);
        await TestProvers.Of(rollup).ObjectAsync(rollup, 3, 0, 1);
        Assert.Equal("CheckpointMismatch", await rollup.ErrorOfAsync(await VoteAsync(rollup, 3, 3, [0, 1, 2])));

        await rollup.SendAsync(await VoteAsync(rollup, 2, 3, [0, 1, 2]));
        rollup.Records.RemoveRange(2, 2);
        Assert.Equal("SlotClosed", await rollup.ErrorOfAsync(rollup.ProposeBatch(batch), sidecar: Sidecars.One));
        Assert.Equal("SlotClosed", await rollup.ErrorOfAsync(rollup.PostLocked(first), sidecar: Sidecars.One));
    }

    internal static async Task<Bytes> VoteAsync(
        TestRollup rollup, int number, int entry, int[] members, int? signedFor = null)
    {
        Hash256 statement = new((await rollup.QueryAsync("dropStatement", (ulong)(signedFor ?? number))).Span);
        Hash256 digest = Keccak256.Hash(RollupDigests.RollBack(Anvil.ChainId, rollup.Address, statement));
        Committee committee = rollup.CommitteeOf(rollup.Records[entry].Slot);
        Bytes votes = EpochStatement.Proof(members.ToImmutableSortedDictionary(
            place => place, place => Secp256k1.Sign(rollup.KeyOf(committee.Members[place]), digest)));
        return RepairCalls.RollBack((ulong)number, rollup.Records[entry], rollup.Records[number - 1], committee, votes);
    }
}
