using Cloud.Storage;

namespace Cloud.Silo;

/// <summary>The formats of what the processes of a cluster share.</summary>
/// <remarks>
/// Whatever the release before could not read, in the store or in a message, needs a new format. This release reads
/// what all earlier formats have stored, and runs only beside processes of its own.
/// </remarks>
internal static class ClusterFormats
{
    /// <summary>A signed flashblock is in its key's slashing-protection record, as in release 93745d0.</summary>
    internal const int Records = 3;

    /// <summary>A signed flashblock is in a log, and the record has the term of its slot.</summary>
    /// <remarks>In PostgreSQL rows have tails. On Azure the records are in a table.</remarks>
    internal const int Logs = 4;

    /// <summary>The committee decides each chunk by votes and commits, which records and tallies hold.</summary>
    internal const int Votes = 5;

    internal const int Oldest = Records;

    internal const int Newest = StoredFormat.Number;
}
