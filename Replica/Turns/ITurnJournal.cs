namespace Cloud.Replica.Node;

/// <summary>Makes the records of a turn durable. <see cref="TurnQueue"/> answers no input before that.</summary>
internal interface ITurnJournal
{
    /// <summary>Whether records wait to be written.</summary>
    bool HasRecords { get; }

    /// <summary>Writes the waiting records, and completes when they are durable.</summary>
    Task FlushAsync();
}
