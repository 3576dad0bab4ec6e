using System.Collections.Immutable;

namespace Cloud.Tenants;

/// <summary>A change that was asked for with an idempotency key.</summary>
/// <param name="Id">Follows from the API key's secret and the idempotency key, and reveals neither.</param>
/// <param name="Owner">The API key's name.</param>
/// <param name="Fingerprint">A keyed hash of the method, the path, the query and the body.</param>
/// <param name="Salt">Random, and the same for every attempt. It is erased with the answer.</param>
/// <param name="IsPinned">Whether a second execution would pay again, so that it never makes room for others.</param>
[GenerateSerializer, Immutable, Alias("StoredRequest")]
internal sealed record StoredRequest(string Id, string Owner, string Fingerprint, byte[] Salt, bool IsPinned)
{
    // An upper bound of all fields but the answer, in any store's encoding.
    private const int FixedBytes = 512;

    /// <summary>When it first arrived.</summary>
    [Id(0)]
    public DateTimeOffset At { get; init; }

    /// <summary>The attempt that executes it now; null for none.</summary>
    [Id(1)]
    public Guid? Runner { get; init; }

    /// <summary>When that attempt counts as dead, unless it renews its lease.</summary>
    [Id(2)]
    public DateTimeOffset Until { get; init; }

    /// <summary>The answer's HTTP status; null while there is no answer.</summary>
    [Id(3)]
    public int? Status { get; init; }

    /// <summary>The encrypted answer; null also for one that was too long to keep.</summary>
    [Id(4)]
    public byte[]? Answer { get; init; }

    /// <summary>What it counts against <see cref="TenantRequests.MaxBytes"/>.</summary>
    public int CountBytes() => FixedBytes + (Answer?.Length ?? 0);
}

/// <summary>The recent changes that had an idempotency key, with their answers.</summary>
/// <param name="Entries">Oldest first.</param>
[GenerateSerializer, Immutable, Alias("TenantRequests")]
internal sealed record TenantRequests(ImmutableArray<StoredRequest> Entries) : ITenantState<TenantRequests>
{
    /// <summary>Most bytes of all entries. Pinned ones are admitted up to a quarter, since answers add to it.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>How long an entry is kept.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromHours(24);

    /// <summary>How long an attempt counts as running without a renewal.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(15);

    /// <inheritdoc/>
    public static string Part => "requests";

    /// <inheritdoc/>
    public static TenantRequests Empty { get; } = new([]);

    public StoredRequest? Find(string id) => Entries.FirstOrDefault(entry => entry.Id == id);

    /// <summary>Without old entries and dead attempts.</summary>
    public TenantRequests At(DateTimeOffset now) => new(
    [
        .. from entry in Entries
           where now - entry.At < MaxAge
           select entry.Runner is not null && entry.Until <= now ? entry with { Runner = null } : entry,
    ]);

    /// <summary>Adds or replaces an entry. The API key that holds most makes room, so none pushes out others.</summary>
    public TenantRequests With(StoredRequest changed)
    {
        ImmutableArray<StoredRequest> all =
            Find(changed.Id) is { } before ? Entries.Replace(before, changed) : Entries.Add(changed);
        while (BytesOf(all) > MaxBytes && all.Where(entry => !entry.IsPinned && entry.Id != changed.Id)
            .GroupBy(static entry => entry.Owner).MaxBy(BytesOf) is { } largest)
        {
            all = all.Remove(largest.First());
        }

        return new(all);
    }

    /// <summary>Whether an API key may pin another entry. It gets half of the room that the others leave.</summary>
    public bool CanPin(string owner) =>
        BytesOf(Entries.Where(entry => entry.IsPinned && entry.Owner == owner))
        < (MaxBytes / 4) - BytesOf(Entries.Where(static entry => entry.IsPinned));

    private static int BytesOf(IEnumerable<StoredRequest> entries) => entries.Sum(static entry => entry.CountBytes());
}

/// <summary>Lets an attempt execute a request that is new, or that an earlier attempt left without an answer.</summary>
[GenerateSerializer, Immutable, Alias("BeginRequest")]
internal sealed record BeginRequest(StoredRequest Request, Guid Runner) : ITenantCommand<TenantRequests>
{
    /// <inheritdoc/>
    public TenantChange<TenantRequests> Apply(TenantRequests state, DateTimeOffset now)
    {
        TenantRequests present = state.At(now);
        StoredRequest? known = present.Find(Request.Id);
        if (known is null && Request.IsPinned && !present.CanPin(Request.Owner))
        {
            return new(state, TenantRefusal.TooMany);
        }

        StoredRequest entry = known ?? Request with { At = now };
        return entry is { Status: null, Runner: null } && entry.Fingerprint == Request.Fingerprint
            ? new(present.With(entry with { Runner = Runner, Until = now + TenantRequests.Lease }))
            : new(state);
    }
}

/// <summary>Renews an attempt's lease. For an attempt that has none, it only gives the present state.</summary>
[GenerateSerializer, Immutable, Alias("RenewRequest")]
internal sealed record RenewRequest(string Id, Guid Runner) : ITenantCommand<TenantRequests>
{
    /// <inheritdoc/>
    public TenantChange<TenantRequests> Apply(TenantRequests state, DateTimeOffset now)
    {
        TenantRequests renewed = state.Find(Id) is { } entry && entry.Runner == Runner
            ? state.With(entry with { Until = now + TenantRequests.Lease })
            : state;
        return new(renewed.At(now), IsVolatile: true);
    }
}

/// <summary>Stores the first answer. Without a status it frees the request for another attempt.</summary>
[GenerateSerializer, Immutable, Alias("EndRequest")]
internal sealed record EndRequest(string Id, Guid Runner, int? Status, byte[]? Answer) : ITenantCommand<TenantRequests>
{
    /// <inheritdoc/>
    public TenantChange<TenantRequests> Apply(TenantRequests state, DateTimeOffset now) => state.Find(Id) switch
    {
        { Status: null } entry when Status is not null => new(state.With(entry with
        {
            Runner = null,
            Status = Status,
            Answer = Answer,
            Salt = [],

            // A refusal has paid nothing, and any key can cause many.
            IsPinned = entry.IsPinned && Status < 400,
        })),
        { } entry when entry.Runner == Runner => new(state.With(entry with { Runner = null })),
        _ => new(state),
    };
}
