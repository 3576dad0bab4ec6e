using System.Text.Json.Serialization;
using Cloud.Replica.ForkChoice;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Commit.</summary>
internal sealed record CommitDocument(DateTimeOffset At)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProofLinkDocument? Proof { get; init; }
}

/// <summary>Schema CommitEvent.</summary>
internal sealed record CommitEventDocument(BlockId From, BlockId To, DateTimeOffset At);
