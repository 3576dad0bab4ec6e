using Cloud.Consensus.Members;
using Cloud.Ethereum.Crypto;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Messages;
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

    [Fact]
    public void A_second_chunk_that_comes_after_its_slot_is_evidence_all_the_same() => PipelineTest.Run(
        static async pipeline =>
        {
            Address bad = pipeline.ProposerOf(Slot);
            pipeline.Invariants.Misbehaving.Add(bad);
            pipeline.Load(2);
            await pipeline.UntilSlot(Slot);
            ChunkProposal twin = ForgedChunks.OnHead(pipeline, Slot, static one => one with { StateRoot = default });
            await pipeline.UntilSlot(Slot + 3);
            int witness = (pipeline.HomeOf(bad) + 1) % pipeline.Setup.Silos;
            (await ScriptedPeer.ConnectAsync(pipeline, witness, bad)).Gossip(twin);
            await pipeline.UntilSlot(Slot + 4);

            FaultView[] faults = [];
            await pipeline.Context.Start(
                "a reader", witness, async () => faults = [.. await pipeline.Grains.Slasher().Faults()]);
            Assert.Equal([(bad, Slot)], faults.Select(static fault => (fault.Offender, fault.Slot)));
        },
        Installations.Of(new PeerLayout()));

    /// <summary>Stand-ins can tell that a chain is to be given up, and a quorum has to agree on that.</summary>
    [Fact]
    public void A_stand_in_that_is_shown_to_one_silo_reaches_all() => PipelineTest.Run(
        static async pipeline =>
        {
            Address bad = pipeline.Validators[0];
            pipeline.Invariants.Misbehaving.Add(bad);
            await pipeline.UntilSlot(Slot);
            SlotView tally = (await pipeline.Grains.Slot(Slot).View())!;
            FeedItem item = new("", 0, [StandInOf(pipeline, bad, from: 0).Encode()]);
            await tally.Silos[0].Feed.Take(FeedStreams.Skips, item);
            await UntilAllKnowAsync(pipeline, bad);
        });

    [Fact]
    public void A_narrow_stand_in_does_not_keep_the_one_from_genesis_from_other_installations() => PipelineTest.Run(
        static async pipeline =>
        {
            Address bad = pipeline.Validators[0];
            pipeline.Invariants.Misbehaving.Add(bad);
            await pipeline.UntilSlot(Slot);
            foreach ((int silo, ulong from) in ((int, ulong)[])[(1, Slot), (2, Slot), (3, 0)])
            {
                (await ScriptedPeer.ConnectAsync(pipeline, silo, bad))!.Gossip(StandInOf(pipeline, bad, from));
            }

            await UntilAllKnowAsync(pipeline, bad);
        },
        new PipelineSetup().On(SimulatedTransport.Peers));

    /// <summary>A skip and two stand-ins, one from genesis, for each slot from the newest lock to the next.</summary>
    [Fact]
    public void Skips_of_any_range_fill_three_places_in_each_open_slot() => Run(
        room: 9,
        static (pipeline, bad) =>
            from to in (ulong[])[0, Slot - 1, Slot, Slot + 1, Slot + 100, Billion, ulong.MaxValue]
            from index in (uint[])[0, 1, 2, uint.MaxValue]
            from kind in Enum.GetValues<SkipKind>()
            let range = new SkipRange(new ViewId(0, index), to, kind)
            let digest = range.MessageOf(pipeline.Genesis.Context).Digest
            select new Skip(pipeline.Genesis.Context, range, SimulatedSignatures.Sign(bad, digest)));

    private static Skip StandInOf(SimulatedPipeline pipeline, Address member, ulong from)
    {
        SkipRange range = new(new ViewId(from, 0), Slot, SkipKind.StandIn);
        Hash256 digest = range.MessageOf(pipeline.Genesis.Context).Digest;
        return new Skip(pipeline.Genesis.Context, range, SimulatedSignatures.Sign(member, digest));
    }

    private static Task UntilAllKnowAsync(SimulatedPipeline pipeline, Address member) => pipeline.Until(
        () => Enumerable.Range(0, pipeline.Setup.Silos).All(silo => pipeline.Service<AgreementPulse>(silo).Now!.Skips
            .ToString().Contains($"{member} stands in from {default(ViewId)}", StringComparison.Ordinal)),
        pipeline.Setup.Options.Heartbeat * 3,
        "every silo knowing the stand-in from genesis");

    private static IEnumerable<Ballot> BallotsIn(SimulatedPipeline pipeline, Address bad, ulong slot) =>
        from index in Enumerable.Range(0, 4)
        from rival in Enumerable.Range(0, 4)
        from isCommit in (bool[])[false, true]
        let proposal = Proposal.Empty(new ViewId(slot, (uint)index), null, Keccak256.Hash([(byte)rival]))
        select pipeline.BallotOf(bad, proposal, isCommit);

    private static void Run(int room, Func<SimulatedPipeline, Address, IEnumerable<IMessage>> sign) => PipelineTest.Run(
        async pipeline =>
        {
            Address bad = pipeline.Validators.First(key => key != pipeline.ProposerOf(Slot));
            pipeline.Invariants.Misbehaving.Add(bad);
            pipeline.Load(2);
            await pipeline.UntilSlot(Slot, TimeSpan.FromSeconds(0.5));
            int[] before = [.. Enumerable.Range(0, 4).Select(CountKept)];
            ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, pipeline.ProposerHome(Slot), bad);
            foreach (IMessage[] some in sign(pipeline, bad).Chunk(32))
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
