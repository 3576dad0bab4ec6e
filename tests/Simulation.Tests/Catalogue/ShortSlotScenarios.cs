using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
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
}
