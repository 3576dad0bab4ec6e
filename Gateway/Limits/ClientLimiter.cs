using Cloud.Protocol.Time;
using Cloud.Tenants;

namespace Cloud.Gateway.Limits;

/// <summary>A token bucket for each client. Holds only clients that are below their full bucket; safe for several threads.</summary>
/// <param name="time">The clock.</param>
/// <param name="maxClients">Most clients that are kept apart; beyond it those who were full longest are forgotten, and if none is full the new one is refused.</param>
internal sealed class ClientLimiter(TimeProvider time, int maxClients = 100_000)
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    // A tiny rate would give a wait that no TimeSpan holds. This one fits 32 bits of milliseconds.
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(24);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, RateBucket> _buckets = [];
    private readonly long _start = time.GetTimestamp();
    private TimeSpan? _sweptAt;

    /// <summary>How many clients have a bucket.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _buckets.Count;
            }
        }
    }

    /// <summary>Takes units from a client's bucket.</summary>
    /// <param name="client">The client.</param>
    /// <param name="limit">What it may have.</param>
    /// <param name="cost">How many units.</param>
    /// <param name="retryAfter">When there would be enough; zero where the result is true.</param>
    /// <returns>False where there are not enough: nothing is taken.</returns>
    public bool TryTake(string client, in RateLimit limit, double cost, out TimeSpan retryAfter)
    {
        retryAfter = TimeSpan.Zero;
        if (limit.PerSecond is <= 0 or double.PositiveInfinity)
        {
            return true;
        }

        lock (_gate)
        {
            TimeSpan now = time.GetElapsedTime(_start);
            bool isKnown = _buckets.TryGetValue(client, out RateBucket bucket);
            if (!isKnown && _buckets.Count >= maxClients && !Sweep(now))
            {
                retryAfter = TimeSpan.FromSeconds(1);
                return false;
            }

            // The limit of a key can change.
            bucket = isKnown
                ? bucket with { PerSecond = limit.PerSecond, Capacity = limit.Burst }
                : new RateBucket(limit.PerSecond, limit.Burst);
            double charge = Math.Min(cost, limit.Burst);
            bool taken = bucket.Left(now) >= charge;
            double seconds = taken ? 0 : (cost - bucket.Left(now)) / limit.PerSecond;
            retryAfter = TimeSpan.FromSeconds(Math.Min(seconds, LongestWait.TotalSeconds));
            _buckets[client] = bucket.Take(taken ? charge : 0, now);
            return taken;
        }
    }

    private bool Sweep(TimeSpan now)
    {
        // To look at all of them for each newcomer would itself be the overload.
        if (now - _sweptAt < SweepInterval)
        {
            return false;
        }

        _sweptAt = now;
        foreach ((string client, _) in _buckets.Where(one => one.Value.IsFull(now)))
        {
            _buckets.Remove(client);
        }

        return _buckets.Count < maxClients;
    }
}
