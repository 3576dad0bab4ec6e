using System.Text.Json;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Counts how often each opcode runs, and its gas without that of the calls that it makes.</summary>
/// <param name="budget">Bounds the time. What it records does not grow with the transaction.</param>
internal sealed class OpcodeGasTracer(TraceBudget budget) : TraceRecorder
{
    private readonly SortedDictionary<Opcode, (long Count, long Gas)> _opcodes = [];
    private readonly Stack<Frame> _frames = new();
    private readonly LastInstruction _last = new();

    /// <inheritdoc/>
    public override bool WantsSteps => true;

    /// <inheritdoc/>
    public override void OnEnter(in CallInfo call) =>
        _frames.Push(new Frame(call.Gas, call.Kind is CallKind.Create or CallKind.Create2));

    /// <inheritdoc/>
    public override void OnStep(in StepInfo step)
    {
        budget.Look();
        Frame frame = _frames.Peek();
        Settle(frame, step.Gas);
        _last.Note(in step);
        (frame.Last, frame.GasBefore) = (Enum.IsDefined(step.Opcode) ? step.Opcode : null, step.Gas);
    }

    /// <inheritdoc/>
    public override void OnExit(long gasUsed, ReadOnlySpan<byte> output, bool isReverted, HaltReason halt)
    {
        // Neither the gas that a halt burns nor the price of a new contract's code is an opcode's.
        Frame frame = _frames.Pop();
        long deposit = frame.IsCreation && !isReverted ? GasSchedule.CodeDepositByte * output.Length : 0;
        bool halts = halt != HaltReason.None && frame.Last is not null;
        Settle(frame, halts ? frame.GasBefore - _last.Halt(halt).Cost : frame.Given - gasUsed + deposit);
        if (_frames.TryPeek(out Frame? caller))
        {
            caller.GasBefore -= gasUsed;
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartObject();
        writer.WriteHash("transactionHash"u8, subject.Block!.Transactions[subject.Index].Hash);
        writer.WriteStartArray("opcodeGas"u8);
        foreach ((Opcode opcode, (long count, long gas)) in _opcodes)
        {
            writer.WriteStartObject();
            writer.WriteString("opcode"u8, OpcodeNames.InReth(opcode));
            writer.WriteNumber("count"u8, count);
            writer.WriteNumber("gasUsed"u8, gas);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private void Settle(Frame frame, long gasAfter)
    {
        if (frame.Last is { } opcode)
        {
            (long count, long gas) = _opcodes.GetValueOrDefault(opcode);
            _opcodes[opcode] = (count + 1, gas + Math.Max(0, frame.GasBefore - gasAfter));
        }
    }

    private sealed record Frame(long Given, bool IsCreation)
    {
        public Opcode? Last { get; set; }

        public long GasBefore { get; set; }
    }
}
