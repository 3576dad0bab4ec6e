using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;

namespace Cloud.Protocol.Messages;

/// <summary>The part of a lock vote that names the checkpoint's blobs.</summary>
/// <param name="Blobs">The blobs, as the voter has packed them.</param>
/// <param name="Signature">The voter's signature of <see cref="LockedBlobs.MessageOf"/>.</param>
public sealed record DataVote(LockedBlobs Blobs, Signature Signature)
{
    /// <summary>Reads the optional last item of a lock vote.</summary>
    internal static DataVote? ReadIfPresent(ref FieldReader outer)
    {
        if (outer.IsAtEnd)
        {
            return null;
        }

        FieldReader fields = outer.List("data");
        LockedBlobs? blobs = LockedBlobs.Read(ref fields);
        Signature signature = fields.Signature("dataSignature");
        fields.End("data");
        return fields.Failed ? null : new DataVote(blobs!, signature);
    }

    internal void Write(RlpWriter writer)
    {
        int list = writer.BeginList();
        Blobs.Write(writer);
        writer.Write(Signature);
        writer.EndList(list);
    }
}
