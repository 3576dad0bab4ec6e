using System.Collections.Concurrent;
using Cloud.L1.Sending;
using Cloud.Settlement.Publishing;

namespace Cloud.Settlement.Tests.Publishing;

/// <summary>A store that lives as long as the process: for tests. Keeps encoded forms, so that what cannot be stored fails here too. Safe for several threads.</summary>
internal sealed class MemoryPublicationStore : IPublicationStore
{
    private readonly ConcurrentDictionary<Hash256, byte[]> _payloads = [];
    private readonly Lock _lock = new();
    private byte[] _ledger = PublicationLedgerCodec.Encode(PublicationLedger.Empty);

    /// <summary>Whether reading the ledger fails.</summary>
    internal bool IsAway { get; set; }

    /// <summary>How often the ledger was asked for.</summary>
    internal int Reads { get; private set; }

    /// <inheritdoc/>
    public ValueTask<PublicationLedger> ReadAsync(CancellationToken cancellationToken = default)
    {
        Reads++;
        return IsAway ? throw new IOException("No answer.") : ValueTask.FromResult(Current());
    }

    /// <inheritdoc/>
    public ValueTask<bool> TryWriteAsync(PublicationLedger ledger, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(ledger);
        lock (_lock)
        {
            if (Current().Version + 1 != ledger.Version)
            {
                return ValueTask.FromResult(false);
            }

            _ledger = PublicationLedgerCodec.Encode(ledger);
            return ValueTask.FromResult(true);
        }
    }

    /// <inheritdoc/>
    public ValueTask PutAsync(PublicationPayload payload, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(payload);
        _payloads[payload.Header.Hash] = payload.Encode();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<PublicationPayload?> GetAsync(Hash256 checkpoint, CancellationToken cancellationToken = default) =>
        ValueTask.FromResult(_payloads.TryGetValue(checkpoint, out byte[]? stored) ? PublicationPayload.Decode(stored) : null);

    /// <inheritdoc/>
    public ValueTask RemoveAsync(Hash256 checkpoint, CancellationToken cancellationToken = default)
    {
        _payloads.TryRemove(checkpoint, out _);
        return ValueTask.CompletedTask;
    }

    private PublicationLedger Current() =>
        PublicationLedgerCodec.Decode(Volatile.Read(ref _ledger)) ?? throw new InvalidOperationException("The ledger's codec does not read what it writes.");
}
