using System.Diagnostics;
using Cloud.Execution.Inclusion;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Node;
using Cloud.Replica.Work;

namespace Cloud.Gateway.Eth;

/// <summary>Passes clients' transactions to the node, unless the rollup is being taken away. Thread-safe.</summary>
/// <param name="node">The node.</param>
/// <param name="spans">Where the span of each submission goes.</param>
public sealed class AdmissionGate(ReplicaNode node, Spans spans)
{
    private int _closed;
    private int _submitting;

    /// <summary>Whether the gate is closed and every transaction that passed it has reached the mempool.</summary>
    public bool IsDrained => Volatile.Read(ref _closed) > 0 && Volatile.Read(ref _submitting) == 0;

    /// <summary>Rejects transactions until <see cref="Open"/> is called as often as this.</summary>
    public void Close() => Interlocked.Increment(ref _closed);

    /// <summary>Undoes one <see cref="Close"/>.</summary>
    public void Open() => Interlocked.Decrement(ref _closed);

    /// <summary>Submits a transaction; null if the gate is closed.</summary>
    internal Task<SubmitOutcome?> SubmitAsync(ReadOnlyMemory<byte> raw, Hash256? anchor) =>
        PassAsync((raw, anchor), static (node, sent) => node.SubmitAsync(sent.raw, sent.anchor));

    /// <summary>Submits a transaction whose client waits for the receipt; null if the gate is closed.</summary>
    internal Task<SubmitOutcome?> SubmitForReceiptAsync(ReadOnlyMemory<byte> raw, Hash256? anchor) =>
        PassAsync((raw, anchor), static (node, sent) => node.SubmitForReceiptAsync(sent.raw, sent.anchor));

    /// <summary>Submits transactions with conditions; null if the gate is closed.</summary>
    internal Task<SubmitOutcome?> SubmitAsync(Bytes[] raws, Conditions conditions) =>
        PassAsync((raws, conditions), static (node, sent) => node.SubmitAsync(sent.raws, sent.conditions));

    private async Task<SubmitOutcome?> PassAsync<T>(T sent, Func<ReplicaNode, T, Task<SubmitOutcome>> submit)
    {
        using Activity? span = spans.Start("submit");

        // Counted before the check: whoever has closed the gate then either sees the count or is seen here.
        Interlocked.Increment(ref _submitting);
        try
        {
            return Volatile.Read(ref _closed) > 0 ? null : await submit(node, sent).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _submitting);
        }
    }
}
