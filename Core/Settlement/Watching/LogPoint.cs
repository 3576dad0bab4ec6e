namespace Cloud.Settlement.Watching;

/// <summary>A point in the <see cref="WatchLog"/> from which blocks can be replayed.</summary>
/// <param name="Next">Height of the first block that is not applied yet.</param>
/// <param name="State">The contract before that block.</param>
/// <param name="Ordinal">How many blocks before it have logs of the contract.</param>
internal sealed record LogPoint(ulong Next, RollupState State, ulong Ordinal);
