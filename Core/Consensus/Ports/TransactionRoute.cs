namespace Cloud.Consensus.Ports;

/// <summary>Who needs a transaction that was submitted to this process.</summary>
internal abstract record TransactionRoute
{
    private TransactionRoute()
    {
    }

    internal static TransactionRoute All { get; } = new ToAll();

    internal static TransactionRoute None { get; } = new ToNobody();

    /// <summary>Every process: any of them may build with it.</summary>
    internal sealed record ToAll : TransactionRoute;

    /// <summary>The member that bundles its sender's transactions, in another process.</summary>
    internal sealed record ToProducer(Address Member) : TransactionRoute;

    /// <summary>Nobody else: the member that bundles it is here.</summary>
    internal sealed record ToNobody : TransactionRoute;
}
