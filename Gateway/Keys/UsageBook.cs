using System.Collections.Immutable;
using Cloud.Tenants;

namespace Cloud.Gateway.Keys;

/// <summary>Counts requests against their keys' quotas, and reports them in batches. Thread-safe.</summary>
/// <remarks>
/// A gateway knows the stored total and its own unreported requests. In a cluster it serves only so much without a
/// report that all other gateways together hide at most <see cref="Tolerance"/> of a quota from any one of them.
/// </remarks>
internal sealed class UsageBook(ITenantStore store, KeyCache keys, TimeProvider time) : IDisposable
{
    /// <summary>The part of a quota by which the gateways of a cluster can exceed it.</summary>
    public const double Tolerance = 0.02;

    private static readonly TimeSpan ReporterLifetime = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _syncing = new(1);
    private readonly string _gateway = Guid.NewGuid().ToString("N");
    private readonly Dictionary<DateTimeOffset, UsageCounts> _days = [];
    private Dictionary<string, KeyUsage> _fresh = [];
    private Dictionary<string, KeyUsage> _sent = [];
    private TenantRecord _stored = TenantRecord.None;
    private ReportUsage? _report;
    private long _reports;
    private int _otherGateways = 1;
    private bool _isDue;

    /// <summary>Fires when a key has used half of what this gateway may serve without a report.</summary>
    public Pulse Due { get; } = new();

    /// <summary>Whether anything is not reported yet.</summary>
    public bool HasUnreported
    {
        get
        {
            lock (_gate)
            {
                return _days.Count > 0 || _report is not null;
            }
        }
    }

    /// <summary>What the store had at the last <see cref="SyncAsync"/>.</summary>
    public TenantUsage Stored => Volatile.Read(ref _stored).As<TenantUsage>();

    /// <summary>The keys and quotas that it counts for.</summary>
    public TenantConfig Config => keys.Present.Config;

    /// <summary>When a quota counts anew.</summary>
    public static DateTimeOffset ResetOf(QuotaPeriod period, DateTimeOffset now)
    {
        DateTimeOffset day = new(now.UtcDateTime.Date, TimeSpan.Zero);
        return period == QuotaPeriod.Day ? day.AddDays(1) : day.AddDays(1 - day.Day).AddMonths(1);
    }

