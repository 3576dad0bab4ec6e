using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;

namespace Cloud.L1.Sending;

/// <summary>A transaction that posts blobs of a checkpoint before the checkpoint itself, which has more than one transaction has room for.</summary>
/// <remarks>It is a publication of its own: sent, replaced, and sent again after a reorganisation like any other. The contract refuses the checkpoint until all of them are there.</remarks>
/// <param name="Checkpoint">Hash of the checkpoint's header.</param>
/// <param name="Index">Which one, from 1; the checkpoint's own transaction is 0.</param>
public sealed record PublicationPart(Hash256 Checkpoint, int Index)
{
    /// <summary>By what the publisher's ledger knows it, as it knows a checkpoint by its hash.</summary>
    public Hash256 Id
    {
        get
        {
            Span<byte> named = stackalloc byte[Hash256.Length + sizeof(int)];
            Checkpoint.CopyTo(named);
            BinaryPrimitives.WriteInt32BigEndian(named[Hash256.Length..], Index);
            return Keccak256.Hash(named);
        }
    }
}
