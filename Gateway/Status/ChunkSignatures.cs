using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Messages;

namespace Cloud.Gateway.Status;

/// <summary>Lists the signatures about one chunk position that the contract takes as evidence.</summary>
/// <remarks>A proof needs a transaction, and the chunk that contradicts a promise may have none.</remarks>
internal static class ChunkSignatures
{
    /// <summary>Those of every chunk that was at the position, and the votes of the slot's lock.</summary>
    public static SignaturesDocument Of(SlotStore slots, SlotRecord slot, uint index)
    {
        List<SignedDocument> items = [];
        foreach (ChunkRecord chunk in slot.Chunks.Where(chunk => chunk.Index == index))
        {
            foreach ((Statement flashblock, Signature signature) in slots.BodyOf(chunk).Signatures)
            {
                items.Add(Of(flashblock, [signature]));
            }

            if (chunk is { Hash: { } hash, IsSigned: true })
            {
                items.Add(Of(new Statement(Duty.ChunkProposal(slot.Slot, index), hash), [chunk.Signature]));
            }

            if (chunk.Certificate is { } certificate)
            {
                items.Add(Of(certificate.Statement, certificate.Signers.Signatures));
            }
        }

        if (slot.Checkpoint?.Lock is { } votes)
        {
            items.Add(Of(votes.Statement, votes.Signers.Signatures));
        }

        return new SignaturesDocument(slot.Slot, index, [.. items]);
    }

    private static SignedDocument Of(Statement statement, IEnumerable<Signature> signatures)
    {
        Duty duty = statement.Duty;
        return new SignedDocument(
            duty.Kind,
            duty.Kind == MessageKind.Flashblock ? duty.Index : null,
            duty.Kind == MessageKind.ChunkAttestation ? duty.Producer : null,
            duty.Kind is MessageKind.ChunkAttestation or MessageKind.CheckpointAttestation
                ? (int)duty.Attestation
                : null,
            statement.PayloadHash,
            [.. signatures.Select(static signature => (Bytes)signature.ToArray())]);
    }
}
