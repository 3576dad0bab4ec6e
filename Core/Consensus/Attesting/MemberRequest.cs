using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Attesting;

/// <summary>What a validator is asked to sign.</summary>
internal abstract record MemberRequest
{
    private MemberRequest(ulong slot) => Slot = slot;

    public ulong Slot { get; }

    /// <summary>The attestation of a chunk. The verdict is that of an execution besides the builder's.</summary>
    public sealed record Chunk(ChunkProposal Proposal, Hash256 BlockHash, ChunkVerdict Verdict)
        : MemberRequest(Proposal.Header.Slot);

    /// <summary>The attestation of a chunk under construction.</summary>
    public sealed record Flashblock(FlashblockPrefix Prefix) : MemberRequest(Prefix.Slot);
}
