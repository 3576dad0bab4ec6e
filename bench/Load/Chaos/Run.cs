using System.Collections.Concurrent;
using static System.FormattableString;

namespace Cloud.Load.Chaos;

/// <summary>What the actors of one seed share: its items, its folder, its log and its findings.</summary>
/// <param name="scenario">The items.</param>
/// <param name="programs">The folder with <c>preconf-cloud.dll</c> and <c>cloud.dll</c>.</param>
/// <param name="isVerbose">Whether the log also goes to the console.</param>
/// <param name="token">Ends the seed.</param>
internal sealed class Run(Scenario scenario, string programs, bool isVerbose, CancellationToken token)
{
    internal static readonly TimeSpan L1Slot = TimeSpan.FromSeconds(2);
    internal static readonly TimeSpan Slot = TimeSpan.FromSeconds(12);

    private readonly Lock _log = new();

    internal Scenario Scenario => scenario;

    /// <summary>The slots that nodes have built from a planted bug's first wrong block until their mend.</summary>
    internal List<(long First, long Last)> WrongSlots { get; } = [];

    internal string Programs => programs;

    internal CancellationToken Token => token;

    internal string Folder { get; } = Directory.CreateTempSubdirectory($"chaos-{scenario.Seed}-").FullName;

    /// <summary>The first failure of each check.</summary>
    internal ConcurrentDictionary<Check, string> Findings { get; } = [];

    /// <summary>Whether an exception only says that a process does not answer, which its clients must bear.</summary>
    internal static bool IsSilence(Exception exception) => exception
        is HttpRequestException or IOException or TaskCanceledException { InnerException: TimeoutException };

    internal bool Has(Item item) => scenario.Has(item);

    internal string PathOf(string name) => Path.Combine(Folder, name);

    /// <summary>Adds a line to the drill's log, with the time of day as the nodes' logs have it.</summary>
    internal void Say(string text)
    {
        string line = Invariant($"{DateTimeOffset.UtcNow:HH:mm:ss.f} {text}\n");
        lock (_log)
        {
            File.AppendAllText(PathOf("drill.log"), line);
            Console.Write(isVerbose ? line : "");
        }
    }

    internal void Fail(Check check, string what)
    {
        if (Findings.TryAdd(check, what))
        {
            Say($"FAILED {check}: {what}");
        }
    }

    internal Task WaitAsync(double slots) => Task.Delay(Slot * slots, token);

    /// <summary>Asks once in each L1 slot. Returns whether the condition came to hold in time.</summary>
    internal async Task<bool> UntilAsync(double slots, Func<Task<bool>> holds)
    {
        for (DateTimeOffset end = DateTimeOffset.UtcNow + (Slot * slots); ; await Task.Delay(L1Slot, token))
        {
            try
            {
                if (await holds())
                {
                    return true;
                }
            }
            catch (Exception exception) when (IsSilence(exception))
            {
                // It may answer next time.
            }

            if (DateTimeOffset.UtcNow >= end)
            {
                return false;
            }
        }
    }

    /// <summary>Waits for what the seed cannot go on without.</summary>
    /// <exception cref="SeedEndedException">It has not come in time.</exception>
    internal async Task RequireAsync(Check check, double slots, string claim, Func<Task<bool>> holds)
    {
        if (!await UntilAsync(slots, holds))
        {
            throw new SeedEndedException(check, Invariant($"not within {slots} slots: {claim}"));
        }

        Say(claim);
    }
}
