namespace Cloud.Duties.Alarms;

/// <summary>Hears of each change of an <see cref="AlarmRegistry"/>, in order. It must return quickly.</summary>
public interface IAlarmListener
{
    /// <summary>An alarm became active.</summary>
    /// <param name="alarm">The alarm.</param>
    /// <param name="exception">What led to it, if anything was thrown.</param>
    void OnRaised(Alarm alarm, Exception? exception);

    /// <summary>An alarm was cleared, or its lifetime was found to be over.</summary>
    /// <param name="alarm">The alarm.</param>
    void OnCleared(Alarm alarm);
}
