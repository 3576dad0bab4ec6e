using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Silo.Archiving;

/// <summary>Lets one copy of an installation's keys sign, and tells a crash from an old copy. Thread-safe.</summary>
/// <param name="store">The archive.</param>
/// <param name="name">The lease's file there.</param>
/// <param name="l1Slot">The time between L1's blocks.</param>
/// <param name="time">The machine's clock.</param>
/// <param name="say">Told of a wait at the start.</param>
internal sealed class ArchiveLease(
    ArchiveStore store, string name, TimeSpan l1Slot, TimeProvider time, Action<string> say) : IDisposable
{
    private static readonly TimeSpan ShortestPeriod = TimeSpan.FromSeconds(2);
    private static readonly Task<bool> Allowed = Task.FromResult(true);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly TaskCompletionSource<StorageException> _lost =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ILeaseMarks? _marks;
    private long _askedAt;

    /// <summary>The time between two renewals.</summary>
    internal TimeSpan Period { get; } = l1Slot > ShortestPeriod ? l1Slot : ShortestPeriod;

    /// <summary>How long one exchange with the archive may take.</summary>
    internal TimeSpan Patience => Period * 2;

    /// <summary>Completes if another copy has taken the lease. This process must then stop.</summary>
    internal Task<StorageException> Lost => _lost.Task;

    /// <summary>Longer than two renewals that time out, with the pause between them.</summary>
    private TimeSpan Expiry => Period * 6;

    private bool HasAsked => time.GetUtcNow().UtcTicks - Volatile.Read(ref _askedAt) < Expiry.Ticks;

    public void Dispose() => _turn.Dispose();

    /// <summary>Takes the lease. If its holder may be running, that takes until the lease has expired.</summary>
    /// <param name="marks">The store of what the keys have signed.</param>
    /// <param name="hasUsedArchive">Whether the data folder says that an archive knows the installation.</param>
    /// <param name="token">Ends the start.</param>
    /// <exception cref="StorageException">Another copy runs, or the archive fails or is not this one's.</exception>
    internal async Task TakeAsync(ILeaseMarks marks, bool hasUsedArchive, CancellationToken token)
    {
        (string Version, DateTimeOffset Until)? watched = null;
        while (true)
        {
            LeaseMark before = await marks.ReadAsync().ConfigureAwait(false);
            (Lease Lease, string Version)? found =
                await store.WithinAsync(Patience, time, ReadAsync, token).ConfigureAwait(false);
            LeaseMark own = await marks.ReadAsync().ConfigureAwait(false);
            if (!own.HasTermOf(before))
            {
                // Another silo of the cluster is taking the lease.
                continue;
            }

            (Lease lease, DateTimeOffset now) = (found?.Lease ?? new Lease(), time.GetUtcNow());
            if (found is null && (hasUsedArchive || !own.Knows(lease)))
            {
                throw Unknown();
            }

            if (marks.IsShared && lease.Term is not "" && lease.Term == own.Term && own.Knows(lease))
            {
                break;
            }

            if (lease.Place is not null && (marks.IsShared || lease.Place != marks.Place))
            {
                // The lease's age proves nothing: the archive may have been away for its holder too.
                watched ??= (found!.Value.Version, now + Expiry);
                if (watched.Value.Version != found!.Value.Version)
                {
                    throw Taken("Another node has this node's keys, and is running: it renews their lease.");
                }

                if (now < watched.Value.Until)
                {
                    say("waiting to see whether another node still holds the lease of these keys");
                    await Task.Delay(Period, time, token).ConfigureAwait(false);
                    continue;
                }
            }

            // A holder that has not stopped cleanly may have signed after its last renewal, and after it was copied.
            bool isBehind = !own.Knows(lease) || (lease.Store is not null && lease.Store != marks.Store);
            LeaseMark mark = await marks.BeginAsync(lease, own, isBehind).ConfigureAwait(false);
            byte[] taken = LeaseOf(mark, marks).Encode();
            if (await store.WithinAsync(
                    Patience, time, ended => store.ReplaceAsync(name, taken, found?.Version, ended), token)
                .ConfigureAwait(false))
            {
                break;
            }
        }

        await marks.ConfirmAsync().ConfigureAwait(false);
        _marks = marks;
        Answer(time.GetUtcNow());
    }

    /// <summary>Renews the lease. Each older copy of the installation's store is behind the archive then.</summary>
    /// <exception cref="StorageException">The archive is away, or another copy has the lease.</exception>
    internal async Task RenewAsync(CancellationToken token)
    {
        DateTimeOffset begin = time.GetUtcNow();
        try
        {
            await WriteAsync(isKept: true, token).ConfigureAwait(false);
        }
        finally
        {
            Answer(begin);
        }
    }

    /// <summary>Lets the next start go ahead at once. The keys must have signed their last message.</summary>
    internal async Task ReleaseAsync()
    {
        try
        {
            await (_marks is { IsShared: false } ? WriteAsync(isKept: false, default) : Task.CompletedTask)
                .ConfigureAwait(false);
        }
        catch (StorageException)
        {
            // The lease expires, or is another's already.
        }
    }

    /// <summary>Whether the keys may sign. A process that has stood still asks the archive first.</summary>
    /// <remarks>An archive that does not answer forbids nothing, or it could stop the chain.</remarks>
    internal Task<bool> MayActAsync() => HasAsked && !Lost.IsCompleted ? Allowed : AwaitAnswerAsync();

    private async Task<bool> AwaitAnswerAsync()
    {
        Task limit = Task.Delay(Expiry, time);
        for (Task next = _answered.Task; !HasAsked && !Lost.IsCompleted && !limit.IsCompleted; next = _answered.Task)
        {
            await Task.WhenAny(next, limit).ConfigureAwait(false);
        }

        return HasAsked && !Lost.IsCompleted;
    }

    private void Answer(DateTimeOffset askedAt)
    {
        Volatile.Write(ref _askedAt, askedAt.UtcTicks);
        Interlocked.Exchange(ref _answered, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    private Task<(Lease Lease, string Version)?> ReadAsync(CancellationToken token) =>
        Lease.ReadAsync(store, name, token);

    /// <remarks>A write that hangs keeps the turn, so that a lost mount blocks one thread only.</remarks>
    private Task WriteAsync(bool isKept, CancellationToken token) => store.WithinAsync(
        Patience,
        time,
        async ended =>
        {
            await _turn.WaitAsync(ended).ConfigureAwait(false);
            try
            {
                while (!await TryWriteAsync(isKept, ended).ConfigureAwait(false))
                {
                    ended.ThrowIfCancellationRequested();
                }
            }
            finally
            {
                _turn.Release();
            }
        },
        token);

    private async Task<bool> TryWriteAsync(bool isKept, CancellationToken token)
    {
        (Lease lease, string version) = await ReadAsync(token).ConfigureAwait(false) ?? throw Unknown();
        LeaseMark mark = _marks!.Advance();
        if (lease.Term != mark.Term)
        {
            _lost.TrySetResult(Taken("Another node has taken the lease of this node's keys, so this one stops."));
            throw await Lost.ConfigureAwait(false);
        }

        Lease next = LeaseOf(mark with { Count = Math.Max(mark.Count, lease.Count) }, isKept ? _marks : null);
        return await store.ReplaceAsync(name, next.Encode(), version, token).ConfigureAwait(false);
    }

    private Lease LeaseOf(LeaseMark mark, ILeaseMarks? holder) => new()
    {
        Term = mark.Term,
        Count = mark.Count,
        Place = holder?.Place,
        Store = holder?.Store,
        RenewedAt = time.GetUtcNow(),
    };

    private StorageException Taken(string what) => new(
        StorageFault.Locked, store.Address, what, "Run one of the two only, because both would sign and lose stake.");

    private StorageException Unknown() => new(
        StorageFault.VersionMismatch,
        store.Address,
        "The archive has nothing of this node, which has used one before: it is another rollup's, or not mounted.",
        $"Correct --blobs, or copy the former archive there. If that is lost, write {{}} into its file {name}.");
}
