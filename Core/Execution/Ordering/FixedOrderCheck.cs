using System.Collections.Immutable;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Storage;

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
        using ChunkExecution execution = new(parent, context);
        foreach (Transaction deposit in context.Deposits)
        {
            _ = execution.Execute(deposit, deposit.Deposit!.From);
        }

        for (int next = 0; next < included.Length && order.At(from++) is { } item;)
        {
            bool isIncluded = item.Hash == included[next];
            next += isIncluded ? 1 : 0;
            if ((isIncluded || !item.IsAnchored)
                && order.TryOpen(item, out Transaction? transaction, out Address sender)
                && IsDue(transaction, in sender) && !isIncluded)
            {
                return item.Hash;
            }
        }

        return null;

        bool IsDue(Transaction transaction, in Address sender)
        {
            try
            {
                // What does not fit belongs at the start of the next chunk.
                return transaction.GasLimit > context.GasLimit - Math.Min(context.GasLimit, execution.Used.Gas)
                    || execution.Execute(transaction, in sender) is TransactionResult.Included;
            }
            catch (Exception exception) when (exception is not (StateUnavailableException or StateCorruptException
                or AncestorUnavailableException or ObjectDisposedException or StorageException))
            {
                faulted(transaction, exception);
                execution.Recover();
                return false;
            }
        }
    }
}
