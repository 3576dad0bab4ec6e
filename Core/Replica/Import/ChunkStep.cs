using System.Collections.Immutable;
using Cloud.Execution.Verification;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;

namespace Cloud.Replica.Import;

/// <summary>What follows for a delivered chunk.</summary>
internal abstract record ChunkStep
{
    /// <summary>Something is missing that will come by itself.</summary>
    internal sealed record Wait : ChunkStep
    {
        internal static readonly Wait Instance = new();
    }

    /// <summary>Flashblocks of it are not here yet.</summary>
    internal sealed record AwaitFlashblocks : ChunkStep
    {
        internal static readonly AwaitFlashblocks Instance = new();
    }

    /// <summary>These transactions are nowhere here.</summary>
    internal sealed record Pull(ImmutableArray<Hash256> Hashes) : ChunkStep;

    /// <summary>All is here to execute it.</summary>
    internal sealed record Execute(VerificationRequest Request, ExecutedBlock Parent) : ChunkStep;

    /// <summary>It was executed and holds: the chain may take it.</summary>
    internal sealed record Accept(ExecutedBlock Block) : ChunkStep;

    /// <summary>It does not hold, or cannot be judged.</summary>
    internal sealed record Reject(ChunkVerdict Verdict, string? Detail, ReexecutionFault? Fault = null) : ChunkStep;
}
