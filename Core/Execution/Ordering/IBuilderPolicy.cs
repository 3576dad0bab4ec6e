namespace Cloud.Execution.Ordering;

/// <summary>A builder's ordering policy. <c>cloud builder --policy</c> loads one in place of the default.</summary>
public interface IBuilderPolicy
{
    /// <summary>Chooses and orders the transactions of the next frame.</summary>
    /// <param name="waiting">The candidates, in the mempool's order. Each sender's are in order of nonce.</param>
    /// <returns>The transactions to try, in order. What is left out or does not fit is offered again.</returns>
    IEnumerable<BuilderCandidate> Order(IReadOnlyList<BuilderCandidate> waiting);
}

/// <summary>A transaction that a builder can put into a frame.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Sender">Who signed it.</param>
public sealed record BuilderCandidate(Transaction Transaction, Address Sender);

/// <summary>Keeps the mempool's order: the highest tip first.</summary>
public sealed class TipPolicy : IBuilderPolicy
{
    /// <inheritdoc/>
    public IEnumerable<BuilderCandidate> Order(IReadOnlyList<BuilderCandidate> waiting) => waiting;
}
