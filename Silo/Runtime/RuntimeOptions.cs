namespace Cloud.Silo.Runtime;

/// <summary>How the process schedules garbage collections. Bound from the section <c>Silo:Runtime</c>.</summary>
internal sealed class RuntimeOptions
{
    public const string Section = $"{SiloOptions.Section}:Runtime";

    /// <summary>False leaves all collections to .NET.</summary>
    public bool Enabled { get; set; } = true;

    /// <summary>Each collection visits all threads, 3 ms with 50 rollups: at 100 ms more requests are slow.</summary>
    public TimeSpan YoungInterval { get; set; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Less allocation leaves too little behind to be worth a pause: an idle process is left alone.</summary>
    public int YoungThresholdMiB { get; set; } = 4;

    /// <summary>When load begins, the heap grows by a quarter every 2 s, and none of that is garbage yet.</summary>
    public TimeSpan FullInterval { get; set; } = TimeSpan.FromSeconds(8);

    /// <summary>A sentence about the first setting that is out of range; null if none is.</summary>
    public string? FindFault() =>
        YoungInterval < TimeSpan.FromMilliseconds(10) || YoungInterval > TimeSpan.FromMinutes(1)
            ? $"{Section}:{nameof(YoungInterval)} must be from 10ms to 1m."
        : YoungThresholdMiB < 1 ? $"{Section}:{nameof(YoungThresholdMiB)} must be at least 1."
        : FullInterval < TimeSpan.FromSeconds(1) ? $"{Section}:{nameof(FullInterval)} must be at least 1s."
        : null;
}
