namespace Cloud.Execution.State;

/// <summary>The stored state contradicts itself: a node is missing, or a root does not fit.</summary>
/// <param name="message">What was expected and what was found.</param>
public sealed class StateCorruptException(string message)
    : IOException($"{message} {Storage.StorageRemedy.Rebuild}")
{
    /// <summary>What was expected and what was found, without the remedy.</summary>
    public string Rule { get; } = message;

    /// <summary>The state's folder, where opening it failed; else null.</summary>
    public string? Folder { get; internal set; }
}
