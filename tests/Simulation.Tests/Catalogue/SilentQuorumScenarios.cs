using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Two of four members fall silent in the middle of a slot.</summary>
[Trait("Category", "Simulation")]
public sealed class SilentQuorumScenarios
{
    private const ulong Slot = 2;

    private static readonly PipelineSetup Setup = new()
    {
        Chunk = TimeSpan.FromSeconds(2),
        L1Slot = TimeSpan.FromSeconds(2),
        Backlog = new(20, 22),
    };

    [Theory]
    [InlineData(SimulatedTransport.Local, false, 2, Traits = ["Contract", "2"])]
    [InlineData(SimulatedTransport.Local, false, 4)]
    [InlineData(SimulatedTransport.Local, true, 4)]
    [InlineData(SimulatedTransport.Clustered, false, 4)]
    [InlineData(SimulatedTransport.Peers, false, 4)]
    public void Three_certified_chunks_land_once_the_members_return(
        SimulatedTransport transport, bool restarts, int version) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(24);
            await pipeline.Until(() => pipeline.Events(0)
                .Any(static one => one is ReplicaEvent.ChunkCertified { Certificate: { Slot: Slot, Index: 2 } }));
            Address[] silent = [.. pipeline.Validators.Remove(pipeline.ProposerOf(Slot)).Take(2)];
            pipeline.RefuseToSign = (member, _) => silent.Contains(member);
            await pipeline.Delay(pipeline.Setup.Chunk * 2);
            Hash256 third = pipeline.Chunks(0, Slot)[2].Hash;
            if (restarts)
            {
                pipeline.Kill(0);
                await pipeline.Restart(0);
            }

            await pipeline.UntilSlot(Slot + 4);
            Assert.Equal(Slot - 1, pipeline.Landed().Last().Header.Slot);

            await pipeline.SettleAsync();
            CheckpointHeader landed = Assert.Single(pipeline.Landed(), static one => one.Header.Slot == Slot).Header;
            Assert.InRange(landed.Chunks, 3U, 6U);
            Assert.All(Enumerable.Range(0, pipeline.Setup.Silos), silo =>
            {
                Assert.True(pipeline.AttestedPromises(silo) is ( > 0, 0));
                Assert.DoesNotContain(
                    pipeline.Events(silo).OfType<ReplicaEvent.Pruned>().SelectMany(static pruned => pruned.Blocks),
                    block => block.Hash == third);
            });
        },
        Setup.On(transport) with { ContractVersion = version });
}
