namespace Cloud.Duties.Alarms;

/// <summary>An alarm that is active.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Subject">Tells alarms of one kind apart, such as a key's address; may be empty.</param>
/// <param name="Cause">What is wrong, as it was last reported. One line without control characters.</param>
/// <param name="Remedy">What to do. One line without control characters.</param>
/// <param name="Since">When it became active.</param>
public sealed record Alarm(AlarmKind Kind, string Subject, string Cause, string Remedy, DateTimeOffset Since);
