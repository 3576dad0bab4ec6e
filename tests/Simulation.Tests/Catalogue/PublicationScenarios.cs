using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>From a certified checkpoint to L1, where processes die between two steps.</summary>
[Trait("Category", "Simulation")]
public sealed class PublicationScenarios
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void What_a_proposer_signed_and_did_not_queue_before_its_silo_died_is_queued_by_its_next_one(ulong seed) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(12);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
            pipeline.Lose = static message => IsOfSlot(message, 2);
            await pipeline.Until(() => pipeline.Signed.Any(signed => signed.Duty == Duty.CheckpointPublication(2)), TimeSpan.FromSeconds(20), "the signature for L1");

            // The slot's grain goes as well: a certificate that it had in memory only would be another one now, and so would the blobs be.
            string home = (await pipeline.Grains.Validator(pipeline.ProposerOf(2)).Wake(2)).Silo;
            pipeline.Context.Kill(pipeline.Grains.Slot(2));
            pipeline.Kill(home[^1] - '0');
            pipeline.Lose = null;
            await LandsOnce(pipeline, 2);
        },
        seed: seed);

    [Fact]
    public void A_certificate_that_its_slots_grain_could_not_store_before_it_died_is_published_all_the_same()
    {
        Func<bool> isDown = static () => false;
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(12);
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
                pipeline.Lose = static message => message is { Interface: nameof(ISlotGrain), Method: nameof(ISlotGrain.Keep) };
                Duty signOff = Duty.CheckpointAttestation(2, AttestationKind.Executed);
                isDown = () => pipeline.Signed.Any(signed => signed.Duty == signOff);
                while ((await pipeline.Grains.Slot(2).View())?.Certificate is null)
                {
                    await pipeline.Delay(TimeSpan.FromMilliseconds(50));
                }

                // No silo knows it, so the members repeat their sign-offs.
                await pipeline.Delay(TimeSpan.FromSeconds(1));
                pipeline.Context.Kill(pipeline.Grains.Slot(2));
                isDown = static () => false;
                pipeline.Lose = null;
                await LandsOnce(pipeline, 2);
            },
            new PipelineSetup
            {
                StorageOf = (services, inner) => new SlowlyFailingStorage(
                    inner,
                    GrainStates.Tally,
                    () => isDown(),
                    TimeSpan.FromMilliseconds(100),
                    services.GetRequiredService<TimeProvider>()),
            });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void What_is_queued_when_the_publishers_silo_dies_is_posted_by_the_next_one(ulong seed) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(12);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
            string? home = null;
            pipeline.Lose = message =>
            {
                home = IsOfSlot(message, 2) ? message.To : home;
                return false;
            };
            await pipeline.Until(() => home is not null, TimeSpan.FromSeconds(20), "the publication on its way");
            pipeline.Kill(home![^1] - '0');
            await LandsOnce(pipeline, 2);
        },
        seed: seed);

    private static bool IsOfSlot(SimulatedMessage message, ulong slot) =>
        message is { Interface: nameof(IPublisherGrain), Method: nameof(IPublisherGrain.Queue) } && message.Argument(0) is CheckpointCertificate certificate && certificate.Slot == slot;

    private static async Task LandsOnce(SimulatedPipeline pipeline, ulong slot)
    {
        await pipeline.Until(() => pipeline.Landed().Any(checkpoint => checkpoint.Header.Slot == slot), TimeSpan.FromSeconds(30), $"slot {slot} on L1");
        await pipeline.SettleAsync();
        Assert.Single(pipeline.Landed(), checkpoint => checkpoint.Header.Slot == slot);
        for (int silo = 0; silo < 3; silo++)
        {
            Assert.DoesNotContain(pipeline.Events(silo), happened => happened is ReplicaEvent.Pruned pruned && pruned.Slot == slot);
        }
    }
}
