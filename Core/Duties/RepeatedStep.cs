namespace Cloud.Duties;

/// <summary>Runs a step when it is due, and again if it became due meanwhile, but never twice at once.</summary>
/// <remarks>Not thread-safe: the caller and the step must run on one serial scheduler.</remarks>
internal sealed class RepeatedStep(DutyRunner runner, DutyKind kind)
{
    private bool _isRunning;

    /// <summary>Cleared when a step begins.</summary>
    internal bool IsDue { get; set; }

    /// <summary>Starts the step if it is due and not running. After an exception, only this starts it again.</summary>
    internal void Start(ulong? slot, Func<Task> step)
    {
        if (IsDue && !_isRunning)
        {
            _isRunning = true;
            runner.Start(kind, slot, () => RunAsync(step));
        }
    }

    private async Task RunAsync(Func<Task> step)
    {
        try
        {
            while (IsDue)
            {
                IsDue = false;
                await step();
            }
        }
        finally
        {
            _isRunning = false;
        }
    }
}
