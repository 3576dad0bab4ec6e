using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Testing;

/// <summary>Waits for what a chain does with transactions.</summary>
public static class ReplicaWaits
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until a transaction has reached a rung.</summary>
    /// <typeparam name="TStatus">The rung, such as <see cref="TransactionStatus.Checkpointed"/>; a higher one does as well.</typeparam>
    /// <param name="replica">The chain.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What is known of its way.</returns>
    /// <exception cref="InvalidOperationException">It was dropped.</exception>
    public static async Task<TransactionReport> WaitForAsync<TStatus>(this ReplicaNode replica, Hash256 transaction, CancellationToken cancellationToken = default)
        where TStatus : TransactionStatus
    {
        ArgumentNullException.ThrowIfNull(replica);
        int wanted = OrderOf(typeof(TStatus));
        while (true)
        {
            TransactionReport? report = replica.FindReport(in transaction);
            if (report?.Status is TransactionStatus.Dropped dropped)
            {
                throw new InvalidOperationException($"Transaction {transaction} was dropped: {dropped.Reason}");
            }

            if (report is not null && report.Status.Order >= wanted
                && (report.Status.Order > wanted || report.Status is TStatus))
            {
                return report;
            }

            await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until everything that was accepted is on L1, but for what waits behind a nonce that nobody sent.</summary>
    /// <param name="replica">The chain.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task SettleAsync(this ReplicaNode replica, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(replica);
        while (!IsSettled(replica))
        {
            await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsSettled(ReplicaNode replica)
    {
        ReplicaView view = replica.View;
        return replica.Pool.Counts is { Pending: 0 }
            && view.PendingBlocks.All(static block => block.Flashblocks.All(static flashblock => flashblock.Payload.Diff.Transactions.IsEmpty))
            && view.Parked.All(chunk => chunk.Block.Number <= view.Tips.Checkpointed.Number || chunk.Transactions == 0)
            && view.Recent.All(block => block.Number <= view.Tips.Checkpointed.Number || block.Transactions.IsEmpty);
    }

    /// <summary>The rung's <see cref="TransactionStatus.Order"/>.</summary>
    private static int OrderOf(Type status) => status.Name switch
    {
        nameof(TransactionStatus.Pending) => 2,
        nameof(TransactionStatus.Stored) or nameof(TransactionStatus.Ordered) => 3,
        nameof(TransactionStatus.Preconfirmed) => 4,
        nameof(TransactionStatus.Proposed) => 6,
        nameof(TransactionStatus.Attested) => 8,
        nameof(TransactionStatus.Locked) => 9,
        nameof(TransactionStatus.Checkpointed) => 10,
        nameof(TransactionStatus.Proven) => 12,
        nameof(TransactionStatus.Finalized) => 14,
        _ => throw new ArgumentException($"{status.Name} is not a status to wait for."),
    };
}
