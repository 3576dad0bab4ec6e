using System.Diagnostics;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;

namespace Cloud.Gateway.Eth;

/// <summary>Passes clients' transactions to the node, unless the rollup is being taken away. Thread-safe.</summary>
/// <param name="node">The node.</param>
/// <param name="spans">Where the span of each submission goes.</param>
public sealed class AdmissionGate(ReplicaNode node, Spans spans)
{
    /// <summary>Whether the gate is closed and every transaction that passed it has reached the mempool.</summary>
    public bool IsDrained => node.Gate.IsDrained;

    /// <summary>Rejects transactions until <see cref="Open"/> is called as often as this.</summary>
    public void Close() => node.Gate.Close();

    /// <summary>Undoes one <see cref="Close"/>.</summary>
    public void Open() => node.Gate.Open();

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
        try
        {
            return node.Gate.Enter() ? await submit(node, sent).ConfigureAwait(false) : null;
        }
        finally
        {
            node.Gate.Leave();
        }
    }
}
