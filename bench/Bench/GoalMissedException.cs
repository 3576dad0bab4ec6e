namespace Cloud.Bench;

/// <summary>A subject has measured all, and a figure misses its goal.</summary>
public sealed class GoalMissedException(string message) : Exception(message);
