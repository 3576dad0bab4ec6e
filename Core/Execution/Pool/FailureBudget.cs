using Cloud.Protocol.Time;

namespace Cloud.Execution.Pool;

/// <summary>The gas that each sender may have in transactions with conditions that are not included.</summary>
/// <remarks>A token bucket for each sender. The pool's lock guards it.</remarks>
internal sealed class FailureBudget(TimeProvider time)
{
    /// <summary>A full budget, in gas.</summary>
    public const ulong Capacity = 60_000_000;

    /// <summary>The gas that comes back each second, and the least charge: a sender may fail once a second.</summary>
    public const ulong GasPerSecond = 1_000_000;

    private const int Spare = 1024;

    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<Address, RateBucket> _buckets = [];
    private int _sweepAt = Spare;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Whether a sender has the budget for a gas limit.</summary>
    public bool Allows(in Address sender, ulong gas) => BucketOf(in sender).Left(Now) >= ChargeOf(gas);

    /// <summary>Whether anything is left of a sender's budget.</summary>
    public bool HasRest(in Address sender) => BucketOf(in sender).Left(Now) > 0;

    public void Charge(in Address sender, ulong gas) => Take(in sender, ChargeOf(gas));

    /// <summary>Charges work that is done. It has no least charge and no refund.</summary>
    public void ChargeWork(in Address sender, ulong gas) => Take(in sender, gas);

    public void Refund(in Address sender, ulong gas) => Take(in sender, -ChargeOf(gas));

    private static double ChargeOf(ulong gas) => Math.Clamp(gas, GasPerSecond, Capacity);

    private RateBucket BucketOf(in Address sender) => _buckets.GetValueOrDefault(sender, new(GasPerSecond, Capacity));

    private void Take(in Address sender, double gas)
    {
        TimeSpan now = Now;
        if (_buckets.Count >= _sweepAt)
        {
            foreach ((Address full, _) in _buckets.Where(one => one.Value.IsFull(now)))
            {
                _buckets.Remove(full);
            }

            _sweepAt = (2 * _buckets.Count) + Spare;
        }

        _buckets[sender] = BucketOf(in sender).Take(gas, now);
    }
}
