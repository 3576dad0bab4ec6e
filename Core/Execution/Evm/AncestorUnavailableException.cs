namespace Cloud.Execution.Evm;

/// <summary>BLOCKHASH asked for a block that exists, and this node cannot tell its hash.</summary>
/// <remarks>Zero would be a result that no other node gets, so the execution has none.</remarks>
/// <param name="blockNumber">The block that was asked for.</param>
internal sealed class AncestorUnavailableException(ulong blockNumber)
    : InvalidOperationException($"BLOCKHASH needs the hash of block {blockNumber}, which this node does not have.")
{
    /// <summary>The block that was asked for.</summary>
    public ulong BlockNumber { get; } = blockNumber;
}
