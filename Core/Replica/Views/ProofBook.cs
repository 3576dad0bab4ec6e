using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;

namespace Cloud.Replica.Views;

/// <summary>The flashblocks and certificates of blocks in memory, for the duties and for peers. One writer, many readers.</summary>
internal sealed class ProofBook
{
    private readonly ConcurrentDictionary<(ulong Slot, uint Chunk), ImmutableArray<Flashblock>> _chunks = new();
    private readonly Dictionary<(ulong Slot, uint Chunk), ImmutableArray<Flashblock>> _unshown = [];
    private readonly ConcurrentDictionary<Hash256, ChunkCertificate> _certificates = new();
    private readonly ConcurrentDictionary<Hash256, Flashblock> _seals = new();

    internal void Add(Flashblock flashblock, PendingBlock block)
    {
        // The same ones are shown again where their chunk comes back.
        ImmutableArray<Flashblock> known = FlashblocksOf(block.Slot, block.Chunk);
        if (known.Length < block.Flashblocks.Length || known[block.Flashblocks.Length - 1].Payload.Hash != flashblock.Payload.Hash)
        {
            _unshown[(block.Slot, block.Chunk)] = block.Flashblocks;
        }
    }

    /// <summary>The journal has the turn's flashblocks. Before that, an own signature must reach no reader.</summary>
    internal void Show()
    {
        foreach (((ulong, uint) chunk, ImmutableArray<Flashblock> flashblocks) in _unshown)
        {
            _chunks[chunk] = flashblocks;
        }

        _unshown.Clear();
    }

    internal void Add(ChunkCertificate certificate) => _certificates[certificate.ChunkHash] = certificate;

    internal bool IsCertified(Hash256 chunk) => _certificates.ContainsKey(chunk);

    /// <summary>With those of the present turn. For the writer only.</summary>
    internal ImmutableArray<Flashblock> FlashblocksOf(ulong slot, uint chunk) =>
        _unshown.TryGetValue((slot, chunk), out ImmutableArray<Flashblock> all) ? all : ShownOf(slot, chunk);

    internal ImmutableArray<Flashblock> ShownOf(ulong slot, uint chunk) => _chunks.GetValueOrDefault((slot, chunk), []);

    /// <summary>Keeps the flashblock at which an unsigned chunk ends, although it was never shown here.</summary>
    internal bool TryAddSeal(Flashblock flashblock) => _seals.TryAdd(flashblock.Payload.Hash, flashblock);

    internal Flashblock? FindGiving(ulong slot, uint chunk, Hash256 block) => ShownOf(slot, chunk).Concat(_seals.Values)
        .FirstOrDefault(one => one.Payload is var it && (it.Slot, it.Chunk, it.Diff.BlockHash) == (slot, chunk, block));

    internal void ForgetThrough(ulong number, ulong slot)
    {
        foreach ((Hash256 hash, _) in _seals.Where(seal => seal.Value.Payload.Slot < slot))
        {
            _seals.TryRemove(hash, out _);
        }

        foreach (((ulong, uint) chunk, ImmutableArray<Flashblock> shown) in _chunks.Concat(_unshown))
        {
            if (shown[0].Payload.BlockNumber <= number)
            {
                _chunks.TryRemove(chunk, out _);
                _unshown.Remove(chunk);
            }
        }

        foreach (ChunkCertificate certificate in _certificates.Values)
        {
            if (certificate.Slot <= slot)
            {
                _certificates.TryRemove(certificate.ChunkHash, out _);
            }
        }
    }
}
