using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>Gives the input of each KECCAK256 by its hash (go-ethereum's keccak256PreimageTracer).</summary>
/// <param name="budget">What may be recorded.</param>
internal sealed class PreimageTracer(TraceBudget budget) : TraceRecorder
{
    private const int EntryBytes = 74;

    private readonly Dictionary<Hash256, byte[]> _preimages = [];

    /// <inheritdoc/>
    public override bool WantsSteps => true;

    /// <inheritdoc/>
    public override void OnStep(in StepInfo step)
    {
        budget.Look();
        if (KeccakInput.Of(in step) is { } input && _preimages.TryAdd(Keccak256.Hash(input), input))
        {
            budget.Take(EntryBytes + (2L * input.Length));
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TraceSubject subject)
    {
        writer.WriteStartObject();
        foreach ((Hash256 hash, byte[] input) in _preimages)
        {
            writer.WritePropertyName(hash.ToString());
            writer.WriteHex(input);
        }

        writer.WriteEndObject();
    }
}
