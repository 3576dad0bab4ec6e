using Cloud.Ethereum.Transactions;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Replica.Head;
using Cloud.Replica.Ingress;

namespace Cloud.Replica.Node;

/// <content>The transactions that the rollup's former host has accepted.</content>
public sealed partial class ReplicaNode
{
    internal DrainGate Gate { get; } = new();

    /// <summary>Takes one of them. Its conditions need no budget, and are checked while it waits.</summary>
    /// <returns>Completes when the transaction is durable or rejected.</returns>
    public Task<SubmitOutcome> TakeOverAsync(ReadOnlyMemory<byte> raw, InclusionTerms terms) =>
        _ingress.OnDiskAsync(_ingress.SubmitAsync(raw, terms, isOwn: true, TermsOrigin.Returning));

    /// <summary>Reports one that was rejected as dropped, unless this node knows it.</summary>
    public Task ReportDroppedAsync(ReadOnlyMemory<byte> raw, InclusionTerms terms, string reason) =>
        Transaction.Decode(raw.Span, PendingChunks.BodyRules) is TransactionDecoding.Decoded decoded
            && Senders.TryGetSender(decoded.Transaction, out Address sender)
                ? _ingress.ReportDroppedAsync(decoded.Transaction, sender, terms, reason)
                : Task.CompletedTask;

    /// <summary>The dropped transactions that this node remembers, with their reasons; also after its stop.</summary>
    public IReadOnlyDictionary<Hash256, string> ListDropped() => _histories.ListDropped();

    /// <summary>Takes over those of the former host, unless this node knows them.</summary>
    /// <returns>Completes when they are durable.</returns>
    public Task RecallDroppedAsync(IEnumerable<KeyValuePair<Hash256, string>> drops) =>
        _promises.RecallAsync([.. drops]);

    bool IBuildingReplica.TryBeginSlot(ulong slot) => Gate.TryBegin(slot);

    /// <summary>A follower keeps what the gate rejects, and sends it again, also to the rollup's next host.</summary>
    private async Task<SubmitOutcome> FromStrangerAsync(ReadOnlyMemory<byte> raw, InclusionTerms terms)
    {
        try
        {
            return Gate.Enter()
                ? await _ingress.SubmitAsync(raw, terms, isOwn: false, TermsOrigin.Stranger)
                : new SubmitOutcome.Overloaded(nameof(DrainGate));
        }
        finally
        {
            Gate.Leave();
        }
    }
}
