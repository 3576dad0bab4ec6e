namespace Cloud.Consensus.Cluster;

/// <summary>Append-only logs in the store that the silos share. Thread-safe.</summary>
/// <remarks>
/// Of the writes that name one version of a log, at most one succeeds. It is durable when it returns. After an
/// exception it may have happened, or may still happen.
/// </remarks>
internal interface ILogStore
{
    /// <summary>Reads a log, with every write that has returned.</summary>
    Task<StoredLog> ReadAsync(string name);

    /// <summary>Empties a log, and raises its term.</summary>
    /// <returns>The new version; null if the log has another one than that named.</returns>
    Task<string?> BeginAsync(string name, string version, ulong term);

    /// <summary>Adds an entry.</summary>
    /// <returns>The new version; null if the log has another one than that named.</returns>
    Task<string?> AppendAsync(string name, string version, byte[] entry);
}
