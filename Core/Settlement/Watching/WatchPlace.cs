using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>How far a watcher has read.</summary>
/// <param name="Position">The last block that it read.</param>
/// <param name="Base">The deepest block that a reorganisation can go back to. It has each block above it.</param>
/// <param name="Finalized">The newest final block; null before the first.</param>
internal sealed record WatchPlace(L1BlockRef Position, L1BlockRef Base, L1BlockRef? Finalized);
