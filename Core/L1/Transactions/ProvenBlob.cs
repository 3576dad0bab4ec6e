using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Transactions;

/// <summary>What goes with a blob in a transaction.</summary>
/// <param name="Commitment">KZG commitment, 48 bytes.</param>
/// <param name="CellProofs">128 proofs of 48 bytes, verified.</param>
/// <param name="VersionedHash">What L1 calls the blob.</param>
public sealed record ProvenBlob(Bytes Commitment, Bytes CellProofs, Hash256 VersionedHash);
