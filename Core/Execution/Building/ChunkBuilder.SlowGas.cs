using Cloud.Execution.Evm;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Building;

/// <content>What is still taken once the share of slow gas is used up.</content>
public sealed partial class ChunkBuilder
{
    // Nobody knows a transaction's slow gas before it runs, so its gas limit decides. This is enough for a swap.
    private const ulong ModestGas = 500_000;

    // New for each time of the schedule, so that whoever uses it up cannot keep a higher tip out for longer.
    private const ulong SlowGasReserve = 3_000_000;

    private readonly HashSet<Address> _parked = [];
    private ulong _slowGasOfReserve;

    /// <summary>Whether slow gas has a budget. Only where it raises the base fee, or using it up stays cheap.</summary>
    internal bool BoundsSlowGas { get; set; }

    private bool IsSlowGasUsedUp(in ChunkLimits budget, in ChunkLimits used) =>
        BoundsSlowGas && used.SlowGas >= SlowGasFor(budget.Gas) && !_selection.IsOrderedElsewhere;

    /// <summary>The part of the chunk's slow gas that goes with a part of its gas.</summary>
    private ulong SlowGasFor(ulong gas) =>
        (ulong)((UInt128)SlowGasWeights.LimitFor(_plan.Context.GasLimit) * gas / _limits.Gas);

    private void TakeFromReserve(Transaction offered, in Address sender, in ChunkLimits budget, in ChunkLimits used)
    {
        ulong gas = _selection.IsConditional && _pool.FindCandidate(offered.Hash) is { } candidate
            ? GasLimitOf(candidate)
            : offered.GasLimit;
        if (gas > (_slowGasOfReserve < SlowGasReserve ? ModestGas : SmallestGas))
        {
            Park(in sender);
            return;
        }

        Take(offered, in sender, in budget, in used);

        // The limit on gas bounds what goes with the gas used.
        ChunkLimits after = _execution.UsedOf(_plan);
        (ulong slow, ulong paid) = (after.SlowGas - used.SlowGas, SlowGasFor(after.Gas - used.Gas));
        _slowGasOfReserve += slow > paid ? slow - paid : 0;
    }

    /// <summary>Leaves the offered sender out until the next time of the schedule.</summary>
    /// <remarks>A skipped one would be offered again for each early flashblock, and misfits end a round.</remarks>
    private void Park(in Address sender)
    {
        _selection.Pass();
        _parked.Add(sender);
    }

    private void RenewSlowGas()
    {
        foreach (Address sender in _parked)
        {
            // It rules out no nonce, but is news of the sender.
            _selection.StartAt(in sender, 0);
        }

        _parked.Clear();
        _slowGasOfReserve = 0;
    }
}
