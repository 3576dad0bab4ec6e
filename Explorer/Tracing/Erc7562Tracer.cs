using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Explorer.Tracing;

/// <summary>The call tree with the opcodes, slots and code that each frame used. ERC-4337 bundlers check it.</summary>
/// <remarks>The output is that of go-ethereum's erc7562Tracer; OP-012 and OP-051 are rules of ERC-7562.</remarks>
internal sealed class Erc7562Tracer : CallTracer
{
    private const int EntryBytes = 150;

    private readonly TraceRequest _request;
    private readonly TraceBudget _budget;
    private readonly Dictionary<CallNode, CallActivity> _activities = [];
    private readonly SortedSet<string> _preimages = new(StringComparer.Ordinal);

    /// <summary>Makes a tracer for one transaction or call.</summary>
    public Erc7562Tracer(TraceRequest request, TraceBudget budget)
        : base(request, budget) => (_request, _budget) = (request, budget);

    /// <inheritdoc/>
    public override bool WantsSteps => true;

    /// <inheritdoc/>
    public override void OnStep(in StepInfo step)
    {
        _budget.Look();
        if (Current is not { } call)
        {
            return;
        }

        CallActivity activity = ActivityOf(call);
        FinishLast(activity, in step);
        if (step.Opcode != Opcode.Gas && !(_request.IgnoredOpcodes?.Contains(step.Opcode) ?? IsPlain(step.Opcode)))
        {
            Count(activity.Opcodes, step.Opcode);
        }

        ReadOnlySpan<UInt256> stack = step.Stack;
        activity.Last = (step.Opcode, stack.IsEmpty ? default : stack[^1]);
        switch (step.Opcode)
        {
            case Opcode.SStore when stack.Length >= 1:
                Count(activity.Writes, stack[^1]);
                break;
            case Opcode.TLoad when stack.Length >= 1:
                Count(activity.TransientReads, stack[^1]);
                break;
            case Opcode.TStore when stack.Length >= 1:
                Count(activity.TransientWrites, stack[^1]);
                break;
            case Opcode.Keccak256 when KeccakInput.Of(in step) is { } preimage && _preimages.Add(Hex.Encode(preimage)):
                _budget.Take(2L * preimage.Length);
                break;
            case var opcode when (ReadsCode(opcode) && stack.Length >= 1) || (IsCall(opcode) && stack.Length >= 2):
                Address account = AddressOf(IsCall(opcode) ? stack[^2] : stack[^1]);
                if (activity.CodeSizes.TryAdd(account, (step.CodeSizeOf(in account), opcode)))
                {
                    _budget.Take(EntryBytes);
                }

                break;
            default:
                break;
        }
    }

    /// <inheritdoc/>
    protected override void WriteMore(Utf8JsonWriter writer, CallNode call)
    {
        ActivityOf(call).Write(writer);
        writer.WriteBoolean("outOfGas"u8, call.Halt is HaltReason.OutOfGas or HaltReason.CodeStoreOutOfGas);
        if (call == Root && _preimages.Count > 0)
        {
            writer.WriteStartArray("keccak"u8);
            foreach (string preimage in _preimages)
            {
                writer.WriteStringValue(preimage);
            }

            writer.WriteEndArray();
        }
    }

    private static bool IsCall(Opcode opcode) =>
        opcode is Opcode.Call or Opcode.CallCode or Opcode.DelegateCall or Opcode.StaticCall;

    private static bool ReadsCode(Opcode opcode) =>
        opcode is Opcode.ExtCodeSize or Opcode.ExtCodeCopy or Opcode.ExtCodeHash;

    /// <summary>Stack operations and common arithmetic, which are not counted unless the caller names others.</summary>
    private static bool IsPlain(Opcode opcode) => opcode is (>= Opcode.Push0 and <= Opcode.Swap16) or Opcode.Pop
        or (>= Opcode.Add and <= Opcode.Div) or (>= Opcode.Lt and <= Opcode.Or)
        or Opcode.Not or Opcode.Shl or Opcode.Shr;

    private static Address AddressOf(in UInt256 word)
    {
        Span<byte> bytes = stackalloc byte[UInt256.Length];
        word.WriteBigEndian(bytes);
        return new Address(bytes[^Address.Length..]);
    }

    private CallActivity ActivityOf(CallNode call)
    {
        if (!_activities.TryGetValue(call, out CallActivity? activity))
        {
            _activities.Add(call, activity = new CallActivity());
        }

        return activity;
    }

    /// <summary>Records what is known of an instruction only when the next one begins.</summary>
    private void FinishLast(CallActivity activity, in StepInfo next)
    {
        (Opcode last, UInt256 operand) = activity.Last;
        if (last == Opcode.Gas && !IsCall(next.Opcode))
        {
            // OP-012 allows GAS directly before a call.
            Count(activity.Opcodes, last);
        }
        else if (ReadsCode(last) && (last, next.Opcode) != (Opcode.ExtCodeSize, Opcode.IsZero))
        {
            // OP-051 allows the test whether an account has code.
            _budget.Take(EntryBytes);
            activity.CodeReads.Add(AddressOf(in operand));
        }
        else if (last == Opcode.SLoad && !next.Stack.IsEmpty && !activity.Writes.ContainsKey(operand)
            && activity.Reads.TryAdd(operand, next.Stack[^1]))
        {
            _budget.Take(EntryBytes);
        }
    }

    private void Count<T>(Dictionary<T, int> counts, T key)
        where T : notnull
    {
        if (counts.TryAdd(key, 1))
        {
            _budget.Take(EntryBytes);
        }
        else
        {
            counts[key]++;
        }
    }
}
