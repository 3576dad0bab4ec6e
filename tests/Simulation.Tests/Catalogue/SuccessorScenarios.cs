using Cloud.Consensus.Members;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Views;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A faulty proposer tries to take the parent from its honest successor, which keeps its slot.</summary>
[Trait("Category", "Simulation")]
public sealed class SuccessorScenarios
{
    private const ulong Faulty = 6;
    private const ulong Honest = Faulty + 1;

    // In seconds. The faulty slot is overdue so long after the honest one's frame has begun.
    private const double Grace = 6;

    private static readonly PipelineSetup Four =
        Installations.Of(new PeerLayout { Latency = TimeSpan.FromMilliseconds(40) }) with
        {
            Slot = TimeSpan.FromSeconds(12),

            // As on a local L1, where the time for a restart is longer than a slot.
            Grace = TimeSpan.FromSeconds(14),
        };

    [Fact]
    public void By_beginning_late_while_the_successor_has_no_transaction() => Run(static async bad =>
    {
        await bad.At(1);
        bad.Send(bad.Chunk, bad.Vote(bad.Whole));
        await bad.At(3);
    });

    [Fact]
    public void By_beginning_so_late_that_the_successor_hears_of_it_last() => Run(static async bad =>
    {
        await bad.At(0.5);
        bad.HideFromSuccessor(until: 2);
        bad.Send(bad.Chunk, bad.Vote(bad.Whole));
        await bad.At(1.8);
    });

