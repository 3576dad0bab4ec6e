using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;

namespace Cloud.Explorer.Tracing;

/// <summary>Runs several tracers in one execution and gives their results by name (go-ethereum's muxTracer).</summary>
/// <param name="request">Names the tracers.</param>
/// <param name="budget">What all of them together may record.</param>
internal sealed class MuxTracer(TraceRequest request, TraceBudget budget) : TraceRecorder
{
    private readonly TraceRecorder[] _tracers = [.. request.Tracers.Select(inner => Create(inner.Request, budget))];

    /// <inheritdoc/>
    public override bool WantsSteps => Array.Exists(_tracers, static tracer => tracer.WantsSteps);

    /// <inheritdoc/>
    public override void OnEnter(in CallInfo call)
    {
        budget.Look();
        foreach (TraceRecorder tracer in _tracers)
        {
            tracer.OnEnter(in call);
        }
    }

    /// <inheritdoc/>
    public override void OnExit(long gasUsed, ReadOnlySpan<byte> output, bool isReverted, HaltReason halt)
    {
        foreach (TraceRecorder tracer in _tracers)
        {
            tracer.OnExit(gasUsed, output, isReverted, halt);
        }
    }

    /// <inheritdoc/>
    public override void OnStep(in StepInfo step)
    {
        foreach (TraceRecorder tracer in _tracers)
        {
            tracer.OnStep(in step);
        }
    }

    /// <inheritdoc/>
    public override void OnLog(Log log)
    {
        foreach (TraceRecorder tracer in _tracers)
        {
            tracer.OnLog(log);
        }
    }

    /// <inheritdoc/>
    public override void OnSelfDestruct(in Address contract, in Address beneficiary, in UInt256 balance)
    {
        foreach (TraceRecorder tracer in _tracers)
        {
            tracer.OnSelfDestruct(in contract, in beneficiary, in balance);
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartObject();
        for (int i = 0; i < _tracers.Length; i++)
        {
            writer.WritePropertyName(request.Tracers[i].Name);
            _tracers[i].Write(writer, subject);
        }

        writer.WriteEndObject();
    }
}
