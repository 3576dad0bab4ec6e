using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;

namespace Cloud.Explorer.Tracing;

/// <summary>Records the tree of calls; how it is told is up to the ones derived from it.</summary>
/// <param name="budget">What may be recorded.</param>
/// <param name="onlyTop">Whether to leave out the calls inside.</param>
/// <param name="withLogs">Whether to record logs.</param>
internal abstract class CallTreeRecorder(TraceBudget budget, bool onlyTop = false, bool withLogs = false) : TraceRecorder
{
    private const int CallBytes = 400;
    private const int LogBytes = 200;

    private readonly Stack<CallNode?> _open = new();
    private int _logs;
    private CallNode? _root;

    /// <summary>The transaction's own call. Every transaction that is included has one.</summary>
    protected CallNode Root => _root ?? throw new InvalidOperationException("Nothing was traced.");

    /// <summary>The call that runs; null where it is not recorded.</summary>
    protected CallNode? Current => _open.Peek();

    /// <summary>The creations that took effect, in order.</summary>
    public IEnumerable<CallNode> Creations()
    {
        Stack<CallNode> open = new([Root]);
        while (open.TryPop(out CallNode? call))
        {
            if (call.HasFailed)
            {
                continue;
            }

            if (call.IsCreation)
            {
                yield return call;
            }

            for (int i = call.Calls.Count - 1; i >= 0; i--)
            {
                open.Push(call.Calls[i]);
            }
        }
    }

    /// <inheritdoc/>
    public sealed override void OnEnter(in CallInfo call)
    {
        budget.Look();
        if (_root is not null && onlyTop)
        {
            _open.Push(null);
            return;
        }

        budget.Take(CallBytes + (2 * call.Input.Length));
        CallNode entered = new(call.Kind, call.From, call.To, call.Value, call.Gas, call.Input.ToArray());
        if (_open.TryPeek(out CallNode? parent) && parent is not null)
        {
            parent.Calls.Add(entered);
        }

        _root ??= entered;
        _open.Push(entered);
    }

    /// <inheritdoc/>
    public sealed override void OnExit(long gasUsed, ReadOnlySpan<byte> output, bool isReverted, HaltReason halt)
    {
        if (_open.Pop() is { } call)
        {
            budget.Take(2 * output.Length);
            call.GasUsed = gasUsed;
            call.Output = output.ToArray();
            call.IsReverted = isReverted;
            call.Halt = halt;
            if (call.HasFailed)
            {
                call.DropLogs();
            }
        }
    }

    /// <inheritdoc/>
    public sealed override void OnLog(Log log)
    {
        if (withLogs && _open.TryPeek(out CallNode? call) && call is not null)
        {
            budget.Take(LogBytes + (2 * log.Data.Length));
            call.Logs.Add((log, _logs++, call.Calls.Count));
        }
    }

    /// <inheritdoc/>
    public sealed override void OnSelfDestruct(in Address contract, in Address beneficiary, in UInt256 balance)
    {
        if (!onlyTop && _open.TryPeek(out CallNode? call) && call is not null)
        {
            budget.Take(CallBytes);
            call.Calls.Add(new CallNode(null, contract, beneficiary, balance, 0, default));
        }
    }

    /// <summary>Gives the transaction's own call what the receipt says of it: the whole gas limit, and the gas used after refunds.</summary>
    protected void CompleteRoot(TraceSubject subject)
    {
        Root.Gas = (long)Math.Min(subject.GasLimit, long.MaxValue);
        Root.GasUsed = (long)subject.Included.GasUsed;
    }
}
