using System.Collections.Immutable;
using System.Diagnostics;
using System.IO.Compression;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Signing;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Consensus.Cluster;

/// <summary>A key's flashblocks of one slot in the shared store: one conditional append for each.</summary>
/// <remarks>
/// A writer appends only to the version that it has read whole, so two activations never give one position to two
/// payloads. The key's even slots take turns in one stored log, and its odd slots in another. A log's term only rises,
/// so a writer that stood still finds its slot gone, and never empty.
/// </remarks>
internal sealed class SharedLog(ILogStore store, Address rollup, Address key, ulong slot, DutyRunner duties)
    : IFlashblockLog
{
    private const int Attempts = 3;

    // The fastest levels remove what matters: the zeros of the logs bloom are a third of a small flashblock.
    private const int Quality = 1;
    private const int Window = 16;

    private readonly string _name = $"{rollup}-{key}-{slot % 2}".ToLowerInvariant();

    // Null before the first read, and after a write that did not succeed.
    private Known? _known;

    /// <summary>0 is a log that was never begun. The number after a slot's own marks its end.</summary>
    private ulong Term => slot + 1;

    public async Task<IReadOnlyList<FlashblockPayload>?> ReadAsync()
    {
        Known known = await LoadAsync();
        return known.Term == Term ? [.. known.Flashblocks.Values] : null;
    }

    public async Task<bool> BeginAsync() => await RaiseAsync(Term) == Term;

    public Task EndAsync() => RaiseAsync(Term + 1);

    public async Task<string?> AppendAsync(FlashblockPayload payload)
    {
        using Activity? span = duties.Trace(DutyKind.Append, slot);
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            Known known = _known ?? await LoadAsync();
            if (known.Term != Term)
            {
                return $"{payload.Statement.Duty}: the key's term in that slot has ended.";
            }

            if (known.Flashblocks.TryGetValue((payload.Chunk, payload.Index), out FlashblockPayload? there))
            {
                return there.Hash == payload.Hash
                    ? null
                    : $"{payload.Statement.Duty}: the key has another one there, {there.Hash}.";
            }

            _known = null;
            if (await store.AppendAsync(_name, known.Version, Pack(payload)) is { } version)
            {
                _known = new Known(Term, version, known.Flashblocks.Add((payload.Chunk, payload.Index), payload));
                return null;
            }
        }

        throw Contended();
    }

    private static byte[] Pack(FlashblockPayload payload)
    {
        byte[] encoded = payload.Encode();
        byte[] packed = new byte[BrotliEncoder.GetMaxCompressedLength(encoded.Length)];
        return BrotliEncoder.TryCompress(encoded, packed, out int length, Quality, Window)
            ? packed[..length]
            : throw new InvalidOperationException("A flashblock could not be compressed.");
    }

    private static FlashblockPayload Unpack(byte[] entry)
    {
        using BrotliStream packed = new(new MemoryStream(entry), CompressionMode.Decompress);
        using MemoryStream encoded = new();
        packed.CopyTo(encoded);
        return FlashblockPayload.Decode(encoded.ToArray()) is Decoded<FlashblockPayload>.Ok ok
            ? ok.Value
            : throw new InvalidDataException("The stored log holds what is no flashblock.");
    }

    /// <returns>The log's term, which is at least that.</returns>
    private async Task<ulong> RaiseAsync(ulong term)
    {
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            Known known = _known ?? await LoadAsync();
            if (known.Term >= term)
            {
                return known.Term;
            }

            _known = null;
            if (await store.BeginAsync(_name, known.Version, term) is { } version)
            {
                _known = new Known(term, version, Known.None);
                return term;
            }
        }

        throw Contended();
    }

    private async Task<Known> LoadAsync()
    {
        StoredLog stored = await store.ReadAsync(_name);
        IEnumerable<FlashblockPayload> flashblocks = stored.Term == Term ? stored.Entries.Select(Unpack) : [];
        return _known = new Known(
            stored.Term,
            stored.Version,
            flashblocks.ToImmutableSortedDictionary(static one => (one.Chunk, one.Index), static one => one));
    }

    private IOException Contended() => new($"Another activation of {key} keeps writing its log of slot {slot}.");

    /// <summary>One version with all of its content, so that calls which interleave never mix two.</summary>
    private sealed record Known(
        ulong Term, string Version, ImmutableSortedDictionary<(uint Chunk, uint Index), FlashblockPayload> Flashblocks)
    {
        internal static ImmutableSortedDictionary<(uint, uint), FlashblockPayload> None =>
            ImmutableSortedDictionary<(uint, uint), FlashblockPayload>.Empty;
    }
}
