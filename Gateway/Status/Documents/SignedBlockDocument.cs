using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema SignedBlock. Chunk and certificate are encoded as in a transaction's proof.</summary>
internal sealed record SignedBlockDocument(
    ulong ChainId, Address Rollup, SignedBlockDocument.Signers Committee, Bytes Chunk, Bytes Certificate)
{
    /// <summary>What the contract's commitment to a committee is computed from.</summary>
    internal sealed record Signers(ulong Epoch, Hash256 Seed, ImmutableArray<Address> Members);
}