    /// <summary>The usage of a key as far as this gateway knows it; null if it was never used.</summary>
    public KeyUsage? Find(string key)
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            return Sum(Stored.Keys.GetValueOrDefault(key), Unreported(key))?.At(now);
        }
    }

    /// <summary>Counts a request where the key's quota has room for it.</summary>
    /// <param name="key">The key's name.</param>
    /// <param name="quota">Its quota; null for none.</param>
    /// <param name="cost">In units.</param>
    /// <param name="makers">The keys above it. It counts for those with a quota too.</param>
    /// <returns>Which quota is used up; null where the request counts.</returns>
    public QuotaRefusal? TryUse(string key, KeyQuota? quota, double cost, ReadOnlySpan<KeyMaker> makers = default)
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            QuotaRefusal? refusal = RefusalOf(key, quota, cost, now);
            foreach (KeyMaker maker in makers)
            {
                if (refusal is null && RefusalOf(maker.Id, maker.Quota, cost, now) is { } shared)
                {
                    refusal = shared with { Maker = maker.Id };
                }
            }

            UsageCounts counts = refusal is null ? new(cost, 1, 0) : new(0, 0, 1);
            CountRequest(key, counts, now);
            foreach (KeyMaker maker in makers)
            {
                if (refusal is null && maker.Quota is not null)
                {
                    Count(maker.Id, counts, now);
                }
            }

            return refusal;
        }
    }

    /// <summary>Counts a request that was refused for another reason.</summary>
    public void Refuse(string key)
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_gate)
        {
            CountRequest(key, new UsageCounts(0, 0, 1), now);
        }
    }

    /// <summary>Reports what was counted, and learns what the other gateways have reported.</summary>
    /// <exception cref="TenantStoreException">The next call sends the same report again.</exception>
    public async Task SyncAsync(CancellationToken cancellationToken)
    {
        await _syncing.WaitAsync(cancellationToken);
        try
        {
            if (_report is { } unanswered)
            {
                Accept((await store.ExecuteAsync(unanswered, cancellationToken)).Record);
            }

            Accept(NextReport() is { } report
                ? (await store.ExecuteAsync(report, cancellationToken)).Record
                : await store.WatchAsync(TenantUsage.Part, _stored.Version, TimeSpan.Zero, cancellationToken)
                    ?? _stored);
        }
        finally
        {
            _syncing.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _syncing.Dispose();

    private static KeyUsage? Sum(KeyUsage? one, KeyUsage? two) => one?.Plus(two) ?? two;

    private KeyUsage? Unreported(string key) => Sum(_sent.GetValueOrDefault(key), _fresh.GetValueOrDefault(key));

    private void CountRequest(string key, UsageCounts counts, DateTimeOffset now)
    {
        Count(key, counts, now);
        DateTimeOffset day = new(now.UtcDateTime.Date, TimeSpan.Zero);
        _days[day] = counts.Plus(_days.GetValueOrDefault(day, UsageCounts.None));
    }

    private void Count(string key, UsageCounts counts, DateTimeOffset now) =>
        _fresh[key] = new KeyUsage(key, counts, counts, counts, now).Plus(_fresh.GetValueOrDefault(key));

    private QuotaRefusal? RefusalOf(string key, KeyQuota? quota, double cost, DateTimeOffset now)
    {
        if (quota is null)
        {
            return null;
        }

        KeyUsage? unreported = Unreported(key);
        KeyUsage? usage = Sum(Stored.Keys.GetValueOrDefault(key), unreported)?.At(now);
        if ((usage?.Today.Units ?? 0) + cost > quota.PerDay)
        {
            return new QuotaRefusal(QuotaPeriod.Day, quota.PerDay.Value, ResetOf(QuotaPeriod.Day, now));
        }

        if ((usage?.Month.Units ?? 0) + cost > quota.PerMonth)
        {
            return new QuotaRefusal(QuotaPeriod.Month, quota.PerMonth.Value, ResetOf(QuotaPeriod.Month, now));
        }

        long least = Math.Min(quota.PerDay ?? long.MaxValue, quota.PerMonth ?? long.MaxValue);
        double allowance = store.IsShared ? least * Tolerance / _otherGateways : double.PositiveInfinity;
        double held = unreported?.Total.Units ?? 0;
        if (held + cost > allowance / 2 && !_isDue)
        {
            _isDue = true;
            Due.Fire();
        }

        // One request is always allowed, or a small quota could not be used at all.
        return held > 0 && held + cost > allowance
            ? new QuotaRefusal(least == quota.PerDay ? QuotaPeriod.Day : QuotaPeriod.Month, least, null)
            : null;
    }

    private ReportUsage? NextReport()
    {
        ImmutableHashSet<string> accounts = keys.Present.Accounts;
        lock (_gate)
        {
            _isDue = false;
            if (_days.Count == 0)
            {
                return null;
            }

            (_sent, _fresh) = (_fresh, []);
            _report = new ReportUsage(
                new UsageReporter(_gateway, ++_reports, time.GetUtcNow()),
                [.. _sent.Values.Where(usage => accounts.Contains(usage.Id))],
                [.. _days.Select(day => new MonthUsage(MonthUsage.NameOf(day.Key), day.Value, 0, 0))]);
            _days.Clear();
            return _report;
        }
    }

    private void Accept(TenantRecord stored)
    {
        DateTimeOffset since = time.GetUtcNow() - ReporterLifetime;
        int others = stored.As<TenantUsage>().Reporters.Count(last => last.Gateway != _gateway && last.At > since);
        lock (_gate)
        {
            (_stored, _sent, _report, _otherGateways) = (stored, [], null, Math.Max(1, others));
        }
    }
}
