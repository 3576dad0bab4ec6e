using System.Collections.Immutable;

namespace Cloud.Storage.Rocks;

/// <summary>How to open a <see cref="RocksStore"/>.</summary>
/// <param name="Columns">Each with its own options as RocksDB's text. The first is named <c>default</c>.</param>
/// <param name="Remedy">What an operator is told to do about damage.</param>
internal sealed record RocksOptions(ImmutableArray<(string Name, string Options)> Columns, string Remedy)
{
    /// <summary>Whether to read the folder as it is now, beside the process that owns it.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether a commit waits for the disk. A killed process loses no commit either way.</summary>
    public bool Syncs { get; init; } = true;

    /// <summary>For a store with one column, which is read mostly in ranges.</summary>
    public static RocksOptions OfOneColumn(string remedy) => new([("default", "")], remedy);
}
