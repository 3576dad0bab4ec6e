using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Records the parts of a replay that a caller of the trace_ methods asks for.</summary>
/// <param name="parts">What is wanted.</param>
/// <param name="budget">What may be recorded.</param>
internal sealed class ReplayTracer(ReplayParts parts, TraceBudget budget) : TraceRecorder
{
    private readonly FlatCallTracer _calls = new(TraceRequest.Parity, budget);
    private readonly VmTracer? _steps = parts.VmTrace ? new VmTracer(budget, parts.HasCode) : null;

    /// <inheritdoc/>
    public override bool WantsSteps => _steps is not null;

    /// <inheritdoc/>
    public override void OnEnter(in CallInfo call)
    {
        _calls.OnEnter(in call);
        _steps?.OnEnter(in call);
    }

    /// <inheritdoc/>
    public override void OnExit(long gasUsed, ReadOnlySpan<byte> output, bool isReverted, HaltReason halt)
    {
        _calls.OnExit(gasUsed, output, isReverted, halt);
        _steps?.OnExit(gasUsed, output, isReverted, halt);
    }

    /// <inheritdoc/>
    public override void OnStep(in StepInfo step) => _steps?.OnStep(in step);

    /// <inheritdoc/>
    public override void OnSelfDestruct(in Address contract, in Address beneficiary, in UInt256 balance) =>
        _calls.OnSelfDestruct(in contract, in beneficiary, in balance);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartObject();
        writer.WriteHex("output"u8, _calls.Output.Span);
        writer.WritePropertyName("stateDiff"u8);
        if (parts.StateDiff)
        {
            StateDiffJson.Write(writer, subject, [.. _calls.Creations().Select(static creation => creation.To)]);
        }
        else
        {
            writer.WriteNullValue();
        }

        writer.WriteStartArray("trace"u8);
        if (parts.Trace)
        {
            _calls.WriteCalls(writer, subject, withPlace: false);
        }

        writer.WriteEndArray();
        writer.WritePropertyName("vmTrace"u8);
        if (_steps is null)
        {
            writer.WriteNullValue();
        }
        else
        {
            _steps.Write(writer, subject);
        }

        // Reth has this key only in a block's replays. It is released for a single one too.
        if (subject.Block is { } block)
        {
            writer.WriteHash("transactionHash"u8, block.Transactions[subject.Index].Hash);
        }

        writer.WriteEndObject();
    }
}
