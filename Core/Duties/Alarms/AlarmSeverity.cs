namespace Cloud.Duties.Alarms;

/// <summary>What an alarm means for the node's readiness.</summary>
public enum AlarmSeverity
{
    /// <summary>The node still preconfirms. Readiness stays 200 and says <c>degraded</c>.</summary>
    Degraded,

    /// <summary>The node cannot preconfirm, or must not be believed. Readiness is 503.</summary>
    NotReady,
}
