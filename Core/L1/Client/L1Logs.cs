using System.Collections.Immutable;

namespace Cloud.L1.Client;

/// <summary>Events of a contract up to some block.</summary>
/// <param name="To">The last block that they are of; before the end of the range that was asked for where the node gives no more at once.</param>
/// <param name="Logs">The events in the chain's order.</param>
public readonly record struct L1Logs(ulong To, ImmutableArray<L1Log> Logs);
