using Cloud.Consensus.Settings;
using Cloud.Protocol.Time;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>The committee's word on chunks that are still being built.</summary>
[Trait("Category", "Simulation")]
public sealed class AttestedFlashblockScenarios
{
    private static readonly PipelineSetup Setup = new()
    {
        Budgets = LocalBudgets.Cluster with { L1Publishing = TimeSpan.FromSeconds(3), FlashblockSpacing = TimeSpan.FromMilliseconds(5) },
        Options = new PipelineOptions { AttestsFlashblocks = true, ResendTransactionsAfter = TimeSpan.FromSeconds(4) },
    };

    [Fact]
    public void A_quorum_signs_a_transaction_within_a_quarter_second_in_every_silo() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(240);
            await pipeline.UntilSlot(4);
            for (int silo = 0; silo < 3; silo++)
            {
                Dictionary<Hash256, DateTimeOffset> shown = [];
                List<TimeSpan> waits = [];
                foreach (StatusChange change in pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>().Select(changed => changed.Change))
                {
                    if (change.Status is TransactionStatus.Preconfirmed)
                    {
                        shown[change.Transaction] = change.At;
                    }
                    else if (change.Status is TransactionStatus.Attested && shown.Remove(change.Transaction, out DateTimeOffset since))
                    {
                        waits.Add(change.At - since);
                    }
                }

                waits.Sort();
                Assert.InRange(waits.Count, 360, int.MaxValue);
                Assert.InRange(waits[waits.Count / 2], TimeSpan.Zero, TimeSpan.FromMilliseconds(250));
                Assert.InRange(waits[waits.Count * 99 / 100], TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
            }

            await pipeline.SettleAsync();
            Assert.Equal(0, pipeline.Invariants.Broken);
            Assert.Empty(await pipeline.Grains.Slasher().Faults());
        },
        Setup);

    [Fact]
    public void A_silo_that_dies_and_comes_back_knows_what_the_quorum_had_signed() => PipelineTest.Run(
        async pipeline =>
        {
            pipeline.Load(120);
            for (ulong slot = 1; slot < 5; slot++)
            {
                await pipeline.UntilSlot(slot, TimeSpan.FromSeconds(4.3));
                int silo = (int)(slot % 3);
                pipeline.Kill(silo);
                await pipeline.Delay(TimeSpan.FromMilliseconds(700));
                await pipeline.Restart(silo);
            }

            // That no status goes back without a reason is asked after every step.
            await pipeline.SettleAsync();
            Assert.Empty(await pipeline.Grains.Slasher().Faults());
        },
        Setup);
}
