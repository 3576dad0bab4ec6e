using Cloud.Execution.Evm.Journal;

namespace Cloud.Execution.Evm;

/// <summary>A transaction's call as it ran on one state of a block.</summary>
/// <remarks>
/// In one block, a transaction's call depends only on the values that it reads. So wherever those are the same, the
/// record is as good as an execution.
/// </remarks>
/// <param name="Result">How it ended.</param>
/// <param name="Effects">What it has read and changed.</param>
/// <param name="SlowGas">With that of all its code, as if the block had run none before.</param>
/// <param name="ProverGas">The same.</param>
/// <param name="Work">Its gas or its slow gas, whichever is more.</param>
internal sealed record RecordedCall(
    ExecutionResult Result, CallEffects Effects, long SlowGas, long ProverGas, long Work);
