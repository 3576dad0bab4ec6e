using Cloud.L1.Sending;

namespace Cloud.Settlement.Publishing;

/// <summary>A store's ledger, kept in memory between writes. Safe for several threads.</summary>
/// <remarks>
/// Reads and writes overlap, and their answers come in any order. A result is kept only if no write began or ended
/// while it was on its way. An older ledger would hide a queued checkpoint from the publisher until the next write.
/// </remarks>
internal sealed class CachedLedger(IPublicationStore store)
{
    private readonly Lock _gate = new();
    private PublicationLedger? _ledger;
    private long _generation;

    internal async ValueTask<PublicationLedger> ReadAsync(CancellationToken cancellationToken)
    {
        long generation;
        lock (_gate)
        {
            if (_ledger is not null)
            {
                return _ledger;
            }

            generation = _generation;
        }

        PublicationLedger ledger = await store.ReadAsync(cancellationToken);
        lock (_gate)
        {
            if (generation == _generation)
            {
                _ledger ??= ledger;
            }
        }

        return ledger;
    }

    /// <summary>Writes a ledger over the version before it.</summary>
    /// <returns>False where another version is stored.</returns>
    internal async ValueTask<bool> TryWriteAsync(PublicationLedger ledger, CancellationToken cancellationToken)
    {
        long generation = Forget();
        bool isWritten = false;
        try
        {
            isWritten = await store.TryWriteAsync(ledger, cancellationToken);
            return isWritten;
        }
        finally
        {
            lock (_gate)
            {
                // A read since the write began can have found another process's ledger on top of this one.
                _ledger = !isWritten || generation != _generation ? null
                    : _ledger?.Version > ledger.Version ? _ledger
                    : ledger;
                _generation++;
            }
        }
    }

    /// <summary>Drops what is kept, and what is being read.</summary>
    /// <returns>The generation that begins.</returns>
    internal long Forget()
    {
        lock (_gate)
        {
            _ledger = null;
            return ++_generation;
        }
    }
}
