using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Processing;

/// <summary>Takes the place of <see cref="VirtualMachine.Execute"/> for signed transactions.</summary>
/// <remarks>Checks, nonce, authorizations, fees and the receipt are not part of it, and always run as usual.</remarks>
internal interface ICallRunner
{
    /// <returns>Null if the call was stopped.</returns>
    ExecutionResult? Run(VirtualMachine machine, TransactionFields transaction, in Message message);
}
