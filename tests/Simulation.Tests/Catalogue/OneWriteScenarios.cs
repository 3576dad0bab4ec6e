using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.State;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Silo.Logs;
using Cloud.Simulation.Faults;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>What is written between a transaction's arrival and its receipt, and that it is enough.</summary>
[Trait("Category", "Simulation")]
public sealed class OneWriteScenarios
{
    private const string Journal = "journal";

    [Theory]
    [InlineData(SimulatedTransport.Local, true, new[] { Journal })]
    [InlineData(SimulatedTransport.Local, false, new[] { Journal, Journal })]
    [InlineData(SimulatedTransport.Clustered, true, new[] { GrainLogStore.State })]
    [InlineData(SimulatedTransport.Clustered, false, new[] { GrainLogStore.State })]
    public void These_durable_writes_stand_between_arrival_and_receipt(
        SimulatedTransport transport, bool isKeyInProcess, string[] expected)
    {
        List<string> writes = [];
        PipelineSetup setup = Quick(transport);
        PipelineTest.Run(
            async pipeline =>
            {
                // A transaction opens the chunk. The others come between a regular flashblock and an L1 block.
                await pipeline.UntilSlot(2);
                await pipeline.Submit(0, 0);
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1.1));
                for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
                {
                    ReplicaNode replica = pipeline.Replica(silo);
                    writes.Clear();
                    Task<SubmitOutcome> submitted = replica.SubmitForReceiptAsync(
                        SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, silo + 1, 0).Memory);
                    await pipeline.Delay(TimeSpan.FromMilliseconds(50));
                    Hash256 hash = Assert.IsType<SubmitOutcome.Accepted>(await submitted).Hash;
                    Assert.NotNull(replica.View.FindTransaction(in hash));
                    Assert.Equal(expected, writes);
                }
            },
            setup with
            {
                HasKeysInProcess = _ => isKeyInProcess,
                StorageOf = (_, inner) => new CountedStorage(inner, writes.Add),
                JournalOf = inner => new CountedJournal(inner, () => writes.Add(Journal)),
            });
    }

    [Fact]
    public void A_client_that_gets_only_a_hash_waits_for_the_disk()
    {
        int flushes = 0;
        PipelineTest.Run(
            async pipeline =>
            {
                await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1.1));
                flushes = 0;
                Assert.NotNull(await pipeline.Submit(0, 0));
                Assert.Equal(1, flushes);
            },
            Quick(SimulatedTransport.Clustered) with
            {
                JournalOf = inner => new CountedJournal(inner, () => flushes++),
            });
    }

    [Theory]
    [InlineData(SimulatedTransport.Local)]
    [InlineData(SimulatedTransport.Clustered)]
    public void A_resting_chain_clears_its_tallies_and_then_signs_and_stores_nothing(SimulatedTransport transport)
    {
        List<string> writes = [];
        HashSet<GrainId> tallies = [];
        PipelineSetup setup = PipelineSetup.ForSeeds().On(transport);
        PipelineTest.Run(
            async pipeline =>
            {
                await pipeline.UntilSlot(1);
                await pipeline.Submit(0, 0);
                await pipeline.UntilSlot(2);
                Assert.NotEmpty(tallies);
                await pipeline.UntilSlot(22);
                Assert.Empty(tallies);

                // An epoch ends and a process restarts.
                writes.Clear();
                int signed = pipeline.Signed.Count;
                await pipeline.UntilSlot(26);
                Assert.Empty(writes);
                pipeline.Kill(0);
                await pipeline.Restart(0);
                await pipeline.UntilSlot(30);
                Assert.Empty(pipeline.Signed.Skip(signed));

                Hash256 hash = (await pipeline.Submit(0, 0))!.Value;
                await pipeline.UntilSlot(33);
                Assert.NotNull(pipeline.Replica(0).View.FindTransaction(in hash));
                Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == 30);
            },
            setup with
            {
                Options = setup.Options with { LongestRest = TimeSpan.FromHours(1) },
                StorageOf = (_, inner) =>
                    new CountedStorage(new NotedStorage(inner, GrainStates.Tally, tallies), writes.Add),
            });
    }

    /// <summary>The variable TERM_SEEDS gives more seeds.</summary>
    [Fact]
    public void Two_activations_of_a_proposer_sign_nothing_twice_while_writes_have_unknown_outcomes()
    {
        int seeds = int.TryParse(Environment.GetEnvironmentVariable("TERM_SEEDS"), out int given) ? given : 8;
        int contested = 0;
        PipelineSetup setup = PipelineSetup.ForSeeds().On(SimulatedTransport.Clustered) with
        {
            Faults = new SimulationFaults
            {
                TearStorage = 0.15,
                FailStorage = 0.02,
                DelayStorage = 0.1,
                MaxStorageDelay = TimeSpan.FromMilliseconds(200),
                MaxClockSkew = TimeSpan.FromMilliseconds(20),
            },
        };
        ParallelOptions cores = new() { MaxDegreeOfParallelism = Environment.ProcessorCount };
        Parallel.For(1, seeds + 1, cores, seed => PipelineTest.Run(ContestAsync, setup, (ulong)seed));

        // The invariants judge each signature. This shows that both activations wrote.
        Assert.InRange(contested, seeds / 4, seeds);

        async Task ContestAsync(SimulatedPipeline pipeline)
        {
            pipeline.Load(36);
            for (ulong slot = 1; slot <= 2; slot++)
            {
                await pipeline.UntilSlot(slot, pipeline.Setup.Slot * pipeline.Context.Random.NextDouble() / 2);
                await SplitAsync(pipeline, slot);
            }

            await pipeline.UntilSlot(3);
            if (pipeline.Log.Any(static line => line.Contains("has taken the slot over", StringComparison.Ordinal)))
            {
                Interlocked.Increment(ref contested);
            }
        }
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void A_second_activation_in_the_middle_of_a_chunk_breaks_no_promise(ulong seed) => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(60);
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(4.5));
            await SplitAsync(pipeline, 1);
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(1));
            await pipeline.SettleAsync();
            Assert.Equal(0, pipeline.Invariants.Broken);
        },
        Quick(SimulatedTransport.Clustered),
        seed);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_only_process_signs_no_more_flashblocks_in_a_slot_whose_journal_is_lost(bool isKeyInProcess) =>
        PipelineTest.Run(
            async pipeline =>
            {
                await pipeline.UntilSlot(0);
                await pipeline.Submit(0, 0);
                await pipeline.Until(() => pipeline.Events(0).Any(static told => told is ReplicaEvent.FlashblockShown));
                pipeline.Kill(0);
                pipeline.LoseDisk(0);
                int before = pipeline.Signed.Count;

                // The second process must not take the first one's new journal for the old one.
                await pipeline.Restart(0);
                await pipeline.Delay(TimeSpan.FromSeconds(1));
                pipeline.Kill(0);
                await pipeline.Restart(0);
                pipeline.Load(12);
                await pipeline.UntilSlot(3);
                ulong[] slots =
                [
                    .. pipeline.Signed.Skip(before).Where(static one => one.Duty.Kind == MessageKind.Flashblock)
                        .Select(static one => one.Duty.Slot),
                ];
                Assert.NotEmpty(slots);
                Assert.DoesNotContain(0UL, slots);
                Assert.Contains(pipeline.Log, static line => line.Contains("or is lost", StringComparison.Ordinal));
            },
            Quick(SimulatedTransport.Local) with { HasKeysInProcess = _ => isKeyInProcess });

    /// <summary>Wakes a second activation of a slot's proposer in a silo that the seed chooses.</summary>
    private static async Task SplitAsync(SimulatedPipeline pipeline, ulong slot)
    {
        IValidatorGrain proposer = pipeline.Grains.Validator(pipeline.ProposerOf(slot));
        SimulatedSilo silo = pipeline.Context.Silos[pipeline.Context.Random.Next(pipeline.Setup.Silos)];
        pipeline.Context.Split(proposer);
        RequestContext.Set(
            IPlacementDirector.PlacementHintKey, silo.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress);
        await pipeline.Ask(proposer.Wake(slot));
    }

    private static PipelineSetup Quick(SimulatedTransport transport)
    {
        PipelineSetup setup = new PipelineSetup().On(transport);
        return setup with { Budgets = setup.Budgets with { FlashblockSpacing = TimeSpan.FromMilliseconds(2) } };
    }
}
