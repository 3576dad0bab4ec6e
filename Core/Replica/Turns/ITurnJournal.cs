namespace Cloud.Replica.Turns;

/// <summary>Stores the records of a turn. <see cref="TurnQueue"/> answers no input before that.</summary>
internal interface ITurnJournal
{
    /// <summary>Whether records wait to be written.</summary>
    bool HasRecords { get; }

    /// <summary>Writes the waiting records, and waits for the disk if one of them needs that.</summary>
    Task FlushAsync();
}
