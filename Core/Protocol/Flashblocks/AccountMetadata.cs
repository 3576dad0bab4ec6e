using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Flashblocks;

/// <summary>An account after a flashblock that changed it (flashblocks 1.1).</summary>
/// <param name="Address">The account.</param>
/// <param name="Balance">Its balance in wei.</param>
/// <param name="Nonce">Its nonce.</param>
/// <param name="Code">Its code, where it was created here; otherwise null.</param>
/// <param name="StorageSlots">Changed slots in ascending order.</param>
public sealed record AccountMetadata(Address Address, UInt256 Balance, ulong Nonce, Bytes? Code, ImmutableArray<KeyValuePair<UInt256, UInt256>> StorageSlots);
