using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Records the instructions of each call as a tree, for the <c>vmTrace</c> of the trace_ methods.</summary>
/// <remarks>
/// The values are reth's, which differ from OpenEthereum's: <c>used</c> and <c>mem</c> are the gas and the whole
/// memory before an instruction, and <c>store</c> is always null.
/// </remarks>
/// <param name="budget">What may be recorded.</param>
/// <param name="hasCode">Whether each call shows its code.</param>
internal sealed class VmTracer(TraceBudget budget, bool hasCode) : TraceRecorder
{
    // About what an instruction and a word of the stack take in the answer.
    private const int StepBytes = 130;
    private const int WordBytes = 70;

    private readonly Stack<Call> _open = new();
    private readonly LastInstruction _last = new();
    private Call? _root;

    /// <inheritdoc/>
    public override bool WantsSteps => true;

    /// <inheritdoc/>
    public override void OnEnter(in CallInfo call)
    {
        Call entered = new(call.To, call.Gas, call.Kind is CallKind.Create or CallKind.Create2, call.Value.IsZero);
        if (_open.TryPeek(out Call? caller))
        {
            caller.Steps[^1].Inner = entered;
        }

        _root ??= entered;
        _open.Push(entered);
    }

    /// <inheritdoc/>
    public override void OnStep(in StepInfo step)
    {
        budget.TakeStep(StepBytes + (step.Pushes * WordBytes) + (2L * step.Memory.Length));
        List<Step> steps = _open.Peek().Steps;
        Bytes memory = default;
        if (steps is [.., var last])
        {
            memory = last.Memory;
            last.Cost += last.Gas - step.Gas;
            last.Pushed = Calls(last.Opcode) ? last.Pushed : TopOf(step.Stack, last.Pushes);
        }

        // reth looks at the stack before a call's result is on it.
        bool takesArguments = Calls(step.Opcode) && step.Halt == HaltReason.None;
        _last.Note(in step);
        steps.Add(new Step(step.Pc, step.Opcode, step.Gas, step.Pushes)
        {
            Memory = step.Memory.SequenceEqual(memory.Span) ? memory : Bytes.CopyOf(step.Memory),
            Pushed = TopOf(takesArguments ? step.Stack[..^step.Pops] : step.Stack, step.Pushes),
        });
    }

    /// <inheritdoc/>
    public override void OnExit(long gasUsed, ReadOnlySpan<byte> output, bool isReverted, HaltReason halt)
    {
        Call call = _open.Pop();
        if (call.Steps is [.., var last])
        {
            // Neither the gas that a halt burns nor the price of a new contract's code is an instruction's.
            long deposit = call.IsCreation && !isReverted ? GasSchedule.CodeDepositByte * output.Length : 0;
            (last.Cost, last.Pushed) = halt == HaltReason.None
                ? (last.Gas - (call.Gas - gasUsed + deposit), last.Pushed)
                : _last.Halt(halt);
        }

        // The cost of a call has all the gas that it passes on, also what comes back.
        if (_open.TryPeek(out Call? caller))
        {
            caller.Steps[^1].Cost = call.Gas - gasUsed;
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject) =>
        Write(writer, subject, _root ?? throw new InvalidOperationException("Nothing was traced."));

    private static bool Calls(Opcode opcode) => opcode
        is Opcode.Call or Opcode.CallCode or Opcode.DelegateCall or Opcode.StaticCall
        or Opcode.Create or Opcode.Create2;

    private static UInt256[] TopOf(ReadOnlySpan<UInt256> stack, int count) =>
        stack[Math.Max(0, stack.Length - count)..].ToArray();

    private void Write(Utf8JsonWriter writer, TraceSubject subject, Call call)
    {
        writer.WriteStartObject();
        bool exists = subject.Before.TryGetAccount(call.Code, out Account account);
        writer.WriteHex("code"u8, exists && hasCode ? subject.CodeOf(account.CodeHash).Span : default);
        writer.WriteStartArray("ops"u8);

        // Code that stops at once looks like no code.
        foreach (Step step in call.Steps is [{ Opcode: Opcode.Stop }] ? [] : call.Steps)
        {
            writer.WriteStartObject();
            writer.WriteNumber("cost"u8, step.Cost);
            WriteEffects(writer, step);
            writer.WriteNumber("pc"u8, step.Pc);
            writer.WritePropertyName("sub"u8);
            if (step.Inner is { } inner && !(inner.IsFree && subject.Precompiles.Contains(inner.Code)))
            {
                Write(writer, subject, inner);
            }
            else
            {
                writer.WriteNullValue();
            }

            writer.WriteString("op"u8, OpcodeNames.InReth(step.Opcode));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private static void WriteEffects(Utf8JsonWriter writer, Step step)
    {
        writer.WriteStartObject("ex"u8);
        writer.WriteNumber("used"u8, step.Gas);
        writer.WriteStartArray("push"u8);
        foreach (UInt256 word in step.Pushed)
        {
            writer.WriteQuantity(in word);
        }

        writer.WriteEndArray();
        writer.WriteStartObject("mem"u8);
        writer.WriteNumber("off"u8, step.Memory.Length);
        writer.WriteHex("data"u8, step.Memory.Span);
        writer.WriteEndObject();
        writer.WriteNull("store"u8);
        writer.WriteEndObject();
    }

    /// <summary>A call of the code at an address, with its gas. A free one carries no value.</summary>
    private sealed record Call(Address Code, long Gas, bool IsCreation, bool IsFree)
    {
        public List<Step> Steps { get; } = [];
    }

    private sealed record Step(int Pc, Opcode Opcode, long Gas, int Pushes)
    {
        public required Bytes Memory { get; init; }

        public required UInt256[] Pushed { get; set; }

        public long Cost { get; set; }

        public Call? Inner { get; set; }
    }
}
