using Cloud.Execution.Inclusion;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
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
}
