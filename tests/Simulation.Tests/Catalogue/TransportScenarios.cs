using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Publishing;
using Cloud.Grains.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Scheduling;
using Cloud.Simulation.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>What differs between one process and a cluster, and how a cluster finds that a silo has failed.</summary>
[Trait("Category", "Simulation")]
public sealed class TransportScenarios
{
    private static readonly PipelineSetup Local = new PipelineSetup().On(SimulatedTransport.Local);
    private static readonly PipelineSetup Clustered = new PipelineSetup().On(SimulatedTransport.Clustered);

    [Fact]
    public void One_process_sends_no_gossip_and_keeps_flashblocks_only_in_its_journal() => PipelineTest.Run(
        async pipeline =>
        {
            HashSet<string> sent = [];
            pipeline.Lose = message =>
            {
                // A slot's tally tells its certificates by the same method.
                bool isTold = message.Method == nameof(ISiloFeed.Take) && message.Argument(0) is not string;
                sent.Add(isTold ? "votes" : message.Stream is null ? message.Method : "stream");
                return false;
            };
            pipeline.Load(12);
            await pipeline.Until(() => pipeline.Replica(0).View.CheckpointedSlot >= 1);
            Assert.Contains(nameof(IChunkGrain.Propose), sent);
            Assert.Empty(sent.Intersect([nameof(IChunkGrain.Add), nameof(ISiloFeed.Take), "stream"]));
        },
        Local);

