using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Processing;

/// <summary>Runs calls to their end, and keeps a record of each.</summary>
internal sealed class CallRecorder : ICallRunner
{
    private readonly Dictionary<TransactionFields, RecordedCall> _calls = new(ReferenceEqualityComparer.Instance);

    /// <summary>The <see cref="RecordedCall.Work"/> of all.</summary>
    public long Work { get; private set; }

    public RecordedCall? Find(TransactionFields transaction) => _calls.GetValueOrDefault(transaction);

    public ExecutionResult Run(VirtualMachine machine, TransactionFields transaction, in Message message)
    {
        RecordedCall call = machine.Record(message);
        _calls[transaction] = call;
        Work += call.Work;
        return machine.TryRepeat(call) ? call.Result : throw new InvalidOperationException("A record is not true.");
    }
}
