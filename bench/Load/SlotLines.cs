using System.Diagnostics.Metrics;
using Cloud.Testing;
using Cloud.Traffic;
using static System.FormattableString;

namespace Cloud.Load;

/// <summary>Prints a line for each slot of a load, which shows the stage that limits it.</summary>
internal sealed class SlotLines : IDisposable
{
    private readonly MeterListener _meters = new();
    private readonly ITimer _timer;
    private double _share;

    internal SlotLines(PreconfCloud cloud, LoadSender sender, TimeSpan slot)
    {
        _meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "preconf.admission.share")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _meters.SetMeasurementEventCallback<double>((_, share, _, _) => _share = share);
        _meters.Start();
        Totals before = Read();
        _timer = TimeProvider.System.CreateTimer(_ => Print(), null, slot, slot);

        Totals Read() => new(sender.Accepted, Environment.CpuUsage.TotalTime, GC.GetTotalPauseDuration());

        void Print()
        {
            _meters.RecordObservableInstruments();
            Totals now = Read();
            Console.WriteLine(
                Invariant($"  {(now.Accepted - before.Accepted) / slot.TotalSeconds:F0} tx/s, share {_share:F2}, ")
                + Invariant($"{cloud.Replica.View.Locks.Length} locked, {(now.Cpu - before.Cpu) / slot:F2} cores, ")
                + Invariant($"GC pauses {(now.Paused - before.Paused).TotalMilliseconds:F0} ms, ")
                + Invariant($"heap {GC.GetTotalMemory(forceFullCollection: false) >> 20} MiB"));
            before = now;
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        _meters.Dispose();
    }

    private readonly record struct Totals(int Accepted, TimeSpan Cpu, TimeSpan Paused);
}
