using System.Numerics;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.Load;

namespace Cloud.Bench.Economics;

/// <summary>One new rollup under one kind of traffic at one scenario's prices, until that traffic is proven.</summary>
internal sealed class EconomicsCell(PriceScenario scenario, TrafficMix traffic, bool isShared = false, int rate = 50)
{
    private const int BlocksPerSlot = 6;
    private const int EpochSlots = 4;

    /// <summary>Slots after the load within which it must be proven: the longest wait, and four epochs.</summary>
    private const int SettlingSlots = 48;

    /// <summary>
    /// The default rollup on Ethereum, but with epochs of 4 slots instead of 50, so that a short run has whole ones.
    /// That makes proofs and committees 12 times as dear. Such epochs allow a backlog of half an hour.
    /// </summary>
    private static readonly RollupPlan Plan = FundedAccounts.AddTo(
        DrivenRollup.Usual with { EpochSlots = EpochSlots, MaxBacklog = TimeSpan.FromMinutes(30) },
        TrafficMix.Accounts.Length,
        throughInbox: false);

    private int _chunks;

    public string Name => $"{scenario.Name}, {traffic.Name}{(isShared ? $", shared, {rate} tx/s" : "")}";

    /// <summary>The load ends with the epoch in which the prices have settled, or two later if it is shared.</summary>
    private ulong LastSlot =>
        (ulong)((((scenario.End / BlocksPerSlot / EpochSlots) + (isShared ? 3 : 1)) * EpochSlots) - 1);

    public Task<Outcome> RunAsync(CancellationToken cancellation) => DrivenRollup.RunAsync(
        isShared ? DrivenRollup.Shared(Plan) : Plan,
        scenario.In(0),
        rollup => MeasureAsync(rollup, cancellation),
        cancellation);

    private async Task<Outcome> MeasureAsync(DrivenRollup rollup, CancellationToken cancellation)
    {
        DrivenTreasury? treasury = isShared ? new(rollup) : null;
        await (treasury?.EnrolAsync(cancellation) ?? Task.CompletedTask);
        SenderBills senders = new(rollup.Chain);
        int chunksPerSlot = rollup.Genesis.Timing.MaxChunksPerSlot;
        int perChunk = (int)Math.Ceiling(rate * Plan.Slot.TotalSeconds / chunksPerSlot);
        for (int block = 0; block == 0 || rollup.View.State.Proven.Record.Slot < LastSlot; block++)
        {
            // A slot is built during the one before it, and is locked when its own time begins.
            ulong current = (ulong)(block / BlocksPerSlot);
            if (current > LastSlot + SettlingSlots)
            {
                throw new GoalMissedException($"{Name}: the load was not proven by slot {current}.");
            }

            rollup.L1.Prices = scenario.In(block);
            await rollup.MineAsync(rollup.Clock.StartOf(0) + (ulong)(block * Plan.L1Slot.TotalSeconds), cancellation);
            if (block % BlocksPerSlot == 0 && current >= 1 && current <= LastSlot)
            {
                await rollup.LockAsync(current, cancellation);
            }

            await rollup.PostAsync(cancellation);
            while (current < LastSlot && _chunks < (block + 1) * chunksPerSlot / BlocksPerSlot)
            {
                int chunk = _chunks++;
                IEnumerable<DemoCall> calls = traffic.Setup.ElementAtOrDefault(chunk)
                    ?? Enumerable.Range(0, perChunk).Select(place => traffic.Next(chunk, place));
                senders.Add(current + 1, rollup.Chain.Build(current + 1, rollup.CommitteeOf(current + 1), _ => calls));
            }
        }

        List<L1Payment> payments = await rollup.L1.DrainAsync(cancellation);
        (double paid, double cost) =
            senders.FindWorst(payments.Where(one => rollup.Operators.Any(payer => payer.Key == one.From)));
        return new Outcome((double)(BigInteger)rollup.Chain.ReadVault(), payments.Sum(one => one.Wei), paid, cost)
        {
            Parties = treasury is null ? [] : await treasury.SettleAsync(payments, cancellation),
        };
    }

    /// <summary>A cell's result in wei.</summary>
    /// <param name="Income">The vault's balance.</param>
    /// <param name="Cost">All transactions on L1 since the deployment.</param>
    /// <param name="WorstPaid">What the sender that paid least for its data paid in one slot.</param>
    /// <param name="WorstCost">What that data cost.</param>
    internal sealed record Outcome(double Income, double Cost, double WorstPaid, double WorstCost)
    {
        public List<(string Name, double Share, double Cost)> Parties { get; init; } = [];
    }
}
