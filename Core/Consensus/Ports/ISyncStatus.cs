namespace Cloud.Consensus.Ports;

/// <summary>What other processes may know that this one does not. Thread-safe.</summary>
internal interface ISyncStatus
{
    /// <summary>Whether the replica has had, once since the start, what others know of the running slots.</summary>
    bool HasCaughtUp { get; }

    /// <summary>Whether this installation has no other process, not even one that is down.</summary>
    bool IsOnlyProcess { get; }

    /// <summary>The latest time at which a client of any process may have waited for the next block.</summary>
    DateTimeOffset AwaitedAt { get; }
}
