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
    /// <summary>Takes a request's cost from the client's rate and quota.</summary>
    /// <param name="client">The client.</param>
    /// <param name="cost">In units.</param>
    /// <returns>Why not; null where the client may ask.</returns>
    public RateRefusal? TryTake(in ClientId client, double cost)
    {
        if (client.Key is null && options.ExemptLoopback && IPAddress.IsLoopback(client.Address))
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

        if (client.Key is not { } key || usage.TryUse(key, client.Quota, cost, makers) is not { } quota)
        {
            return null;
        }

        string period = quota.Period == QuotaPeriod.Day ? "day" : "month";
        string bound = FormattableString.Invariant($"the key {quota.Maker ?? key} has {quota.Units} units a {period}");
        return quota.ResetsAt is { } reset
            ? new RateRefusal(
                reset - time.GetUtcNow(),
                FormattableString.Invariant($"quota exceeded: {bound}; it resets at {reset:yyyy-MM-dd'T'HH:mm:ss'Z'}"))
            : new RateRefusal(
                TimeSpan.FromSeconds(1),
                $"rate limit exceeded: {bound}, and a gateway serves at most 2 % of that at once; ask again in 1 s");
    }
}
