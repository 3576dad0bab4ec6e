using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Publishing;

/// <summary>A checkpoint's body as far as <see cref="EarlyProofs"/> has compressed it, for whoever publishes in this process to go on with. Safe for several threads.</summary>
/// <remarks>Nothing but time depends on it: the same chunks give the same bytes.</remarks>
internal sealed class BegunBody : IDisposable
{
    private static readonly List<BegunBody> All = [];

    private readonly Lock _gate = new();
    private readonly Hash256 _first;
    private readonly List<Hash256> _chunks = [];
    private CheckpointBody? _body = new();

    /// <summary>Begins one. It can be found until it is disposed of.</summary>
    /// <param name="first">Hash of the slot's first chunk.</param>
    internal BegunBody(Hash256 first)
    {
        _first = first;
        lock (All)
        {
            All.Add(this);
        }
    }

    /// <summary>Packs a checkpoint as <see cref="CheckpointBody.Pack"/> does, from where its body was left, if it was begun.</summary>
    internal static BlobFrame Pack(CheckpointData data, BlobAttestations attestations)
    {
        BegunBody? begun;
        lock (All)
        {
            begun = All.Find(body => body._first == data.Chunks[0].Header.Hash);
        }

        return begun?.Complete(data, attestations) ?? CheckpointBody.Pack(data, attestations);
    }

    /// <summary>Adds the next chunk.</summary>
    /// <returns>The blobs that it has filled; none where the body is complete already.</returns>
    internal List<Bytes> Add(ChunkData chunk)
    {
        List<Bytes> filled = [];
        lock (_gate)
        {
            int before = _body?.FullBlobs ?? 0;
            _body?.Add(chunk);
            _chunks.Add(chunk.Header.Hash);
            for (int i = before; i < _body?.FullBlobs; i++)
            {
                filled.Add(_body.FullBlob(i));
            }
        }

        return filled;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (All)
        {
            All.Remove(this);
        }

        lock (_gate)
        {
            _body?.Dispose();
            _body = null;
        }
    }

    /// <summary>Null where the checkpoint does not begin with these chunks, or somebody has completed the body before.</summary>
    private BlobFrame? Complete(CheckpointData data, BlobAttestations attestations)
    {
        lock (_gate)
        {
            if (_body is null || !_chunks.SequenceEqual(data.Chunks.Take(_chunks.Count).Select(static chunk => chunk.Header.Hash)))
            {
                return null;
            }

            using CheckpointBody body = _body;
            _body = null;
            foreach (ChunkData chunk in data.Chunks.AsSpan()[_chunks.Count..])
            {
                body.Add(chunk);
            }

            return body.Complete(data.Header, attestations);
        }
    }
}
