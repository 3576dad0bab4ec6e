using Cloud.Protocol.Messages;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Import;

/// <summary>A chunk that was delivered and is on its way through re-execution.</summary>
internal sealed class ChunkWork(ChunkProposal proposal, Hash256 blockHash)
{
    internal ChunkProposal Proposal { get; } = proposal;

    internal ChunkHeader Header => Proposal.Header;

    internal Hash256 BlockHash { get; } = blockHash;

    internal ChunkWorkState State { get; set; }

    /// <summary>When to stop waiting for what is missing.</summary>
    internal DateTimeOffset Deadline { get; set; }

    /// <summary>Until when it waits for flashblocks that are not here; null before it has.</summary>
    internal DateTimeOffset? FlashblocksUntil { get; set; }

    /// <summary>Bodies that are here.</summary>
    internal Dictionary<Hash256, Transaction> Bodies { get; } = [];

    internal bool IsPulling { get; set; }

    internal int Pulls { get; set; }

    internal DateTimeOffset NextPull { get; set; }

    /// <summary>Ends its execution between two transactions. It has no timer, so there is nothing to release.</summary>
    internal CancellationTokenSource? Abort { get; set; }

    /// <summary>Its place among the works.</summary>
    internal Hash256 Key { get; init; }

    internal ChunkOrigin Origin { get; set; }

    /// <summary>Whether it is wanted however late, so that it has no deadline.</summary>
    internal bool IsAgreed => Origin == ChunkOrigin.Agreed;

    /// <summary>What came out; null while it is not known.</summary>
    internal ChunkCheck? Check { get; set; }
}
