using Cloud.Protocol.Time;

namespace Cloud.Execution.Prefetching;

/// <summary>Says when reading ahead pays, and bounds it: nobody pays for it. Not thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="majorFaults">How often the process has waited for a page from disk.</param>
internal sealed class PrefetchBudget(TimeProvider time, Func<long> majorFaults)
{
    /// <summary>A transaction is run ahead up to this gas, which is about 200 cold reads.</summary>
    internal const ulong MostGas = 500_000;

    /// <summary>The gas of one sender, each second and at once.</summary>
    internal const ulong SenderGas = 2_000_000;

    // Fewer cost the builder less than another execution costs the machine.
    private const int ColdFaultsPerSecond = 200;

    // Senders and transactions share places by a hash, so memory is fixed. A collision only costs time.
    private const int SenderPlaces = 1 << 12;
    private const int SeenPlaces = 1 << 15;

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(250);
    private static readonly double Cores = Environment.ProcessorCount / 4.0;

    private readonly long _start = time.GetTimestamp();
    private (TimeSpan At, long Faults, bool IsCold) _sample = (default, majorFaults(), false);
    private RateBucket _processor = new(Cores, Cores * Window.TotalSeconds);
    private RateBucket?[]? _senders;
    private int[]? _seen;

    /// <summary>Whether all readers together have used less than their share of the CPU.</summary>
    internal bool HasProcessor => _processor.Left(Now) > 0;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Whether the state comes from the disk. The readers' own faults count, so success keeps it so.</summary>
    internal bool IsCold()
    {
        TimeSpan now = Now;
        if (now - _sample.At >= Window)
        {
            long faults = majorFaults();
            _sample = (now, faults, faults - _sample.Faults >= ColdFaultsPerSecond * (now - _sample.At).TotalSeconds);
        }

        return _sample.IsCold;
    }

    /// <summary>Charges a transaction to its sender; false if that has too little left, or it was charged.</summary>
    internal bool TryCharge(Transaction transaction, in Address sender)
    {
        (TimeSpan now, ulong gas) = (Now, Math.Min(transaction.GasLimit, MostGas));
        int mark = transaction.Hash.GetHashCode();
        ref int seen = ref (_seen ??= new int[SeenPlaces])[(uint)mark % SeenPlaces];
        ref RateBucket? bucket =
            ref (_senders ??= new RateBucket?[SenderPlaces])[(uint)sender.GetHashCode() % SenderPlaces];
        bucket ??= new RateBucket(SenderGas, SenderGas);
        if (seen == mark || bucket.Value.Left(now) < gas)
        {
            return false;
        }

        (seen, bucket) = (mark, bucket.Value.Take(gas, now));
        return true;
    }

    internal void ChargeProcessor(TimeSpan used) => _processor = _processor.Take(used.TotalSeconds, Now);
}
