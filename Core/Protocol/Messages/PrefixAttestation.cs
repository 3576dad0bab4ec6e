using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;

namespace Cloud.Protocol.Messages;

/// <summary>The part of a chunk's attestation that attests the checkpoint of the slot up to that chunk.</summary>
/// <param name="CheckpointHash">That checkpoint, <see cref="CheckpointHeader.Hash"/>.</param>
/// <param name="Signature">The member's signature of it, in the kind of <see cref="PrefixKinds.EndingWith"/>.</param>
public sealed record PrefixAttestation(Hash256 CheckpointHash, Signature Signature)
{
    /// <summary>Reads the optional last item of a chunk's attestation.</summary>
    internal static PrefixAttestation? ReadIfPresent(ref FieldReader outer)
    {
        if (outer.IsAtEnd)
        {
            return null;
        }

        FieldReader fields = outer.List("prefix");
        Hash256 hash = fields.Hash("checkpointHash");
        Signature signature = fields.Signature("prefixSignature");
        fields.End("prefix");
        return fields.Failed ? null : new PrefixAttestation(hash, signature);
    }

    internal Statement StatementAt(ulong slot, uint chunk) =>
        new(Duty.CheckpointAttestation(slot, PrefixKinds.EndingWith(chunk)), CheckpointHash);

    internal void Write(RlpWriter writer)
    {
        int list = writer.BeginList();
        writer.Write(CheckpointHash);
        writer.Write(Signature);
        writer.EndList(list);
    }
}
