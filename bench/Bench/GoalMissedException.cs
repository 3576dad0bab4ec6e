namespace Cloud.Bench;

/// <summary>A subject has measured all, and a figure misses its goal.</summary>
public sealed class GoalMissedException(string message) : Exception(message)
{
    /// <summary>Names all goals that are not met, if there is one.</summary>
    internal static void ThrowUnless(params (bool IsMet, string Goal)[] goals)
    {
        string[] missed = [.. goals.Where(static goal => !goal.IsMet).Select(static goal => goal.Goal)];
        if (missed.Length > 0)
        {
            throw new GoalMissedException($"Missed: {string.Join("; ", missed)}.");
        }
    }
}
