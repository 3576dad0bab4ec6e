using Cloud.Protocol.Primitives;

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

    // When each budget is full again, since the start.
    private readonly Dictionary<Address, TimeSpan> _fullAt = [];
    private int _sweepAt = Spare;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Whether a sender has the budget for a gas limit.</summary>
    public bool Allows(in Address sender, ulong gas) => Owed(in sender) + TimeOf(gas) <= TimeOf(Capacity);

    /// <summary>Whether anything is left of a sender's budget.</summary>
    public bool HasRest(in Address sender) => Owed(in sender) < TimeOf(Capacity);

    public void Charge(in Address sender, ulong gas) => Take(in sender, TimeOf(gas));

    /// <summary>Charges work that is done. It has no least charge and no refund.</summary>
    public void ChargeWork(in Address sender, ulong gas) =>
        Take(in sender, TimeSpan.FromSeconds((double)gas / GasPerSecond));

    public void Refund(in Address sender, ulong gas)
    {
        if (_fullAt.TryGetValue(sender, out TimeSpan fullAt))
        {
            _fullAt[sender] = fullAt - TimeOf(gas);
        }
    }

    private void Take(in Address sender, TimeSpan charge)
    {
        TimeSpan now = Now;
        if (_fullAt.Count >= _sweepAt)
        {
            foreach ((Address full, _) in _fullAt.Where(one => one.Value <= now))
            {
                _fullAt.Remove(full);
            }

            _sweepAt = (2 * _fullAt.Count) + Spare;
        }

        _fullAt[sender] = now + Owed(in sender) + charge;
    }

    private static TimeSpan TimeOf(ulong gas) =>
        TimeSpan.FromSeconds((double)Math.Clamp(gas, GasPerSecond, Capacity) / GasPerSecond);

    private TimeSpan Owed(in Address sender) =>
        TimeSpan.FromTicks(Math.Max(0, (_fullAt.GetValueOrDefault(sender) - Now).Ticks));
}
