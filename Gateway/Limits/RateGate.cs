using System.Globalization;
using System.Net;
using Cloud.Gateway.Keys;
using Cloud.Tenants;

namespace Cloud.Gateway.Limits;

/// <summary>Decides whether a client may ask now: by its rate, and with an API key by the key's quota.</summary>
/// <param name="options">The rates of addresses.</param>
/// <param name="limiter">Counts rates.</param>
/// <param name="usage">Counts the usage of keys.</param>
/// <param name="time">The clock.</param>
internal sealed class RateGate(LimitOptions options, ClientLimiter limiter, UsageBook usage, TimeProvider time)
{
    // Of the quota for requests without a key, so that one client cannot take the explorer from all others.
    private const double AddressShare = 0.1;
    private const double DaysPerMonth = 31;

    // These buckets take up to a day to fill, and must not crowd out those of the rates.
    private readonly ClientLimiter _shares = new(time);

    /// <summary>Takes a request's cost from the client's rate and quota.</summary>
    /// <param name="client">The client.</param>
    /// <param name="cost">In units.</param>
    /// <returns>Why not; null where the client may ask.</returns>
    public RateRefusal? TryTake(in ClientId client, double cost) =>
        TryTakeRate(in client, cost) ?? TryUse(client.Key, client.Quota, cost, client.ApiKey?.Makers);

    /// <summary>The same for JSON-RPC, which the rollup's quotas bound too. Statuses and peers outlast those.</summary>
    public RateRefusal? TryTakeCall(in ClientId client, double cost)
    {
        TenantConfig config = usage.Config;
        if (config is { RollupQuota: null, KeylessQuota: null, KeylessPerAddress: null })
        {
            return TryTake(in client, cost);
        }

        KeyMaker rollup = new(TenantConfig.RollupAccount, null, config.RollupQuota, null);
        return TryTakeRate(in client, cost) ?? (client.Key is { } key
            ? TryUse(key, client.Quota, cost, [.. client.ApiKey?.Makers ?? [], rollup])
            : TryTakeShare(in client, config, cost)
                ?? TryUse(TenantConfig.KeylessAccount, config.KeylessQuota, cost, [rollup]));
    }

    private bool IsExempt(in ClientId client) =>
        client.Key is null && options.ExemptLoopback && IPAddress.IsLoopback(client.Address);

    private RateRefusal? TryTakeShare(in ClientId client, TenantConfig config, double cost)
    {
        KeyQuota? quota = config.KeylessQuota;
        double? tenth = (quota?.PerDay ?? (quota?.PerMonth / DaysPerMonth)) * AddressShare;
        double share = (config.KeylessPerAddress is { } own ? Math.Min(own, tenth ?? own) : tenth) ?? 0;
        RateLimit limit = new(share / TimeSpan.SecondsPerDay, share);
        return IsExempt(in client) || _shares.TryTake(client.Partition, in limit, cost, out TimeSpan wait) ? null : new(
            wait, FormattableString.Invariant($"quota exceeded: an address without a key has {share:F0} units a day"));
    }

    private RateRefusal? TryTakeRate(in ClientId client, double cost)
    {
        if (IsExempt(in client))
        {
            return null;
        }

        RateLimit limit = client.Rate ?? new RateLimit(options.AddressPerSecond, options.AddressBurst);
        ReadOnlySpan<KeyMaker> makers = client.ApiKey?.Makers;
        bool isTaken = limiter.TryTake(client.Partition, in limit, cost, out TimeSpan wait);
        foreach (KeyMaker maker in makers)
        {
            if (isTaken && maker.Rate is { } shared)
            {
                limit = shared;
                isTaken = limiter.TryTake(ClientId.PartitionOf(maker.Id), in limit, cost, out wait);
            }
        }

        if (!isTaken)
        {
            if (client.Key is { } refused)
            {
                usage.Refuse(refused);
            }

            return new RateRefusal(
                wait,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"rate limit exceeded: {limit.PerSecond} units a second, {limit.Burst} at once; ask again in {Math.Max(1, (int)wait.TotalMilliseconds)} ms"));
        }

        return null;
    }

    private RateRefusal? TryUse(string? key, KeyQuota? own, double cost, ReadOnlySpan<KeyMaker> makers)
    {
        if (key is null || usage.TryUse(key, own, cost, makers) is not { } quota)
        {
            return null;
        }

        string period = quota.Period == QuotaPeriod.Day ? "day" : "month";
        string holder = (quota.Maker ?? key) switch
        {
            TenantConfig.RollupAccount => "the rollup has",
            TenantConfig.KeylessAccount => "requests without a key have",
            var id => $"the key {id} has",
        };
        string bound = FormattableString.Invariant($"{holder} {quota.Units} units a {period}");
        return quota.ResetsAt is { } reset
            ? new RateRefusal(
                reset - time.GetUtcNow(),
                FormattableString.Invariant($"quota exceeded: {bound}; it resets at {reset:yyyy-MM-dd'T'HH:mm:ss'Z'}"))
            : new RateRefusal(
                TimeSpan.FromSeconds(1),
                $"rate limit exceeded: {bound}, and a gateway serves at most 2 % of that at once; ask again in 1 s");
    }
}
