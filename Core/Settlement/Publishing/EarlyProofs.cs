using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Transactions;
using Cloud.L1.Work;

namespace Cloud.Settlement.Publishing;

/// <summary>Proves a slot's blobs while it is built, each as soon as it is full. Not safe for several threads.</summary>
/// <remarks>Nobody depends on it: who publishes finds the proofs in <see cref="KnownBlobs"/>, or makes them.</remarks>
public sealed class EarlyProofs : IDisposable
{
    // Until these tables are made, a proof takes three times the CPU.
    private static readonly Lazy<Task> Tables = new(static () => BackgroundWork.RunAsync(static () =>
    {
        Kzg.EnsureTables();
        return true;
    }));

    private readonly Queue<ChunkData> _waiting = [];
    private BegunBody? _body;

    // Its checkpoint may be packed only when the next slot has begun.
    private BegunBody? _bodyBefore;
    private ChunkData? _last;
    private long _bytes;

    /// <summary>Takes the next chunk of the chain. Where it does not follow the one before, its slot's blobs are left to whoever publishes.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <returns>A task for each blob that it has filled.</returns>
    public IReadOnlyList<Task<Hash256>> Add(ChunkData chunk)
    {
        ArgumentNullException.ThrowIfNull(chunk);
        bool follows = _last is { Header: { } before } && before.Slot == chunk.Header.Slot && before.Index + 1 == chunk.Header.Index && before.Block.ComputeHash() == chunk.Header.Block.ParentHash;
        if (!follows)
        {
            _bodyBefore?.Dispose();
            _waiting.Clear();
            (_bodyBefore, _body, _last, _bytes) = (_body, null, null, 0);
            if (chunk.Header.Index > 0)
            {
                return [];
            }
        }

        _last = chunk;
        _waiting.Enqueue(chunk);
        _bytes += chunk.Transactions.Sum(static transaction => (long)transaction.Length);

        // A compressor takes megabytes and milliseconds to begin, and a quiet slot fills no blob.
        if (_bytes < BlobFrame.BlobCapacity / 2)
        {
            return [];
        }

        _body ??= new BegunBody(_waiting.Peek().Header.Hash);
        List<Task<Hash256>> begun = [];
        while (_waiting.TryDequeue(out ChunkData? next))
        {
            begun.AddRange(_body.Add(next).Select(ProveAsync));
        }

        return begun;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _body?.Dispose();
        _bodyBefore?.Dispose();
    }

    private static async Task<Hash256> ProveAsync(Bytes blob)
    {
        await Tables.Value.ConfigureAwait(false);
        return (await BlobSidecarBuilder.ProveAsync(blob, CancellationToken.None).ConfigureAwait(false)).VersionedHash;
    }
}
