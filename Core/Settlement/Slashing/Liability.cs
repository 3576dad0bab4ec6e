using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;

namespace Cloud.Settlement.Slashing;

/// <summary>Whom L1 slashes for a second signed message of the same kind at the same slot and position.</summary>
/// <remarks>
/// Only the producer counts. A quorum breaks <c>attested</c> or <c>locked</c> without a second message of that kind:
/// it passes the slot, or signs the rival as a prefix. The contract takes no stake for either.
/// </remarks>
/// <param name="Slot">The slot.</param>
/// <param name="Producer">Who has signed.</param>
/// <param name="Message">A flashblock, or a chunk's proposal.</param>
public sealed record Liability(ulong Slot, Address Producer, MessageKind Message)
{
    /// <summary>For a valid rung of a proof; null for a status that no stake backs.</summary>
    public static Liability? Of(ProofRung rung) => rung switch
    {
        ProofRung.Preconfirmed { Flashblock.Payload: var one } => new(one.Slot, one.Producer, MessageKind.Flashblock),
        ProofRung.AttestedFlashblock { Certificate: var one } => new(one.Slot, one.Producer, MessageKind.Flashblock),
        ProofRung.Proposed { Chunk.Header: var one } => new(one.Slot, one.Producer, MessageKind.ChunkProposal),
        ProofRung.Attested { Certificate: var one } => new(one.Slot, one.Producer, MessageKind.ChunkProposal),
        _ => null,
    };
}
