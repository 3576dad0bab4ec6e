using System.Text.Json;

namespace Cloud.L1.JsonRpc;

/// <summary>What one of several servers has said. It is compared with the others before the caller gets it.</summary>
/// <param name="Value">The result; undefined after a failure.</param>
/// <param name="Failure">Null if there is a result.</param>
internal readonly record struct ServerAnswer(JsonElement Value, L1Failure? Failure = null)
{
    /// <summary>Whether every server would say the same.</summary>
    public bool IsFinal => Failure is null or L1Failure.Refused { IsVerdict: true };

    /// <summary>Whether a node may have carried out a call that gave no answer.</summary>
    public bool IsLost => Failure is not (null or L1Failure.Refused { IsInconclusive: false });
}
