using Cloud.Gateway.Status.Documents;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <summary>Stands in the event log for the document of a transaction's newest step, until a reader wants it: most are never read.</summary>
internal readonly record struct TransactionStep(StatusBook Book, Hash256 Transaction, StatusHistory History)
{
    /// <summary>Whether the transaction has conditions and has not run. Its hash leads to why it failed.</summary>
    public bool IsPrivate { get; init; }

    public TransactionEventDocument ToDocument()
    {
        StatusEntry last = History.Last!.Value;
        return Book.EventOf(new StatusChange(Transaction, last.Status, last.Broken, last.At), History.Previous);
    }
}