    [Fact]
    public void By_showing_the_successor_a_last_chunk_that_its_proposal_leaves_out() => Run(static async bad =>
    {
        await bad.At(0.5);
        bad.HideFromSuccessor(until: 2);
        bad.Send(bad.Vote(bad.Empty));
        await bad.At(0.7);
        bad.Successor.Gossip(bad.Chunk);
        await bad.At(1.8);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void By_revealing_a_certificate_of_its_skipped_view(bool hasBegun) => Run(async bad =>
    {
        await bad.At(-1);
        bad.Send(bad.Chunk);

        // The others have it from before or after the successor's first flashblock.
        await bad.At(Grace + 2.1);
        bad.HideFromSuccessor(until: Grace + 2.9);
        await (hasBegun ? bad.SubmitAsync() : Task.CompletedTask);
        await bad.At(Grace + 2.4);
        bad.Send(bad.Certify(bad.Empty));
        await bad.At(Grace + 2.6);
        await bad.SubmitAsync();
        await bad.At(Grace + 2.9);
        bad.Successor.Gossip(bad.Certify(bad.Empty));
    });

    [Fact]
    public void By_showing_the_successor_another_open_chunk_than_the_others() => Run(static async bad =>
    {
        await bad.At(-1);
        bad.HideFromSuccessor(until: 0);
        bad.Send(bad.Open(feesTo: 1));
        await bad.At(-0.5);
        bad.Successor.Gossip(bad.Open(feesTo: 2));
        await bad.At(1);
    });

    [Fact]
    public void By_showing_the_successor_a_flashblock_after_its_last_chunk() => Run(static async bad =>
    {
        await bad.At(-1.9);
        bad.HideFromSuccessor(until: 0);
        bad.Send(bad.Rival());
        await bad.At(-1.5);
        bad.Successor.Gossip(bad.Chunk);
        await bad.At(0);
        bad.Successor.Gossip(bad.OpenSecond());
        await bad.At(1);
    });

    [Fact]
    public void By_sending_the_others_a_chunk_of_its_skipped_slot() => Run(static async bad =>
    {
        await bad.At(-1);
        bad.Send(bad.Vote(bad.Whole));
        await bad.At(Grace + 1.1);
        bad.HideFromSuccessor(until: Grace + 2.9);
        bad.Send(bad.Chunk);
        await bad.At(Grace + 2);
        Assert.False(bad.HasChunkInAnyChain);
    });

    [Fact]
    public void By_revealing_a_certificate_that_passes_the_certified_parent() => Run(
        static async bad =>
        {
            bad.Send(bad.Certify(bad.Earlier()));
            await bad.At(Grace + 1.1);
            bad.HideFromSuccessor(until: Grace + 2.9);
            await bad.At(Grace + 1.2);
            bad.Send(bad.Skip());
            await bad.At(Grace + 2.1);
            bad.Send(bad.Certify(bad.Empty));
            await bad.At(Grace + 2.5);
        },
        first: Faulty - 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nor_does_the_proposer_after_it_end_its_open_chunk_by_beginning_early(bool isSealed) => PipelineTest.Run(
        async p =>
        {
            (int home, Address bad) = (p.ProposerHome(1), p.Withhold(2));
            UnsuitableSeedException.ThrowUnless(p.HomeOf(bad) != home);
            await p.UntilSlot(2, TimeSpan.FromSeconds(-1.5));
            Hash256 hash = (await p.Submit(user: 0, home))!.Value;
            ScriptedPeer peer = await ScriptedPeer.ConnectAsync(p, home, bad);
            await p.UntilSlot(2, TimeSpan.FromSeconds(-0.45));
            peer.Gossip(isSealed
                ? ForgedChunks.OnHead(p, 2, static header => header)
                : ForgedChunks.FirstFlashblock(p, home, 2, bad));

            await p.UntilSlot(2, TimeSpan.FromSeconds(Grace));
            Assert.All(p.Replicas.Keys, silo =>
                Assert.Contains(hash, Assert.Single(p.Chunks(silo, 1)).Proposal!.Header.Transactions));
            Assert.Equal(0, p.Invariants.Broken);
        },
        Four);

    [Fact]
    public void By_leaving_chunks_in_more_slots_than_a_proposal_adopts() => Run(
        static async bad =>
        {
            await bad.At(-1);
            bad.Send(bad.Chunk);
            await bad.At(1);
        },
        first: 1);

    /// <param name="misbehave">Ends when the successor is to get a transaction.</param>
    /// <param name="first">The first slot without a proposal. The two before the faulty one have a chunk.</param>
    private static void Run(Func<Predecessor, Task> misbehave, ulong first = Faulty) => PipelineTest.Run(
        async p =>
        {
            Address key = p.ProposerOf(Faulty);
            UnsuitableSeedException.ThrowUnless(p.ProposerOf(Honest) != key);
            p.Invariants.Misbehaving.Add(key);
            p.RefuseToSign = (signer, duty) => duty.Slot >= first && duty.Slot <= Faulty
                && signer == p.ProposerOf(duty.Slot)
                && (duty.Kind is MessageKind.Flashblock or MessageKind.ChunkProposal
                    || duty.Attestation == AttestationKind.Vote);
            int next = p.ProposerHome(Honest);
            int other = Enumerable.Range(0, 4).Except([next, p.HomeOf(key)]).First();
            for (ulong slot = Math.Max(first, Faulty - Proposal.MaxAdopted); slot < Faulty; slot++)
            {
                await p.UntilSlot(slot, p.Setup.Slot / 2);
                ScriptedPeer peer = await ScriptedPeer.ConnectAsync(p, other, key);
                peer.Gossip(ForgedChunks.OnHead(p, slot, static one => one));
            }

            await p.UntilSlot(Honest, TimeSpan.FromSeconds(-2));
            Predecessor bad = new(
                p, await ScriptedPeer.ConnectAsync(p, other, key), await ScriptedPeer.ConnectAsync(p, next, key));
            await misbehave(bad);
            await bad.SubmitAsync();

            await p.UntilSlot(Honest + 1);
            Assert.Equal(
                p.Accepted.Order(),
                p.Chunks(other, Honest).SelectMany(static block => block.Proposal!.Header.Transactions).Order());
            await p.UntilAllHave(Honest);
            Assert.Contains(p.Landed(), static landed => landed.Header.Slot == Honest);
        },
        Four);

    /// <summary>The faulty member, with a link to its successor and one to another member.</summary>
    private sealed class Predecessor
    {
        private readonly SimulatedPipeline _pipeline;
        private readonly ScriptedPeer _other;

        internal Predecessor(SimulatedPipeline pipeline, ScriptedPeer other, ScriptedPeer successor)
        {
            (_pipeline, _other, Successor) = (pipeline, other, successor);
            ReplicaView view = pipeline.Replica(0).View;
            Proposal previous = view.Views.Newest!.Proposal;
            (CheckpointHeader header, Chunk) =
                ForgedChunks.SlotOn(view.Recent[^1], view.Views.FindHeader(previous.Head), pipeline, Faulty);
            Whole = Proposal.Of(new ViewId(Faulty, 0), previous.View, [header], isLast: true);
            Empty = Proposal.Empty(Whole.View, previous.View, previous.Head);
        }

        internal ScriptedPeer Successor { get; }

        /// <summary>The only chunk of its slot, marked as the last.</summary>
        internal ChunkProposal Chunk { get; }

        /// <summary>The proposal with that chunk.</summary>
        internal Proposal Whole { get; }

        /// <summary>The proposal without it.</summary>
        internal Proposal Empty { get; }

        internal bool HasChunkInAnyChain =>
            _pipeline.Replicas.Keys.Any(silo => _pipeline.Chunks(silo, Faulty).Count > 0);

        /// <summary>Waits for a second of the honest slot.</summary>
        internal Task At(double second) => _pipeline.UntilSlot(Honest, TimeSpan.FromSeconds(second));

        internal void Send(params IMessage[] messages) => _other.Gossip(messages);

        internal async Task SubmitAsync() =>
            Assert.NotNull(await _pipeline.Submit(user: 0, _pipeline.ProposerHome(Honest)));

        internal Flashblock Open(int feesTo) =>
            ForgedChunks.FirstFlashblock(_pipeline, 0, Faulty, SimulatedPipeline.AddressOf(feesTo));

        /// <summary>A flashblock on top of <see cref="Chunk"/>, once the successor has that.</summary>
        internal Flashblock OpenSecond() => ForgedChunks.FirstFlashblock(
            _pipeline, _pipeline.ProposerHome(Honest), Faulty, _pipeline.ProposerOf(Faulty), chunk: 1);

        /// <summary>Another first chunk than <see cref="Chunk"/>, which nobody can execute.</summary>
        internal ChunkProposal Rival() =>
            ForgedChunks.OnHead(_pipeline, Faulty, static header => header with { StateRoot = default });

        /// <summary>The proposal of the chunk that the slot before has left.</summary>
        internal Proposal Earlier()
        {
            CandidateChunk chunk = _pipeline.Service<AgreementPulse>(0).Now!.Chain.Chunks[0];
            CheckpointHeader header = CheckpointAssembly.HeaderOf(_pipeline.Timetable, Empty.Base, [chunk], default);
            return Proposal.Of(new ViewId(Faulty - 1, 0), Empty.Previous, [header], isLast: false);
        }

        internal Skip Skip()
        {
            SigningContext context = _pipeline.Genesis.Context;
            SkipRange range = new(Empty.View, Faulty, SkipKind.Bonded);
            Hash256 digest = range.MessageOf(context).Digest;
            return new(context, range, SimulatedSignatures.Sign(_pipeline.ProposerOf(Faulty), digest));
        }

        internal Ballot Vote(Proposal proposal) => _pipeline.BallotOf(_pipeline.ProposerOf(Faulty), proposal);

        /// <summary>In a larger committee, its accomplices would have kept back the votes that complete it.</summary>
        internal ViewCertificate Certify(Proposal proposal) => new(
            _pipeline.Genesis.Context,
            IsCommit: false,
            proposal,
            SignerSet.Of(_pipeline.CommitteeOf(Faulty).Members.Select(
                (key, seat) => KeyValuePair.Create(seat, _pipeline.BallotOf(key, proposal).Signature))));

        internal void HideFromSuccessor(double until)
        {
            DateTimeOffset end = _pipeline.Timetable.FrameStart(Honest) + TimeSpan.FromSeconds(until);
            _pipeline.LoseGossip((_, to, topic) =>
                to == _pipeline.ProposerHome(Honest) && _pipeline.Now < end && topic != GossipTopic.Skip);
        }
    }
}
