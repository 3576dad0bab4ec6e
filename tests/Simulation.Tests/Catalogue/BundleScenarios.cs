using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Protocol.Time;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

[Trait("Category", "Simulation")]
public sealed class BundleScenarios
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Conditions_reach_the_proposer_and_every_node_reports_the_drop(bool isFollower) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
            ulong chain = pipeline.Genesis.Chain.ChainId;
            Bytes[] raws = [.. Enumerable.Range(0, 4).Select(user => SimulatedPipeline.Transfer(chain, user, 0))];
            Hash256[] hashes = [.. raws.Select(static raw => Keccak256.Hash(raw.Span))];
            BundleMember[] members = [.. hashes.Select(static hash => new BundleMember(hash, MayRevert: false))];
            ReplicaNode origin = pipeline.Replica(1);
            Conditions failing = new() { Bundle = [.. members[2..]], PaysCoinbase = ulong.MaxValue };
            Assert.IsType<SubmitOutcome.Accepted>(await origin.SubmitAsync(raws[2..], failing));
            Assert.IsType<SubmitOutcome.Accepted>(
                await origin.SubmitAsync(raws[..2], new Conditions { Bundle = [.. members[..2]] }));

            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(3));
            foreach (ReplicaNode node in pipeline.Replicas.Values)
            {
                Assert.Equal(0, node.View.FindTransaction(hashes[0])!.Index);
                Assert.Equal(1, node.View.FindTransaction(hashes[1])!.Index);
                Assert.All(hashes[2..], hash => Assert.StartsWith(
                    "bundle failed: the fee recipient gets",
                    Assert.IsType<TransactionStatus.Dropped>(node.FindReport(hash)!.Status).Reason,
                    StringComparison.Ordinal));
            }
        },
        isFollower ? Installations.Of(new PeerLayout { Installations = [0, 1], Members = 1 }) : new PipelineSetup());

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_later_copy_of_a_bundle_reaches_the_proposer(bool isFollower) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
            ulong chain = pipeline.Genesis.Chain.ChainId;
            Bytes[] raws = [.. Enumerable.Range(0, 2).Select(user => SimulatedPipeline.Transfer(chain, user, 0))];
            BundleMember[] members = [.. raws.Select(static raw => new BundleMember(Keccak256.Hash(raw.Span), false))];
            foreach (ulong first in (ulong[])[1_000, 0])
            {
                Assert.IsType<SubmitOutcome.Accepted>(await pipeline.Replica(1)
                    .SubmitAsync(raws, new Conditions { Bundle = [.. members], MinBlock = first }));
            }

            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(3));
            Assert.All(pipeline.Replicas.Values, node => Assert.Equal(
                [0, 1], members.Select(member => node.View.FindTransaction(member.Hash)?.Index ?? -1)));
        },
        isFollower ? Installations.Of(new PeerLayout { Installations = [0, 1], Members = 1 }) : new PipelineSetup());

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plain_transaction_gets_past_a_bundle_that_is_renewed_everywhere(bool isFollower) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
            Bytes raw = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 0);
            Hash256 hash = Keccak256.Hash(raw.Span);
            await WrapAsync(1);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(0.5));
            Assert.Equal(
                new SubmitOutcome.Refused(new PoolRefusal.AlreadyKnown()),
                await pipeline.Replica(1).SubmitAsync(raw.Memory));

            // The conditions' time, and two slots for the block.
            ConsensusTimetable slots = pipeline.Replica(1).Timetable.Consensus;
            ulong last = slots.BuildingSlotAt(slots.FrameStart(1) + Conditions.Lifetime)!.Value + 2;
            for (ulong slot = 3; slot <= last; slot++)
            {
                await WrapAsync(slot);
                await pipeline.UntilSlot(slot, TimeSpan.FromSeconds(0.5));
            }

            Assert.All(pipeline.Replicas.Values, node => Assert.NotNull(node.View.FindTransaction(hash)));

            async Task WrapAsync(ulong copy)
            {
                Conditions far = new() { Stamp = copy, MinBlock = 1_000 + copy, Bundle = [new(hash, false)] };
                foreach (ReplicaNode node in pipeline.Replicas.Values)
                {
                    await node.SubmitAsync([raw], far);
                }
            }
        },
        isFollower ? Installations.Of(new PeerLayout { Installations = [0, 1], Members = 1 }) : new PipelineSetup());

    [Fact]
    public void A_plain_transaction_passes_a_follower_that_alone_has_it_with_an_anchor() => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
            Bytes raw = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 0);
            ReplicaNode relay = pipeline.Replica(1);
            Assert.IsType<SubmitOutcome.Accepted>(await relay.TransactionArrivedAsync(
                raw.Memory, new InclusionTerms(relay.View.Latest.Hash), TermsOrigin.Stranger));

            Assert.IsType<SubmitOutcome.Accepted>(await pipeline.Replica(2).SubmitAsync(raw.Memory));

            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(3));
            Assert.NotNull(pipeline.Replica(0).View.FindTransaction(Keccak256.Hash(raw.Span)));
        },
        Installations.Of(new PeerLayout { Installations = [0, 1, 2], Members = 1, Links = [(1, 0), (2, 1)] }));
}
