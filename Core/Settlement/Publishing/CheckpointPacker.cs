using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Publishing;

/// <summary>Makes blobs of a certified checkpoint. Pure and deterministic: the same checkpoint with the same certificate gives the same blobs.</summary>
public static class CheckpointPacker
{
    /// <summary>Packs a checkpoint.</summary>
    /// <param name="publication">The checkpoint, with its certificate and its chunks' bodies.</param>
    /// <param name="isStreamed">Whether the blobs are those of a <see cref="CheckpointBody"/>, which are known while the slot is built.</param>
    /// <returns>As few blobs as hold it; or why there are none.</returns>
    public static BlobResult<ImmutableArray<Bytes>> Pack(CheckpointPublication publication, bool isStreamed = false)
    {
        ArgumentNullException.ThrowIfNull(publication);
        if (publication.Certificate is null)
        {
            return Refuse("a quorum's certificate is there");
        }

        ImmutableArray<ChunkData>.Builder chunks = ImmutableArray.CreateBuilder<ChunkData>(publication.Chunks.Length);
        foreach (ChunkProposal chunk in publication.Chunks)
        {
            if (chunk.Bodies is not { } bodies)
            {
                return Refuse("each chunk's transactions are there");
            }

            chunks.Add(new ChunkData(chunk.Header, bodies));
        }

        BlobAttestations attestations = BlobAttestations.From(publication.Certificate);
        CheckpointData data = new(publication.Header, chunks.MoveToImmutable());
        return data.Check() is { } reason
            ? new BlobResult<ImmutableArray<Bytes>>.Refused(reason)
            : (isStreamed ? BegunBody.Pack(data, attestations) : data.ToFrame(attestations)).Encode();
    }

    private static BlobResult<ImmutableArray<Bytes>>.Refused Refuse(string rule) => new(new BlobRefusal.Inconsistent(rule));
}
