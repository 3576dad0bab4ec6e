using Cloud.Ethereum.Crypto;
using Cloud.Execution.Pool;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Ingress;

/// <summary>Recovers the senders of clients' transactions in groups, which takes half the time, and offers them to the pool in the order in which they came. Safe for use by several threads.</summary>
/// <remarks>A transaction waits for others only while turns follow each other, and for one more of them at most. A group is the work of the thread that fills it.</remarks>
internal sealed class Intake(SenderCache senders, TurnQueue turns)
{
    private readonly Lock _gate = new();
    private readonly Queue<Group> _line = [];
    private Group? _open;
    private bool _isAdmitting;

    /// <summary>Takes a transaction.</summary>
    internal void Take(Transaction transaction, SubmittedTransaction submission)
    {
        // Before it joins the line, so that nobody else waits for that.
        _ = transaction.RecoverAuthorities();
        lock (_gate)
        {
            if (_open is null)
            {
                _line.Enqueue(_open = new Group());
            }

            _open.Transactions.Add(transaction);
            _open.Submissions.Add(submission);
            if (_open.Transactions.Count < Secp256k1Batch.BestCount && turns.IsBusy)
            {
                return;
            }
        }

        Flush();
    }

    /// <summary>Goes on with those that wait, unless it is their first turn and another follows.</summary>
    internal void TurnEnded(bool isLast)
    {
        lock (_gate)
        {
            if (_open is null || (++_open.Turns == 1 && !isLast))
            {
                return;
            }
        }

        Flush();
    }

    /// <summary>Goes on with those that wait, however few they are.</summary>
    internal void Flush()
    {
        Group? group;
        lock (_gate)
        {
            (group, _open) = (_open, null);
        }

        if (group is null)
        {
            return;
        }

        try
        {
            senders.Recover(group.Transactions, new Address?[group.Transactions.Count], maxThreads: 1, CancellationToken.None);
        }
        finally
        {
            AdmitInOrder(group);
        }
    }

    /// <summary>Admits the groups that are ready and have none before them. One thread does so at a time, also for the others.</summary>
    private void AdmitInOrder(Group ready)
    {
        lock (_gate)
        {
            ready.IsReady = true;
            if (_isAdmitting)
            {
                return;
            }

            _isAdmitting = true;
        }

        while (Next() is { } group)
        {
            for (int i = 0; i < group.Submissions.Count; i++)
            {
                group.Submissions[i].Admit(group.Transactions[i]);
            }
        }
    }

    private Group? Next()
    {
        lock (_gate)
        {
            _isAdmitting = _line.TryPeek(out Group? first) && first.IsReady;
            return _isAdmitting ? _line.Dequeue() : null;
        }
    }

    private sealed class Group
    {
        internal List<Transaction> Transactions { get; } = new(Secp256k1Batch.BestCount);

        internal List<SubmittedTransaction> Submissions { get; } = new(Secp256k1Batch.BestCount);

        internal int Turns { get; set; }

        internal bool IsReady { get; set; }
    }
}
