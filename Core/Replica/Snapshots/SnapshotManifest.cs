using System.Collections.Immutable;

namespace Cloud.Replica.Snapshots;

/// <summary>What a store says about a snapshot. A reader checks all of it against L1 and the parts.</summary>
/// <param name="Rollup">Address of the rollup's contract.</param>
/// <param name="Checkpoint">Number of the proven checkpoint.</param>
/// <param name="Block">Number of its last block.</param>
/// <param name="PostedIn">The L1 block in which it was posted.</param>
/// <param name="ProvenIn">The L1 block with the proof that ends with it.</param>
/// <param name="CreatedAt">When the snapshot was written.</param>
/// <param name="Parts">Each part's SHA-256 in hexadecimal. Part 0 has the blocks, the others have the state.</param>
public sealed record SnapshotManifest(
    string Rollup,
    ulong Checkpoint,
    ulong Block,
    ulong PostedIn,
    ulong ProvenIn,
    DateTimeOffset CreatedAt,
    ImmutableArray<string> Parts)
{
    /// <summary>The checkpoint's header, since L1 need not show it. Null in snapshots of earlier releases.</summary>
    public string? Header { get; init; }
}
