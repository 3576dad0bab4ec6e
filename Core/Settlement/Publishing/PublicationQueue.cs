using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Publishing;

/// <summary>A rollup's publications until they end: one ledger and their payloads, durable when a call returns. Safe for several threads.</summary>
/// <remarks>
/// The ledger is written only over the version that was read, and nothing is held meanwhile: of two that change it at a time one reads it again, be they threads, or processes with one store.
/// Whoever calls goes on where it was.
/// </remarks>
public sealed class PublicationQueue
{
    /// <summary>A write loses only against another that won, and few processes write: so many are a fault.</summary>
    private const int MaxAttempts = 100;

    private readonly IPublicationStore _store;
    private readonly PublisherOptions _options;
    private readonly CachedLedger _ledger;

    // The payload that was read last: each transaction of a large checkpoint asks for it several times.
    private volatile PublicationPayload? _payload;

    /// <summary>Opens the queue of a store.</summary>
    /// <param name="store">Where it is kept.</param>
    /// <param name="options">The publisher's settings.</param>
    public PublicationQueue(IPublicationStore store, PublisherOptions options)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(options);
        _store = store;
        _options = options;
        _ledger = new CachedLedger(store);
    }

    /// <summary>Told after a publication was queued here.</summary>
    public event Action? Queued;

    /// <summary>Takes a publication. It is durable when the task completes; the same checkpoint again changes nothing.</summary>
    /// <param name="request">The publication.</param>
    /// <param name="cancellationToken">Ends the wait; the publication may have been taken.</param>
    /// <returns>Whether it was taken.</returns>
    public async Task<EnqueueOutcome> EnqueueAsync(PublicationRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        PublicationPayload payload = request.Payload;
        if (payload.Parts > 0 && payload.VersionedHashes.Length != payload.Blobs.Length)
        {
            throw new ArgumentException("A payload of several transactions needs its blobs' hashes.", nameof(request));
        }

        Hash256 checkpoint = payload.Header.Hash;
        bool isKept = false;
        for (int attempt = 1; ; attempt++)
        {
            PublicationLedger ledger = await ReadAsync(cancellationToken);
            if (ledger.History.LastOrDefault(record => record.Job.Checkpoint == checkpoint) is { } ended)
            {
                return new EnqueueOutcome.Ended(ended);
            }

            if (ledger.Queue.Any(queued => queued.Job.Checkpoint == checkpoint))
            {
                return new EnqueueOutcome.Known();
            }

            if (ledger.Queue.Count(static queued => queued is { Part: null, Posting: null }) >= _options.MaxQueue)
            {
                return new EnqueueOutcome.Full(_options.MaxQueue);
            }

            if (!isKept)
            {
                await _store.PutAsync(payload, cancellationToken);
                isKept = true;
            }

            PublicationLedger longer = ledger with { Queue = ledger.Queue.AddRange(TransactionsOf(request)) };
            if (await TryWriteAsync(longer, attempt, cancellationToken) is not null)
            {
                Queued?.Invoke();
                return new EnqueueOutcome.Queued();
            }
        }
    }

    /// <summary>What is remembered: queue, transactions in flight, and the history with every attempt.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The ledger.</returns>
    public ValueTask<PublicationLedger> ReadAsync(CancellationToken cancellationToken = default) =>
        _ledger.ReadAsync(cancellationToken);

    /// <summary>What the transactions of a checkpoint are made of.</summary>
    /// <param name="checkpoint">Hash of its header.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The payload; null where it has ended, or was never queued.</returns>
    public async ValueTask<PublicationPayload?> FindAsync(
        Hash256 checkpoint, CancellationToken cancellationToken = default)
    {
        if (_payload is not { } payload || payload.Header.Hash != checkpoint)
        {
            payload = await _store.GetAsync(checkpoint, cancellationToken);
            _payload = payload;
        }

        return payload;
    }

    /// <summary>Whether a publication's window is closed for every block that can still come.</summary>
    /// <param name="job">The publication.</param>
    /// <param name="head">L1's newest block.</param>
    /// <returns>If so, it is not sent any more.</returns>
    public bool HasExpired(PublicationJob job, L1Block head)
    {
        ArgumentNullException.ThrowIfNull(job);
        ArgumentNullException.ThrowIfNull(head);
        return _options.Policy.HasExpired(job, head);
    }

    /// <summary>Reads the ledger again when it is needed next: for a process that lets another one with the same store publish.</summary>
    public void Forget() => _ledger.Forget();

    /// <summary>Changes the ledger for whoever publishes. What was queued since it was seen stays.</summary>
    /// <param name="seen">The ledger by which the change was decided.</param>
    /// <param name="change">Gives the next ledger.</param>
    /// <param name="cancellationToken">Ends the wait; the ledger may have been written.</param>
    /// <returns>The ledger as it is stored now; null where somebody else has published meanwhile: then nothing was written.</returns>
    public async Task<PublicationLedger?> TryChangeAsync(
        PublicationLedger seen, Func<PublicationLedger, PublicationLedger> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(seen);
        ArgumentNullException.ThrowIfNull(change);
        for (int attempt = 1; ; attempt++)
        {
            PublicationLedger ledger = await ReadAsync(cancellationToken);
            if (!HaveSameLanes(ledger, seen))
            {
                _ledger.Forget();
                return null;
            }

            if (await TryWriteAsync(change(ledger), attempt, cancellationToken) is { } next)
            {
                return next;
            }
        }
    }

    /// <summary>Lets go of the payload of a checkpoint whose publication has ended, with all its transactions.</summary>
    /// <param name="checkpoint">Hash of its header.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public ValueTask RemoveAsync(Hash256 checkpoint, CancellationToken cancellationToken = default)
    {
        _payload = null;
        return _store.RemoveAsync(checkpoint, cancellationToken);
    }

    /// <summary>Queues the transactions that post locked checkpoints. They are durable on return.</summary>
    /// <param name="posting">The transaction that posts them.</param>
    /// <param name="parent">The hash of the checkpoint below.</param>
    /// <param name="slot">The last checkpoint's slot.</param>
    /// <param name="gasLimit">The least gas limit of that transaction.</param>
    /// <param name="parts">The blobs of each transaction that goes before it.</param>
    /// <param name="cancellationToken">Ends the wait; they may have been queued.</param>
    internal async Task EnqueueAsync(
        LockedPosting posting,
        Hash256 parent,
        ulong slot,
        ulong gasLimit,
        ImmutableArray<ImmutableArray<Hash256>> parts,
        CancellationToken cancellationToken)
    {
        PublicationLedger ledger;
        int attempt = 0;
        do
        {
            // An earlier attempt with the same content stays in its lane until L1 is final, so the id must differ.
            ledger = await ReadAsync(cancellationToken);
            Hash256 id = Keccak256.Hash([.. posting.Calldata.Span, .. BitConverter.GetBytes(ledger.Version)]);
            PublicationJob job = new(id, slot, ulong.MaxValue, gasLimit, posting.Blobs.Length);
            QueuedPublication own = new(job, parent, NotBefore: 0) { Posting = posting };
            IEnumerable<QueuedPublication> ahead = parts.Select((blobs, i) => PartOf(own, i + 1, blobs.Length) with
            {
                Posting = posting with { Calldata = RollupAbi.PostBlobs, Blobs = blobs },
            });
            ledger = ledger with { Queue = [.. ledger.Queue, .. ahead, own] };
        }
        while (await TryWriteAsync(ledger, ++attempt, cancellationToken) is null);
        Queued?.Invoke();
    }

    /// <summary>The transactions of a checkpoint in the order in which they are sent: its own is the last.</summary>
    private IEnumerable<QueuedPublication> TransactionsOf(PublicationRequest request)
    {
        (PublicationPayload payload, PostingCall call) = (request.Payload, request.Payload.CallOn(default));
        ulong gas = (payload.Invalidation.IsEmpty ? _options.GasLimit : _options.InvalidatingGasLimit)
            + ((ulong)call.Parts * GasLimits.Osaka.PerPart);
        PublicationJob job =
            new(request.Header.Hash, request.Header.Slot, request.Deadline, gas, call.BlobsOf(0).Length);
        QueuedPublication own = new(job, payload.Header.Parent, request.NotBefore, payload.InvalidateFirst);
        return call.Ahead.Select(part => PartOf(own, part, call.BlobsOf(part).Length)).Append(own);
    }

    /// <summary>A transaction that posts blobs ahead of another one, within that one's window.</summary>
    private QueuedPublication PartOf(QueuedPublication own, int index, int blobs)
    {
        PublicationPart part = new(own.Checkpoint, index);
        PublicationJob job = own.Job with { Checkpoint = part.Id, GasLimit = _options.GasLimit, Blobs = blobs };
        return new QueuedPublication(job, own.Parent, own.NotBefore, Part: part);
    }

    /// <summary>Only who publishes changes lanes. Those of a ledger that was read again are the same where their encoding is.</summary>
    private static bool HaveSameLanes(PublicationLedger one, PublicationLedger other) => one.Lanes == other.Lanes || LanesOf(one).AsSpan().SequenceEqual(LanesOf(other));

    private static byte[] LanesOf(PublicationLedger ledger) => PublicationLedgerCodec.Encode(PublicationLedger.Empty with { Lanes = ledger.Lanes });

    private async ValueTask<PublicationLedger?> TryWriteAsync(
        PublicationLedger ledger, int attempt, CancellationToken cancellationToken)
    {
        PublicationLedger next = ledger with { Version = ledger.Version + 1 };
        return await _ledger.TryWriteAsync(next, cancellationToken) ? next
            : attempt < MaxAttempts ? null
            : throw new IOException(
                $"The store refused {MaxAttempts} writes of the publisher's queue in a row, the last on top of "
                + $"version {ledger.Version}: it reads an old version, or another process writes without pause.");
    }
}
