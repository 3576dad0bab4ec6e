namespace Cloud.Bench.Realistic;

/// <summary>Finds the highest rate that holds: short trials close in on it, and only a long one counts.</summary>
internal static class RateSearch
{
    internal const int First = 100;

    private const int Least = 25;
    private const double Precision = 1.25;
    private const double StepBack = 0.8;

    // Long enough for the state of its own first transactions to go to disk.
    private const int ShortSeconds = 45;

    /// <param name="seconds">How long the rate must hold.</param>
    /// <param name="attempt">Tries a rate for some seconds.</param>
    /// <returns>Null if no rate holds.</returns>
    internal static async Task<Trial?> FindAsync(int seconds, Func<int, int, Task<Trial>> attempt)
    {
        (int held, int missed) = (0, int.MaxValue);
        for (int rate = First; rate >= Least && missed > held * Precision;)
        {
            Trial trial = await attempt(rate, Math.Min(seconds, ShortSeconds));
            (held, missed) = trial.Miss is null ? (rate, missed) : (held, rate);
            rate = missed == int.MaxValue ? 2 * held : (held + missed) / 2;
        }

        for (int rate = held; rate >= Least; rate = (int)(rate * StepBack))
        {
            if (await attempt(rate, seconds) is { Miss: null } trial)
            {
                return trial;
            }
        }

        return null;
    }
}
