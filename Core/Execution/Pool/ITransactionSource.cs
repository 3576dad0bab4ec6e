using System.Diagnostics.CodeAnalysis;

namespace Cloud.Execution.Pool;

/// <summary>Offers one chunk its transactions, in order. No member blocks. For one thread at a time.</summary>
public interface ITransactionSource : IDisposable
{
    /// <summary>Whether the offered transaction has conditions in the mempool, which the chunk must check.</summary>
    /// <remarks>A source that offers the mempool's transactions must pass this on, or their senders pay.</remarks>
    bool IsConditional { get; }

    /// <summary>Whether the order is decided already. Then what cannot be executed counts as taken.</summary>
    bool IsFixed => false;

    /// <summary>Whether a draft of the chunk has held the offered transaction to the limit on slow gas.</summary>
    internal bool IsFromDraft => false;

    /// <summary>Offers the next transaction; false if there is none for now. The one before counts as taken.</summary>
    bool TryNext([NotNullWhen(true)] out Transaction? transaction, out Address sender);

    /// <summary>The offered transaction was not taken, and may fit into a later flashblock.</summary>
    void SkipSender();

    /// <summary>The offered transaction cannot be part of this chunk.</summary>
    void ExcludeSender();

    /// <summary>The offered transaction does not count as taken. It stays out until its sender has news.</summary>
    void Pass();

    /// <summary>Nothing is offered, and the chunk has so much room left. Data counts in bytes.</summary>
    void Drained(ulong gas, int transactions, long data)
    {
    }

    /// <summary>The chunk already has a sender's transactions below a nonce.</summary>
    void StartAt(in Address sender, ulong nonce);

    /// <summary>A new flashblock begins, so skipped transactions are offered again.</summary>
    void NextRound();

    /// <summary>Completes when <see cref="TryNext"/> may have more. It never fails.</summary>
    Task WhenArrived();
}
