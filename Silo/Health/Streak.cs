namespace Cloud.Silo.Health;

/// <summary>
/// Counts how often a position, such as the slot, has moved while a condition held. Steps are counted and not time,
/// so a clock that stands still or jumps ahead raises no alarm.
/// </summary>
internal sealed class Streak
{
    private ulong? _position;
    private int _steps;

    /// <summary>Records an observation.</summary>
    /// <returns>The steps seen since the condition last did not hold.</returns>
    public int Observe(ulong position, bool holds)
    {
        _steps = !holds ? 0 : _position is { } before && before != position ? _steps + 1 : _steps;
        _position = holds ? position : null;
        return _steps;
    }
}
