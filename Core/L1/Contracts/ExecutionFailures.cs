using Cloud.L1.JsonRpc;

namespace Cloud.L1.Contracts;

/// <summary>Tells a call that failed in the EVM from a node that failed to run it.</summary>
public static class ExecutionFailures
{
    private const long RevertCode = 3;

    // Only a revert has an error code of its own. These are parts of what geth, reth, anvil and Nethermind say.
    private static readonly string[] Words =
    [
        "revert", "out of gas", "gas required exceeds", "intrinsic gas", "invalid opcode", "invalid jump",
        "stack underflow", "stack limit", "write protection", "out of bounds", "execution failed", "EVM error",
        "VM execution error",
    ];

    /// <summary>Finds the EVM's failure in the failure of a simulation.</summary>
    /// <param name="failure">Why <c>eth_call</c> or <c>eth_estimateGas</c> gave no result.</param>
    /// <returns>The node's refusal where the call reverted or halted; null for every other failure.</returns>
    public static L1Failure.Refused? In(L1Failure failure) =>
        failure is L1Failure.Refused refused
        && (refused.Code == RevertCode
            || Words.Any(word => refused.Reason.Contains(word, StringComparison.OrdinalIgnoreCase)))
            ? refused
            : null;
}
