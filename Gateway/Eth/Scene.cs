using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;

namespace Cloud.Gateway.Eth;

/// <summary>A block, and the state after it: where calls run.</summary>
/// <param name="Header">The header of the block that gave the state.</param>
/// <param name="State">The state after it.</param>
/// <param name="Block">What the EVM sees: that block, or the one that comes next.</param>
/// <param name="Rules">The rules in force.</param>
internal sealed record Scene(BlockHeader Header, IStateReader State, BlockContext Block, ForkRules Rules)
{
    /// <summary>A lower base fee that a call may offer instead of the block's, in wei; null for none.</summary>
    public UInt256? LeastBaseFee { get; init; }
}
