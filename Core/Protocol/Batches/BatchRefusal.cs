namespace Cloud.Protocol.Batches;

/// <summary>A broken rule of batches.</summary>
/// <param name="Fault">Which one.</param>
/// <param name="Detail">The limit and what was found, in words.</param>
public sealed record BatchRefusal(BatchFault Fault, string Detail)
{
    /// <summary>Whether the same request may succeed later.</summary>
    public bool MayRetry => Fault is BatchFault.TooFarAhead or BatchFault.ProducerBudgetExceeded
        or BatchFault.NotAvailable or BatchFault.NotReady or BatchFault.Unfunded;

    internal static BatchRefusal NoCommittee(ulong slot) =>
        new(BatchFault.NotReady, $"the committee of slot {slot} is not known here");
}
