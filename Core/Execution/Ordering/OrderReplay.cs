using System.Collections.Immutable;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Storage;

namespace Cloud.Execution.Ordering;

/// <summary>
/// Checks that a valid block leaves out only what falls out by the rule of <see cref="FixedOrder"/>. It can go on when
/// the block has grown. One thread at a time.
/// </summary>
internal sealed class OrderReplay(
    FixedOrder order, int from, IStateLayer parent, ChunkContext context, Action<Transaction, Exception> faulted)
    : IDisposable
{
    private ChunkExecution? _execution;
    private ImmutableArray<Hash256> _checked = [];
    private int _place = from;

    public void Dispose() => _execution?.Dispose();

    /// <summary>Whether a block begins with what is checked so far.</summary>
    internal bool LeadsTo(FixedOrder its, IStateLayer state, ChunkContext block, ImmutableArray<Hash256> included) =>
        its == order && state == parent && block.ToBase() == context.ToBase()
        && block.Deposits.Select(static one => one.Hash).SequenceEqual(context.Deposits.Select(static one => one.Hash))
        && included.Take(_checked.Length).SequenceEqual(_checked);

    /// <summary>Executes what follows the checked prefix. It cannot go on after an omission or an exception.</summary>
    /// <returns>The first transaction that the block must have and lacks; null for none.</returns>
    internal Hash256? FindOmitted(ImmutableArray<Hash256> included)
    {
        if (_execution is null)
        {
            _execution = new ChunkExecution(parent, context);
            foreach (Transaction deposit in context.Deposits)
            {
                _ = _execution.Execute(deposit, deposit.Deposit!.From);
            }
        }

        for (int next = _checked.Length; next < included.Length && order.At(_place++) is { } item;)
        {
            bool isIncluded = item.Hash == included[next];
            next += isIncluded ? 1 : 0;
            if ((isIncluded || !item.IsAnchored)
                && order.TryOpen(item, out Transaction? transaction, out Address sender)
                && (isIncluded || !MayTakeTooLong(_execution, transaction))
                && IsDue(_execution, transaction, in sender) && !isIncluded)
            {
                return item.Hash;
            }
        }

        _checked = included;
        return null;
    }

    private static bool MayTakeTooLong(ChunkExecution execution, Transaction transaction) =>
        transaction.GasLimit > FixedOrder.MaxDueGas || SlowGasBudget.MayRefuse(transaction.GasLimit, execution);

    private bool IsDue(ChunkExecution execution, Transaction transaction, in Address sender)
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
