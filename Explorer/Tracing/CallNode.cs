using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Explorer.Tracing;

/// <summary>A call, a creation or a self-destruction in the tree of a transaction's calls.</summary>
/// <param name="kind">What it is; null for a self-destruction.</param>
/// <param name="from">Who calls, or destroys itself.</param>
/// <param name="to">Who is called or created, or gets the balance.</param>
/// <param name="value">Wei that go along.</param>
/// <param name="gas">Gas that it gets.</param>
/// <param name="input">Call data or init code.</param>
internal sealed class CallNode(CallKind? kind, Address from, Address to, UInt256 value, long gas, Bytes input)
{
    public CallKind? Kind => kind;

    public Address From => from;

    public Address To => to;

    public UInt256 Value => value;

    public long Gas { get; set; } = gas;

    public long GasUsed { get; set; }

    public Bytes Input => input;

    public Bytes Output { get; set; }

    public bool IsReverted { get; set; }

    public HaltReason Halt { get; set; }

    public bool HasFailed => IsReverted || Halt != HaltReason.None;

    public bool IsCreation => kind is CallKind.Create or CallKind.Create2;

    /// <summary>What it called in turn, in order.</summary>
    public List<CallNode> Calls { get; } = [];

    /// <summary>Its logs, each with its index in the transaction and how many calls came before it.</summary>
    public List<(Log Log, int Index, int Position)> Logs { get; } = [];

    /// <summary>What failed has logged nothing, nor has anything below it.</summary>
    public void DropLogs()
    {
        Logs.Clear();
        foreach (CallNode call in Calls)
        {
            call.DropLogs();
        }
    }
}
