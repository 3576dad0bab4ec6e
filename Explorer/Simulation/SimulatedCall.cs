using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Explorer.Simulation;

/// <summary>How a call of eth_simulateV1 ended.</summary>
/// <param name="Execution">How it ended.</param>
/// <param name="GasUsed">Gas that it used.</param>
/// <param name="MaxUsedGas">Gas that it used before refunds: a limit below it fails.</param>
/// <param name="Logs">Its logs, with those of transfers where they are wanted.</param>
internal sealed record SimulatedCall(ExecutionResult Execution, ulong GasUsed, ulong MaxUsedGas, ImmutableArray<Log> Logs)
{
    /// <summary>What it returned. A reason to revert belongs to the error.</summary>
    public Bytes Output => Execution is ExecutionResult.Succeeded succeeded ? succeeded.Output : default;
}
