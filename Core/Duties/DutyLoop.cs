using Cloud.Duties.Alarms;

namespace Cloud.Duties;

/// <summary>Work that <see cref="DutyRunner.RepeatAsync"/> repeats until the process stops.</summary>
/// <param name="Kind">Names it in the log, in metrics and in alarms.</param>
/// <param name="Step">One round. It reports the failures that it expects, and lets all others escape.</param>
/// <param name="Pause">The wait after each round. Null for a step that is a loop itself, and must never return.</param>
internal sealed record DutyLoop(
    DutyKind Kind, Func<CancellationToken, Task> Step, Func<CancellationToken, Task>? Pause)
{
    /// <summary>Tells the alarms of two loops apart. Loops of one kind each need their own.</summary>
    public string Subject { get; init; } = Kind.Name;

    /// <summary>Whether a pause also comes before the first step, which otherwise runs while the host starts.</summary>
    public bool WaitsFirst { get; init; }

    /// <summary>The alarm while its steps fail; null for the runner's own.</summary>
    public AlarmKind? Alarm { get; init; }

    /// <summary>
    /// A step that takes longer raises an alarm. The default leaves room for five L1 transactions that each time out.
    /// Null where a step grows with the chain, or waits for something that has an alarm of its own.
    /// </summary>
    public TimeSpan? Timeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A step with a fixed pause after it.</summary>
    public static DutyLoop Every(
        string name, TimeSpan pause, TimeProvider time, Func<CancellationToken, Task> step) =>
        new(new DutyKind(name), step, token => Task.Delay(pause, time, token));

    /// <summary>The same for a step that does not wait.</summary>
    public static DutyLoop Every(string name, TimeSpan pause, TimeProvider time, Action step) =>
        Every(name, pause, time, _ =>
        {
            step();
            return Task.CompletedTask;
        });

    /// <summary>Work that only the stop token may end.</summary>
    public static DutyLoop Endless(DutyKind kind, Func<CancellationToken, Task> body) =>
        new(kind, body, null) { Timeout = null };

    /// <summary>Work that reads a subscription or a connection to its end, and then opens the next one.</summary>
    public static DutyLoop Reading(string name, Func<CancellationToken, Task> read) =>
        Every(name, TimeSpan.FromMilliseconds(100), TimeProvider.System, read) with { Timeout = null };

    /// <summary>Work that is repeated until it has succeeded once.</summary>
    public static DutyLoop Once(string name, Func<CancellationToken, Task> work) =>
        Endless(new DutyKind(name), async token =>
        {
            await work(token);
            await IdleAsync(token);
        });

    /// <summary>Waits for the stop token, for a loop that has nothing more to do.</summary>
    public static Task IdleAsync(CancellationToken stop) => new TaskCompletionSource().Task.WaitAsync(stop);
}
