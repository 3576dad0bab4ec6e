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

    /// <summary>What the transaction of a publication is made of.</summary>
    /// <param name="publication">What <see cref="PublicationJob.Checkpoint"/> says.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The payload; null where it has ended, or was never queued.</returns>
    public async ValueTask<PublicationPayload?> FindAsync(Hash256 publication, CancellationToken cancellationToken = default)
    {
        PublicationPart? part = (await ReadAsync(cancellationToken)).Queue.FirstOrDefault(queued => queued.Job.Checkpoint == publication)?.Part;
        Hash256 checkpoint = part?.Checkpoint ?? publication;
        if (_payload is not { } payload || payload.Header.Hash != checkpoint)
        {
            payload = await _store.GetAsync(checkpoint, cancellationToken);
            _payload = payload;
        }

        return payload is null || part is null ? payload : payload with { Part = part.Index };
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
            IEnumerable<QueuedPublication> transactions = parts
                .Select((blobs, i) => Transaction(
                    id, new(id, i + 1), posting with { Calldata = RollupAbi.PostBlobs, Blobs = blobs }))
                .Append(Transaction(id, null, posting));
            ledger = ledger with { Queue = ledger.Queue.AddRange(transactions) };
        }
        while (await TryWriteAsync(ledger, ++attempt, cancellationToken) is null);
        Queued?.Invoke();

        QueuedPublication Transaction(Hash256 id, PublicationPart? part, LockedPosting sent)
        {
            ulong gas = part is null ? gasLimit : _options.GasLimit;
            PublicationJob job = new(part?.Id ?? id, slot, ulong.MaxValue, gas, sent.Blobs.Length);
            return new QueuedPublication(job, parent, NotBefore: 0, Part: part) { Posting = sent };
        }
    }

    /// <summary>The transactions of a checkpoint in the order in which they are sent: its own is the last.</summary>
    private IEnumerable<QueuedPublication> TransactionsOf(PublicationRequest request)
    {
        PublicationPayload payload = request.Payload;
        for (int part = payload.Parts; part >= 0; part--)
        {
            PublicationPart? ahead = part > 0 ? new PublicationPart(payload.Header.Hash, part) : null;
            ulong gas = part > 0 || payload.Invalidation.IsEmpty ? _options.GasLimit : _options.InvalidatingGasLimit;
            PublicationJob job = new(
                ahead?.Id ?? payload.Header.Hash,
                payload.Header.Slot,
                request.Deadline,
                part > 0 ? gas : gas + ((ulong)payload.Parts * GasLimits.Osaka.PerPart),
                (payload with { Part = part }).OwnBlobs.Length);
            yield return new QueuedPublication(job, payload.Header.Parent, request.NotBefore, part > 0 ? null : payload.InvalidateFirst, ahead);
        }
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
