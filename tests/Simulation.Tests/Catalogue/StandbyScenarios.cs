using Cloud.Ethereum.Primitives;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Time;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Silos without clients get their gossip in batches, and no client notices. Silo 0 has the clients.</summary>
[Trait("Category", "Simulation")]
public sealed class StandbyScenarios
{
    private const int Rate = 100;
    private static readonly TimeSpan Spacing = TimeSpan.FromSeconds(1) / Rate;

    [Fact]
    public void Standby_saves_a_quarter_of_the_calls_and_delays_no_receipt_and_no_quorum()
    {
        Figures eager = Measure(mayStandBy: false);
        Figures batched = Measure(mayStandBy: true);
        Assert.InRange(batched.Calls, 0, eager.Calls * 3 / 4);
        Assert.InRange(batched.Receipt, TimeSpan.Zero, eager.Receipt + Spacing);
        Assert.InRange(batched.Quorum, TimeSpan.Zero, eager.Quorum + Spacing);
    }

    [Fact]
    public void A_transaction_that_no_flashblock_has_reaches_the_silos_on_standby() => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(2, TimeSpan.FromSeconds(2));

            // Its nonce leaves a gap, so nobody builds it.
            Bytes raw = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 1);
            await pipeline.Replica(0).SubmitAsync(raw.Memory);
            await pipeline.Delay(TimeSpan.FromMilliseconds(150));
            Assert.All(pipeline.Replicas.Values, static replica => Assert.Equal(1, replica.Pool.Counts.Queued));
        },
        SetupOf(mayStandBy: true));

    [Fact]
    public void A_transaction_outlives_the_silo_that_accepted_it_while_all_others_are_on_standby() => PipelineTest.Run(
        async pipeline =>
        {
            ulong slot = 0;
            do
            {
                await pipeline.UntilSlot(++slot, TimeSpan.FromSeconds(2));
            }
            while (!pipeline.Node(0).Proposes(slot));

            Bytes raw = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 1);
            await pipeline.Replica(0).SubmitAsync(raw.Memory);
            await pipeline.Delay(Spacing);
            pipeline.Kill(0);
            Assert.Equal(1, pipeline.Replica(1).Pool.Counts.Queued + pipeline.Replica(2).Pool.Counts.Queued);
        },
        SetupOf(mayStandBy: true));

    [Fact]
    public void A_silo_on_standby_gets_a_transaction_only_in_its_flashblock() => PipelineTest.Run(
        async pipeline =>
        {
            (ulong slot, int silo) = await UntilAnotherSiloProposesAsync(pipeline);
            List<string?> receivers = [];
            pipeline.Lose = message =>
            {
                if (message.Method == nameof(ISiloFeed.Take) && message.Argument(0) is FeedStreams.Transactions)
                {
                    receivers.Add(message.To);
                }

                return false;
            };
            await SubmitAsync(pipeline, 0);
            await pipeline.UntilSlot(slot, TimeSpan.FromSeconds(3));
            Assert.Equal([pipeline.Node(silo).Name], receivers);
        },
        SetupOf(mayStandBy: true));

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void A_proposer_that_dies_with_a_batch_unsent_breaks_no_promise(ulong seed) => PipelineTest.Run(
        async pipeline =>
        {
            (ulong slot, int silo) = await UntilAnotherSiloProposesAsync(pipeline);
            Hash256 last = default;
            while (Shown(3 - silo) >= Shown(0))
            {
                last = await SubmitAsync(pipeline, 0);
            }

            ulong block = pipeline.Replica(0).View.FindTransaction(in last)!.Block.Number;
            pipeline.Kill(silo);
            await pipeline.UntilSlot(slot + 1);
            await pipeline.Restart(silo);
            await pipeline.SettleAsync();
            Assert.Equal(block, pipeline.Replica(silo).View.FindTransaction(in last)?.Block.Number);
            Assert.Equal(0, pipeline.Invariants.Broken);

            int Shown(int at) => pipeline.Events(at).Count(static told => told is ReplicaEvent.FlashblockShown);
        },
        SetupOf(mayStandBy: true),
        seed);

    private static async Task<(ulong Slot, int Silo)> UntilAnotherSiloProposesAsync(SimulatedPipeline pipeline)
    {
        for (ulong slot = 1; ; slot++)
        {
            await pipeline.UntilSlot(slot, TimeSpan.FromSeconds(2));
            if (pipeline.Replicas.Keys.Single(one => pipeline.Node(one).Proposes(slot)) is > 0 and var silo)
            {
                return (slot, silo);
            }
        }
    }

    /// <summary>Four slots, so that the proposer changes its silo.</summary>
    private static Figures Measure(bool mayStandBy)
    {
        Figures? figures = null;
        PipelineTest.Run(
            async pipeline =>
            {
                int calls = 0;
                await pipeline.UntilSlot(1);
                pipeline.Lose = message =>
                {
                    calls += message.Method == nameof(ISiloFeed.Take) ? 1 : 0;
                    return false;
                };
                for (int sent = 0; pipeline.Timetable.BuildingSlotAt(pipeline.Now) < 5; sent++)
                {
                    await SubmitAsync(pipeline, sent % pipeline.Setup.Users);
                }

                figures = new Figures(
                    calls,
                    Latency<TransactionStatus.Preconfirmed>(pipeline, 0.99),
                    Latency<TransactionStatus.Attested>(pipeline, 0.5));
            },
            SetupOf(mayStandBy));
        return figures!;
    }

    private static async Task<Hash256> SubmitAsync(SimulatedPipeline pipeline, int user)
    {
        Hash256? hash = await pipeline.Submit(user, 0);
        await pipeline.Delay(Spacing);
        return hash!.Value;
    }

    private static TimeSpan Latency<TStatus>(SimulatedPipeline pipeline, double quantile)
    {
        TimeSpan[] waits =
        [
            .. pipeline.Events(0).OfType<ReplicaEvent.StatusChanged>().Select(static changed => changed.Change)
                .GroupBy(static change => change.Transaction)
                .SelectMany(static steps => steps.Where(static step => step.Status is TStatus).Take(1)
                    .Select(step => step.At - steps.First().At))
                .Order(),
        ];
        Assert.InRange(waits.Length, Rate, int.MaxValue);
        return waits[(int)(waits.Length * quantile)];
    }

    private static PipelineSetup SetupOf(bool mayStandBy)
    {
        PipelineSetup setup = PipelineSetup.ForSeeds().On(SimulatedTransport.Clustered);
        return setup with
        {
            Budgets = LocalBudgets.Cluster with
            {
                L1Publishing = setup.Budgets.L1Publishing,
                FlashblockSpacing = TimeSpan.FromMilliseconds(2),
            },
            OptionsOf = silo => setup.Options with { MayStandBy = mayStandBy && silo > 0 },
        };
    }

    private sealed record Figures(int Calls, TimeSpan Receipt, TimeSpan Quorum);
}
