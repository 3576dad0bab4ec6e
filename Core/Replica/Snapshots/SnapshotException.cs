namespace Cloud.Replica.Snapshots;

/// <summary>A snapshot could not be written or used. Existing data and older snapshots are unchanged.</summary>
/// <param name="what">What is wrong, a sentence.</param>
/// <param name="remedy">What to do, a sentence.</param>
/// <param name="inner">The cause, where there is one.</param>
public sealed class SnapshotException(string what, string remedy, Exception? inner = null)
    : IOException($"{what} {remedy}", inner)
{
    /// <summary>What is wrong.</summary>
    public string What { get; } = what;

    /// <summary>What to do.</summary>
    public string Remedy { get; } = remedy;

    /// <summary>Whether a store, a disk or L1 failed, so that the same snapshot may work later.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Describes a failure of a disk or of a blob container.</summary>
    internal static SnapshotException From(Exception failure) => failure switch
    {
        SnapshotException known => known,
        Storage.StorageException storage =>
            new($"{storage.File}: {storage.Rule}", storage.Remedy, storage) { IsTransient = true },
        _ => new(failure.Message, "Check the store of snapshots and the disk, then retry.", failure)
        {
            IsTransient = true,
        },
    };
}
