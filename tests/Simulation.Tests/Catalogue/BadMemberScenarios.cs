using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Voting;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>One of four members signs votes and skips without end. They take little room, and cost no slot.</summary>
[Trait("Category", "Simulation")]
public sealed class BadMemberScenarios
{
    private const ulong Slot = 6;
    private const ulong Billion = 1_000_000_000;

    [Fact]
    public void Votes_for_views_far_ahead_take_no_room() => Run(
        room: 0,
        static (pipeline, bad) =>
            from slot in (ulong[])[Slot + 2, Slot + 100, Billion, long.MaxValue - 1]
            from ballot in BallotsIn(pipeline, bad, slot)
            select ballot);

    [Fact]
    public void Votes_for_views_that_are_long_decided_take_no_room() => Run(
        room: 0,
        static (pipeline, bad) =>
            from slot in (ulong[])[0, 1, 2]
            from ballot in BallotsIn(pipeline, bad, slot)
            select ballot);

    /// <summary>Two votes and two commits in each of four views.</summary>
    [Fact]
    public void Votes_in_the_running_slot_fill_two_places_in_each_view() =>
        Run(room: 16, static (pipeline, bad) => BallotsIn(pipeline, bad, Slot));

    /// <summary>Stand-ins can tell that a chain is to be given up, and a quorum has to agree on that.</summary>
    [Fact]
    public void A_stand_in_that_is_shown_to_one_silo_reaches_all() => PipelineTest.Run(
        static async pipeline =>
        {
            Address bad = pipeline.Validators[0];
            pipeline.Invariants.Misbehaving.Add(bad);
            await pipeline.UntilSlot(Slot);
            SkipRange range = new(default, Slot, IsStandIn: true);
            Hash256 digest = range.MessageOf(pipeline.Genesis.Context).Digest;
            Skip skip = new(pipeline.Genesis.Context, range, SimulatedSignatures.Sign(bad, digest));
            SlotView tally = (await pipeline.Grains.Slot(Slot).View())!;
            await tally.Silos[0].Feed.Take(FeedStreams.Votes, new FeedItem("", 0, [skip.Encode()]));

            await pipeline.Until(
                () => Enumerable.Range(0, pipeline.Setup.Silos).All(silo => pipeline.Node(silo).Duties.Pulse.Now!.Skips
                    .ToString().Contains($"{bad} stands in", StringComparison.Ordinal)),
                pipeline.Setup.Options.Heartbeat * 3);
        });

    /// <summary>A skip and a stand-in for each slot from the newest lock to the next slot.</summary>
    [Fact]
    public void Skips_of_any_range_fill_one_place_in_each_open_slot() => Run(
        room: 6,
        static (pipeline, bad) =>
            from to in (ulong[])[0, Slot - 1, Slot, Slot + 1, Slot + 100, Billion, ulong.MaxValue]
            from index in (uint[])[0, 1, 2, uint.MaxValue]
            from isStandIn in (bool[])[false, true]
            let range = new SkipRange(new ViewId(0, index), to, isStandIn)
            let digest = range.MessageOf(pipeline.Genesis.Context).Digest
            select new Skip(pipeline.Genesis.Context, range, SimulatedSignatures.Sign(bad, digest)));

    private static IEnumerable<Ballot> BallotsIn(SimulatedPipeline pipeline, Address bad, ulong slot) =>
        from index in Enumerable.Range(0, 4)
        from rival in Enumerable.Range(0, 4)
        from isCommit in (bool[])[false, true]
        let proposal = Proposal.Empty(new ViewId(slot, (uint)index), null, Keccak256.Hash([(byte)rival]))
        select pipeline.BallotOf(bad, proposal, isCommit);

    private static void Run(int room, Func<SimulatedPipeline, Address, IEnumerable<object>> sign) => PipelineTest.Run(
        async pipeline =>
        {
            Address bad = pipeline.Validators.First(key => key != pipeline.ProposerOf(Slot));
            pipeline.Invariants.Misbehaving.Add(bad);
            pipeline.Load(2);
            await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(0.5));
            int[] before = [.. Enumerable.Range(0, 4).Select(CountKept)];
            ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, pipeline.ProposerHome(Slot), bad);
            foreach (object[] some in sign(pipeline, bad).Chunk(32))
            {
                peer.Gossip(some);
            }

            await pipeline.Delay(TimeSpan.FromSeconds(0.5));
            Assert.True(peer.IsOpen, peer.Refusal?.Detail);
            Assert.All(
                Enumerable.Range(0, 4),
                silo => Assert.InRange(CountKept(silo) - before[silo], Math.Min(room, 1), room));

            await pipeline.UntilAllHave(Slot + 2);
            Assert.Equal(
                Enumerable.Range(0, (int)Slot + 3).Select(static slot => (ulong)slot),
                pipeline.Landed().Select(static landed => landed.Header.Slot).Take((int)Slot + 3));
            Assert.Equal(0, pipeline.Invariants.Broken);
            Assert.DoesNotContain(pipeline.Log, static line => line.Contains("Exception", StringComparison.Ordinal));

            int CountKept(int silo) => pipeline.Network(silo).Pool.Find(GossipTopic.Ballot)
                .Concat(pipeline.Network(silo).Pool.Find(GossipTopic.Skip))
                .Count(item => item.Key.Signer == bad && item.Message is not Ballot { Proposal.Checkpoints: [_, ..] });
        },
        Installations.Of(new PeerLayout()));
}
