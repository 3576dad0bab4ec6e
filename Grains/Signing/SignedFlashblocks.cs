using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Grains.Signing;

/// <summary>What the newest flashblocks of a key say, for whoever takes its slot over. The last ones are part of each record of the ledger; the others lie in one of their own, which is written once for many.</summary>
/// <remarks>
/// The own record is written before the ledger's leaves something out, and read after it. So whoever reads both has all of them. It holds only what the ledger's record had: what was signed.
/// </remarks>
internal sealed class SignedFlashblocks(IPersistentState<FlashblockShelf> shelf, SigningDomains domains)
{
    /// <summary>Chunks whose flashblocks are kept: the newest, and the one below it, which may not be sealed yet.</summary>
    private const int ChunksKept = 2;

    private const int MaxNewest = 32;

    // What one more write costs the database, as bytes.
    private const int BytesOfWrite = 32 << 10;

    private readonly List<Kept> _all = [];
    private int _shelved;
    private long _rewritten;

    /// <summary>Whether the ledger's record has become long, or its flashblocks have cost more than the own record would: each attestation writes them again, also after the key's slot.</summary>
    internal bool IsLong => _all.Count - _shelved >= MaxNewest || (_rewritten > BytesOfWrite && _rewritten > BytesOfWrite + _all.Sum(static kept => (long)kept.Encoded.Length));

    /// <summary>What goes into the ledger's record, which is about to be written.</summary>
    internal List<byte[]> ToWrite()
    {
        List<byte[]> newest = [.. _all.Skip(_shelved).Select(kept => kept.Encoded)];
        _rewritten += newest.Sum(static encoded => (long)encoded.Length);
        return newest;
    }

    internal IReadOnlyList<FlashblockPayload> Of(ulong slot) => [.. _all.Select(kept => kept.Payload).Where(flashblock => flashblock.Slot == slot)];

    /// <summary>The digest that was signed at a position; null where it is not kept.</summary>
    internal Hash256? FindRoot(Duty duty) => _all.Find(kept => kept.Payload.Statement.Duty == duty) is { } found ? domains.Digest(found.Payload.Statement) : null;

    internal void Add(FlashblockPayload flashblock)
    {
        _all.Add(new Kept(flashblock, flashblock.Encode()));
        (ulong, uint)[] chunks = [.. _all.Select(kept => kept.Chunk).Distinct().OrderDescending().Take(ChunksKept)];
        _shelved -= _all.Take(_shelved).Count(kept => !chunks.Contains(kept.Chunk));
        _all.RemoveAll(kept => !chunks.Contains(kept.Chunk));
    }

    /// <summary>Reads the own record anew. After the ledger's.</summary>
    internal Task ReadAsync() => shelf.ReadStateAsync();

    /// <summary>Begins with what is stored.</summary>
    /// <param name="newest">From the ledger's record.</param>
    internal void Load(List<byte[]> newest)
    {
        _all.Clear();
        foreach (byte[] encoded in shelf.State?.Flashblocks ?? [])
        {
            _all.Add(Read(encoded));
        }

        _shelved = _all.Count;
        HashSet<Hash256> known = [.. _all.Select(kept => kept.Payload.Hash)];
        _all.AddRange(newest.Select(Read).Where(kept => known.Add(kept.Payload.Hash)));
    }

    /// <summary>Takes all that is stored into the own record.</summary>
    internal async Task ShelveAsync()
    {
        _rewritten = 0;
        shelf.State = new FlashblockShelf { Flashblocks = [.. _all.Select(kept => kept.Encoded)] };
        await shelf.WriteStateAsync();
        _shelved = _all.Count;
    }

    private static Kept Read(byte[] encoded) =>
        FlashblockPayload.Decode(encoded) is Decoded<FlashblockPayload>.Ok ok ? new Kept(ok.Value, encoded) : throw new InvalidDataException("The stored signing ledger holds what is no flashblock.");

    /// <summary>Encoded once: it may be written several times.</summary>
    private sealed record Kept(FlashblockPayload Payload, byte[] Encoded)
    {
        public (ulong Slot, uint Index) Chunk => (Payload.Slot, Payload.Chunk);
    }
}
