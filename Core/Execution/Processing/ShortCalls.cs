using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Processing;

/// <summary>Runs the calls of one transaction or bundle briefly: from their records, or until they stop.</summary>
/// <param name="records">Made in the same block; null for none.</param>
/// <param name="allowance">The gas, or slow gas, of all calls together that have no record that holds.</param>
internal sealed class ShortCalls(CallRecorder? records = null, long allowance = ShortCalls.Allowance) : ICallRunner
{
    /// <summary>13 ms at 150 Mgas/s. It is gas and not time, so that a simulation stops where a node does.</summary>
    public const long Allowance = 2_000_000;

    private long _left = allowance;

    /// <summary>The <see cref="RecordedCall.Work"/> of the records that were used.</summary>
    public long Repeated { get; private set; }

    public ExecutionResult? Run(VirtualMachine machine, TransactionFields transaction, in Message message)
    {
        if (records?.Find(transaction) is { } call && machine.TryRepeat(call))
        {
            Repeated += call.Work;
            return call.Result;
        }

        return machine.TryExecute(in message, ref _left);
    }
}
