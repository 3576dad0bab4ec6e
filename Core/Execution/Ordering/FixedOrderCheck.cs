using System.Collections.Immutable;
using Cloud.Execution.Building;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;

namespace Cloud.Execution.Ordering;

/// <summary>Checks that a valid block leaves out only what falls out by the rule of <see cref="FixedOrder"/>.</summary>
public static class FixedOrderCheck
{
    /// <summary>Executes the order once more, from the place after the block's parent.</summary>
    /// <param name="order">It has the block's transactions from <paramref name="from"/> on.</param>
    /// <param name="from">The place after the parent.</param>
    /// <param name="parent">The state before the block.</param>
    /// <param name="context">The block, with its deposits.</param>
    /// <param name="included">The block's other transactions.</param>
    /// <param name="faulted">Told of a transaction that made the EVM throw. It falls out, as for the builder.</param>
    /// <returns>The first transaction that the block must have and lacks; null for none.</returns>
    public static Hash256? FindOmitted(
        FixedOrder order,
        int from,
        IStateLayer parent,
        ChunkContext context,
        ImmutableArray<Hash256> included,
        Action<Transaction, Exception> faulted)
    {
        using OrderReplay replay = new(order, from, parent, context, faulted);
        return replay.FindOmitted(included);
    }
}
