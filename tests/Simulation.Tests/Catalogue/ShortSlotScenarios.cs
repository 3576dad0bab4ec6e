using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A proposer's waits leave it the time to build, also in a slot of one chunk.</summary>
[Trait("Category", "Simulation")]
public sealed class ShortSlotScenarios
{
    private const ulong Lost = 4;

    private static readonly PipelineSetup OneChunk = new() { Silos = 1, MaxChunksPerSlot = 1 };

    [Theory]
    [InlineData(TimingProfile.Sequential)]
    [InlineData(TimingProfile.Pipelined)]
    public void An_attested_chunk_that_nobody_gives_does_not_stop_the_chain(TimingProfile profile) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            pipeline.RefuseToSign = static (_, duty) => duty is { Slot: Lost, Attestation: AttestationKind.Vote };
            await pipeline.Until(() => pipeline.Chunks(0, Lost) is [var chunk]
                && pipeline.Replica(0).View.Tips.Attested.Number == chunk.Number);
            ChunkCertificate attested = (await pipeline.Grains.Chunk(Lost, 0).Pull())!.Certificate!;
            pipeline.Kill(0);
            pipeline.LoseDisk(0);
            pipeline.Lose = static message => message.Method.StartsWith("Pull", StringComparison.Ordinal);
            await pipeline.UntilSlot(Lost + 3);
            await pipeline.Restart(0);
            await pipeline.Replica(0).CertificateArrivedAsync(attested);

            await pipeline.UntilSlot(Lost + 12);
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot > Lost);
        },
        OneChunk with { Profile = profile });

    [Fact]
    public void A_missed_slot_does_not_stop_a_chain_whose_network_is_as_slow_as_a_chunk() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            pipeline.RefuseToSign = static (_, duty) => duty.Slot == Lost && duty.Kind != MessageKind.Skip;

            await pipeline.UntilSlot(Lost + 4);
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot > Lost);
        },
        OneChunk with
        {
            Profile = TimingProfile.Pipelined,
            Slot = TimeSpan.FromSeconds(36),
            Chunk = TimeSpan.FromSeconds(3),
            L1Slot = TimeSpan.FromSeconds(12),
            Budgets = LocalBudgets.Network with { FlashblockInterval = TimeSpan.FromSeconds(1) },
        });

    [Fact]
    public void A_missed_slot_does_not_stop_operators_whose_skips_take_longer_than_a_chunk() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(2);
            pipeline.RefuseToSign = static (_, duty) => duty is { Slot: Lost, Kind: MessageKind.Flashblock };

            // A proposer needs no skip for a slot of its own installation.
            Assert.Distinct(new[] { Lost, Lost + 1, Lost + 2 }.Select(pipeline.ProposerHome));
            await pipeline.UntilSlot(Lost + 5);
            Assert.Equal(Lost + 2, pipeline.Landed().First(static landed => landed.Header.Slot >= Lost).Header.Slot);
        },
        OneChunk.On(new PeerLayout { Latency = TimeSpan.FromSeconds(1.3) }) with
        {
            Profile = TimingProfile.Pipelined,
            Slot = TimeSpan.FromSeconds(48),
            Chunk = TimeSpan.FromSeconds(2),
            L1Slot = TimeSpan.FromSeconds(12),
            Budgets = LocalBudgets.Cluster with
            {
                Propagation = LocalBudgets.Network.Propagation,
                FlashblockInterval = TimeSpan.FromSeconds(1),
            },
        });
}
