using Cloud.Ethereum.Transactions;

namespace Cloud.Execution.Building;

/// <summary>Decides what a chunk still takes once its share of slow gas is used up, whoever orders it.</summary>
/// <remarks>A share is given as a part of the plan's limits: slow gas is spread as gas is.</remarks>
internal sealed class SlowGasBudget(ChunkPlan plan, ChunkExecution execution)
{
    // Nobody knows a transaction's slow gas before it runs, so its gas limit decides. This is enough for a swap.
    public const ulong ModestGas = 500_000;

    private const ulong Reserve = 3_000_000;

    private readonly ulong _limit = execution.Used.SlowGasLimit(plan.Context.GasLimit);
    private ulong _usedOfReserve;

    /// <summary>Whether some state of the reserve would keep a transaction out of a block, at any share.</summary>
    public static bool MayRefuse(ulong gasLimit, ChunkExecution block) => gasLimit > block.ProvableGas
        || (gasLimit > IntrinsicGas.Base && block.SignedSlowGas >= block.Used.SlowGasLimit(block.Context.GasLimit));

    public bool IsUsedUp(in ChunkLimits share, in ChunkLimits used) => used.SlowGas >= SlowGasFor(share.Gas);

    /// <summary>The highest gas limit that the next transaction or bundle may have.</summary>
    public ulong MaxGasLimit(in ChunkLimits share, in ChunkLimits used)
    {
        if (!IsUsedUp(in share, in used))
        {
            return execution.ProvableGas;
        }

        // Otherwise small slow calls would use up the slot's room, and leave none for transfers.
        bool isDeepInDebt = plan.Context.Pace is not null && used.SlowGas >= _limit + ProverPace.DeepDebt;
        ulong most = _usedOfReserve < Reserve && !isDeepInDebt ? ModestGas : IntrinsicGas.Base;
        return Math.Min(most, execution.ProvableGas);
    }

    /// <summary>Counts what has run, by the chunk's use before and after it.</summary>
    public void Count(in ChunkLimits share, in ChunkLimits before, in ChunkLimits after)
    {
        if (IsUsedUp(in share, in before))
        {
            // The limit on gas bounds what goes with the gas used.
            (ulong slow, ulong paid) = (after.SlowGas - before.SlowGas, SlowGasFor(after.Gas - before.Gas));
            _usedOfReserve += slow > paid ? slow - paid : 0;
        }
    }

    /// <summary>Fills the reserve, so that whoever has used it up keeps a higher tip out no longer.</summary>
    public void Renew() => _usedOfReserve = 0;

    private ulong SlowGasFor(ulong gas)
    {
        ulong all = Math.Max(1, Math.Min(plan.Limits.Gas, plan.Context.GasLimit));
        return (ulong)((UInt128)_limit * Math.Min(gas, all) / all);
    }
}
