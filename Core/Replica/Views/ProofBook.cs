using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;

namespace Cloud.Replica.Views;

/// <summary>Signed messages about blocks in memory, so that what a status says can be shown. One writer, many readers.</summary>
internal sealed class ProofBook
{
    // By height, in the order in which they were shown: of a chunk that was given up and of the one in its place.
    private readonly ConcurrentDictionary<ulong, ImmutableList<Flashblock>> _flashblocks = new();
    private readonly ConcurrentDictionary<(ulong Slot, uint Chunk), ImmutableArray<Flashblock>> _chunks = new();
    private readonly Dictionary<(ulong Slot, uint Chunk), ImmutableArray<Flashblock>> _unshown = [];
    private readonly ConcurrentDictionary<Hash256, ChunkCertificate> _certificates = new();
    private readonly ConcurrentDictionary<Hash256, Flashblock> _seals = new();
    private readonly ConcurrentDictionary<Hash256, L1Proof> _landed = new();

    private readonly ConcurrentDictionary<ulong, (CheckpointHeader Header, Signature? Signature)> _checkpoints = new();

    /// <summary>A slot's checkpoint; one that is on L1 takes the place of one that was only proposed.</summary>
    internal void Add(CheckpointHeader header, Signature? signature)
    {
        Signature? known = _checkpoints.TryGetValue(header.Slot, out (CheckpointHeader Header, Signature? Signature) before) && before.Header == header ? before.Signature : null;
        _checkpoints[header.Slot] = (header, signature ?? known);
    }

    internal (CheckpointHeader Header, Signature? Signature)? CheckpointOf(ulong slot) =>
        _checkpoints.TryGetValue(slot, out (CheckpointHeader Header, Signature? Signature) found) ? found : null;

    internal void Add(Flashblock flashblock, PendingBlock block)
    {
        _flashblocks[block.Number] = _flashblocks.GetValueOrDefault(block.Number, []).Add(flashblock);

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

    internal void Add(ChainEffect.Reached reached)
    {
        foreach (ChainChunk chunk in reached.Chunks)
        {
            foreach (L1Proof proof in reached.Proofs)
            {
                if (proof.LastBlock >= chunk.Block.Number)
                {
                    _landed[chunk.Block.Hash] = proof;
                    break;
                }
            }
        }
    }

    internal ChunkCertificate? CertificateOf(in Hash256 chunkHash) => _certificates.GetValueOrDefault(chunkHash);

    internal L1Proof? LandingOf(in Hash256 blockHash) => _landed.TryGetValue(blockHash, out L1Proof proof) ? proof : null;

    /// <summary>The flashblock of a block that holds a transaction.</summary>
    internal Flashblock? FlashblockWith(ulong number, in Hash256 transaction)
    {
        foreach (Flashblock flashblock in _flashblocks.GetValueOrDefault(number, []))
        {
            foreach (Bytes raw in flashblock.Payload.Diff.Transactions)
            {
                if (Keccak256.Hash(raw.Span) == transaction)
                {
                    return flashblock;
                }
            }
        }

        return null;
    }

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

        foreach (ulong at in _flashblocks.Keys)
        {
            if (at <= number)
            {
                _flashblocks.TryRemove(at, out _);
            }
        }

        foreach (ChunkCertificate certificate in _certificates.Values)
        {
            if (certificate.Slot <= slot)
            {
                _certificates.TryRemove(certificate.ChunkHash, out _);
            }
        }

        foreach (ulong old in _checkpoints.Keys)
        {
            if (old <= slot)
            {
                _checkpoints.TryRemove(old, out _);
            }
        }

        foreach ((Hash256 block, L1Proof proof) in _landed)
        {
            if (proof.LastBlock <= number)
            {
                _landed.TryRemove(block, out _);
            }
        }
    }
}
