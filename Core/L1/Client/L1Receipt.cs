using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Client;

/// <summary>What became of a transaction in a block.</summary>
/// <param name="TransactionHash">The transaction.</param>
/// <param name="Succeeded">False for a transaction that was mined and reverted.</param>
/// <param name="BlockNumber">Height of the block.</param>
/// <param name="BlockHash">Hash of the block.</param>
/// <param name="GasUsed">Execution gas.</param>
/// <param name="EffectiveGasPrice">Wei paid for a unit of execution gas.</param>
/// <param name="BlobGasUsed">Blob gas; 0 without blobs.</param>
/// <param name="ContractAddress">The contract that it created.</param>
/// <param name="Logs">Its events in order.</param>
public sealed record L1Receipt(
    Hash256 TransactionHash,
    bool Succeeded,
    ulong BlockNumber,
    Hash256 BlockHash,
    ulong GasUsed,
    UInt256 EffectiveGasPrice,
    ulong BlobGasUsed,
    Address? ContractAddress,
    ImmutableArray<L1Log> Logs)
{
    /// <summary>Wei for a unit of blob gas, as the node says. Anvil's is wrong, so prefer the blob schedule.</summary>
    public UInt256 BlobGasPrice { get; init; }
}
