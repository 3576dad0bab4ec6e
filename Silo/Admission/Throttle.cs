namespace Cloud.Silo.Admission;

/// <summary>Finds the load that one stage behind the builder keeps up with. Not safe for several threads.</summary>
/// <remarks>
/// While the stage is late and falls further behind, each step cuts the limit below what is admitted. Once it has
/// caught up, it has done all that was admitted meanwhile without a pause, so the mean of that load is its speed. The
/// limit returns to just below it and grows from there, at first slowly, as in TCP's congestion control.
/// </remarks>
/// <param name="cut">The factor of a cut, below 1.</param>
/// <param name="growth">The n-th step in a row that is on time raises the limit by n times this share of it.</param>
internal sealed class Throttle(double cut, double growth)
{
    /// <summary>The lowest limit, as a share of the chain's capacity.</summary>
    internal const double Least = 1.0 / 64;

    private const double Headroom = 0.95;

    // A stage that has finished nothing for longer is away, or waits on purpose. That says nothing about its speed.
    private const int MostIdleSteps = 2;

    private double _waiting;
    private double _loadsWhileLate;
    private int _stepsLate;
    private int _stepsOnTime;
    private int _stepsIdle;

    /// <summary>The limit as a share of the chain's capacity, from <see cref="Least"/> to 1.</summary>
    internal double Share { get; private set; } = 1;

    /// <summary>Takes one step.</summary>
    /// <param name="isLate">Whether more waits for the stage than is normal.</param>
    /// <param name="waiting">How much waits, in any unit.</param>
    /// <param name="load">What is admitted, as a share of the chain's capacity.</param>
    /// <param name="isIdle">Whether the stage has finished nothing since the step before.</param>
    internal void Observe(bool isLate, double waiting, double load, bool isIdle = false)
    {
        _stepsIdle = isIdle ? Math.Min(_stepsIdle, MostIdleSteps) + 1 : 0;
        if (isLate && _stepsIdle <= MostIdleSteps)
        {
            (_stepsOnTime, _stepsLate, _loadsWhileLate) = (0, _stepsLate + 1, _loadsWhileLate + load);
            Share = waiting > _waiting && !isIdle ? Math.Max(Least, Math.Min(Share, load) * cut) : Share;
        }
        else if (_stepsLate > 0)
        {
            Share = Math.Clamp(Headroom * _loadsWhileLate / _stepsLate, Share, 1);
            (_stepsLate, _loadsWhileLate) = (0, 0);
        }
        else if (Share < 1)
        {
            Share = Math.Min(1, Share * (1 + (growth * ++_stepsOnTime)));
        }

        // A slow stage finishes something only every few steps, and is judged from one of these to the next.
        _waiting = isIdle && _stepsIdle <= MostIdleSteps ? _waiting : waiting;
    }
}
