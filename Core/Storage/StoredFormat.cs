namespace Cloud.Storage;

/// <summary>The format of a data folder, and of a cluster's database and messages.</summary>
internal static class StoredFormat
{
    /// <summary>The only one that this release uses. All changes between two releases share a number.</summary>
    internal const int Number = 6;
}