    [Fact]
    public void The_only_process_goes_on_with_its_slot_after_a_restart() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(24);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(4.5));
            Hash256[] shown = [.. pipeline.Replica(0).FindFlashblocks(2, 1).Select(one => one.Payload.Hash)];
            Assert.NotEmpty(shown);
            pipeline.Kill(0);
            await pipeline.Delay(TimeSpan.FromMilliseconds(500));
            await pipeline.Restart(0);
            await pipeline.Until(() => pipeline.Replica(0).View.HasChunk(2, 1));
            Assert.Equal(
                shown, pipeline.Replica(0).FindFlashblocks(2, 1).Take(shown.Length).Select(one => one.Payload.Hash));
            await pipeline.SettleAsync();
            Assert.Contains(pipeline.Landed(), checkpoint => checkpoint.Header.Slot == 2);
            Assert.Equal(0, pipeline.Invariants.Broken);
        },
        Local);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_slot_that_misses_its_window_across_restarts_is_locked_and_lands(int restarts) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(8);
            await pipeline.UntilSlot(2, pipeline.Setup.Slot / 2);

            // The chunks' grains stay silent, as if the crash had come before their writes.
            static bool IsPull(SimulatedMessage message) => message.Method == nameof(IChunkGrain.Pull);
            pipeline.Lose = static message =>
                IsPull(message) || message.Method is nameof(IValidatorGrain.Lock) or nameof(IPublisherGrain.Queue);
            await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1));
            Assert.NotNull((await pipeline.Grains.Slot(2).View())?.Certificate);
            for (int restart = 0; restart < restarts; restart++)
            {
                pipeline.Kill(0);
                await pipeline.Restart(0);
                await pipeline.UntilSlot(6 + (ulong)restart);
                Assert.DoesNotContain(pipeline.Landed(), landed => landed.Header.Slot == 2);
            }

            pipeline.Lose = IsPull;
            await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot > 2), what: "a later slot");
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == 2);
        },
        Local);

    [Fact]
    public void The_chain_goes_on_after_a_crash_that_loses_a_checkpoints_certificate()
    {
        bool isDown = false;
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(8);
                await pipeline.UntilSlot(2, pipeline.Setup.Slot / 2);

                // The store fails from the first sign-off on, so no lock forms either.
                pipeline.Lose = message =>
                {
                    isDown |= message.ToCount().Any(static one => one is CheckpointAttestation { Slot: 2 });
                    return false;
                };
                await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1));
                Assert.NotNull((await pipeline.Grains.Slot(2).View())?.Certificate);
                pipeline.Kill(0);
                (isDown, pipeline.Lose) = (false, null);
                await pipeline.UntilSlot(5);
                await pipeline.SettleAsync();
                Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == 2);
                Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot > 2);
            },
            Local with
            {
                StorageOf = (services, inner) => new SlowlyFailingStorage(
                    inner,
                    GrainStates.Tally,
                    () => isDown,
                    TimeSpan.FromMilliseconds(100),
                    services.GetRequiredService<TimeProvider>()),
            });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slot_that_landed_keeps_its_certificate_until_it_is_settled(bool isLocked) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(8);
            await pipeline.UntilSlot(2, pipeline.Setup.Slot / 2);
            pipeline.Lose = message => !isLocked && message.Method == nameof(IValidatorGrain.Lock);
            await pipeline.UntilSlot(7);
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == 2);

            pipeline.Lose = null;
            pipeline.Kill(0);
            await pipeline.Restart(0);
            Assert.NotNull((await pipeline.Grains.Slot(2).View())?.Certificate);

            await pipeline.UntilSlot(16);
            Assert.True(pipeline.Replica(0).View.SettledSlot >= 2);
            Assert.Null((await pipeline.Grains.Slot(2).View())?.Certificate);
        },
        Local with
        {
            Replica = Local.Replica with { Chain = Local.Replica.Chain with { SettleDepth = 28 } },
            L1 = Local.L1 with { FinalityDepth = 28 },
        });

    [Fact]
    public void The_journal_keeps_a_slot_after_its_window_while_it_can_still_be_locked() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(8);
            await pipeline.UntilSlot(2, pipeline.Setup.Slot / 2);
            static bool IsPull(SimulatedMessage message) => message.Method == nameof(IChunkGrain.Pull);
            pipeline.Lose = static message =>
                IsPull(message) || message.Method is nameof(IValidatorGrain.Lock) or nameof(IPublisherGrain.Queue);
            await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1));
            pipeline.Kill(0);
            await pipeline.Restart(0);

            // The journal is compacted when older blocks are stored.
            int before = pipeline.Events(0).Count;
            await pipeline.Until(() => pipeline.Events(0).Skip(before).Any(static told => told is ReplicaEvent.Stored));
            await pipeline.UntilSlot(7, TimeSpan.Zero);
            pipeline.Kill(0);
            await pipeline.Restart(0);

            pipeline.Lose = IsPull;
            await pipeline.Until(() => pipeline.Landed().Any(landed => landed.Header.Slot > 2), what: "a later slot");
            Assert.Contains(pipeline.Landed(), landed => landed.Header.Slot == 2);
        },
        Local with
        {
            Replica = Local.Replica with { CompactAfter = 64 },

            // So that slot 1 is stored only after the window of slot 2 has closed.
            L1 = Local.L1 with { FinalityDepth = 12 },
        });

    [Fact]
    public void A_crash_is_found_within_a_second_and_another_silo_finishes_the_slot() => PipelineTest.Run(
        async pipeline =>
        {
            SimulatedSilo home = await BuilderOfSlot3(pipeline);
            pipeline.Kill(home.Number);
            Assert.False(home.IsDeclaredDead);
            await pipeline.Until(() => home.IsDeclaredDead, TimeSpan.FromSeconds(1));
            await pipeline.UntilSlot(5);
            Assert.Contains(pipeline.Landed(), checkpoint => checkpoint.Header.Slot == 3);
            await pipeline.SettleAsync();
        },
        Clustered);

    [Fact]
    public void A_silo_that_stood_still_is_replaced_and_signs_nothing_when_it_wakes() => PipelineTest.Run(
        async pipeline =>
        {
            SimulatedSilo home = await BuilderOfSlot3(pipeline);
            int signedWhileDead = 0;
            pipeline.RefuseToSign = (_, _) =>
            {
                signedWhileDead += WorkGroup.Current?.Runtime.LocalSilo is { IsDeclaredDead: true } ? 1 : 0;
                return false;
            };
            pipeline.Context.Pause(home, TimeSpan.FromSeconds(4));
            await pipeline.Until(() => home.IsDeclaredDead, TimeSpan.FromSeconds(3));
            await pipeline.Until(() => !home.IsDeclaredDead, what: "its restart");
            await pipeline.UntilSlot(5);
            Assert.Equal(0, signedWhileDead);
            Assert.Contains(pipeline.Landed(), checkpoint => checkpoint.Header.Slot == 3);
            await pipeline.SettleAsync();
        },
        Clustered);

    [Fact]
    public void A_pause_within_the_patience_costs_no_silo_its_place() => PipelineTest.Run(
        async pipeline =>
        {
            SimulatedSilo home = await BuilderOfSlot3(pipeline);
            pipeline.Context.Pause(home, Clustered.Options.PeerPatience / 2);
            Assert.False(await pipeline.ComesToHold(
                () => pipeline.Context.Silos.Any(silo => silo.IsDeclaredDead), pipeline.Setup.Slot));
            Assert.DoesNotContain(pipeline.Events(home.Number), told => told is ReplicaEvent.FlashblocksWithdrawn);
        },
        Clustered);

    [Fact]
    public void A_silo_that_comes_back_gets_its_share_of_the_validators() => PipelineTest.Run(
        async pipeline =>
        {
            int Hosted(int silo) => pipeline.Node(silo).Residents.Validators.Count;
            await pipeline.UntilSlot(1);
            pipeline.Kill(2);
            await pipeline.Until(() => Hosted(0) + Hosted(1) == 9);
            await pipeline.Restart(2);
            await pipeline.Until(() => (Hosted(0), Hosted(1), Hosted(2)) == (3, 3, 3), TimeSpan.FromMinutes(2));
        },
        Clustered with { Validators = 9 });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_chain_goes_on_when_a_duplicate_activation_ends_in_the_same_silo(bool ofPublisher) =>
        PipelineTest.Run(
            async pipeline =>
            {
                pipeline.Load(12);
                await pipeline.UntilSlot(1);
                if (ofPublisher)
                {
                    await Replace(pipeline.Grains.Publisher(), pipeline.Grains.Publisher().Wake);
                }
                else
                {
                    foreach (Address key in pipeline.Validators)
                    {
                        IValidatorGrain validator = pipeline.Grains.Validator(key);
                        await Replace(validator, () => validator.Wake(1));
                    }
                }

                await pipeline.UntilSlot(2);
                Assert.Equal(pipeline.Validators.Order(), pipeline.Node(0).Validators);
                Assert.True(pipeline.Context.Silos[0].Services.GetRequiredService<PublisherPresence>().IsHere);
                await pipeline.SettleAsync();

                async Task Replace(IAddressable grain, Func<Task> wake)
                {
                    IGrainContext first = pipeline.Context.FindActivation(grain)!;
                    pipeline.Context.Split(grain);
                    await wake();
                    Assert.NotNull(pipeline.Context.FindActivation(grain));
                    first.Deactivate(new DeactivationReason(DeactivationReasonCode.DuplicateActivation, "replaced"));
                }
            },
            Local);

    /// <summary>Waits until slot 3 is being built, by when the silos have known each other for over 30 s.</summary>
    private static async Task<SimulatedSilo> BuilderOfSlot3(SimulatedPipeline pipeline)
    {
        pipeline.Load(12);
        await pipeline.UntilSlot(3, TimeSpan.FromSeconds(1.5));
        return pipeline.Context.Silos.Single(
            silo => pipeline.Node(silo.Number).Residents.Proposers.Exists(duty => duty.Slot == 3));
    }
}
