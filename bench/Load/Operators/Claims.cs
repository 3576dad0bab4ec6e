using System.Diagnostics;
using static System.FormattableString;

namespace Cloud.Load.Operators;

/// <summary>Prints a line for each claim. One that fails does not end the run, so that a long run shows all.</summary>
internal sealed class Claims(CancellationToken token)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly long _begin = Stopwatch.GetTimestamp();

    internal int Failed { get; private set; }

    /// <summary>Prints a line with the time of day, as the nodes' logs have it, and the run's age.</summary>
    internal void Say(string text) => Console.WriteLine(
        Invariant($"{DateTimeOffset.UtcNow:HH:mm:ss} {Stopwatch.GetElapsedTime(_begin).TotalSeconds,4:0} s  {text}"));

    internal void Check(bool holds, string claim)
    {
        Failed += holds ? 0 : 1;
        Say($"{(holds ? "ok" : "FAILED")}: {claim}");
    }

    internal Task UntilAsync(string claim, Func<bool> holds) => UntilAsync(claim, () => Task.FromResult(holds()));

    /// <summary>Waits for what the run cannot go on without.</summary>
    /// <exception cref="InvalidOperationException">It has not come in two minutes.</exception>
    internal async Task UntilAsync(string claim, Func<Task<bool>> holds)
    {
        for (long begin = Stopwatch.GetTimestamp(); !await holds(); await Task.Delay(Poll, token))
        {
            if (Stopwatch.GetElapsedTime(begin) > Patience)
            {
                throw new InvalidOperationException(Invariant($"not within {Patience.TotalSeconds} s: {claim}"));
            }
        }

        Check(true, claim);
    }
}
