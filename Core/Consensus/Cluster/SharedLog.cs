using System.Collections.Immutable;
using System.Diagnostics;
using System.IO.Compression;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Cluster;

/// <summary>A key's flashblocks of one slot in the shared store: one conditional append for each.</summary>
/// <remarks>
/// A writer appends only to the version that it has read whole, so two activations never give one position to two
/// payloads. A successor appends an empty entry as a fence, and a writer that finds a later fence than its own stops.
/// The key's slots take turns in a few stored logs. A log's term only rises, so a writer that stood still finds its
/// slot gone, and never empty.
/// </remarks>
internal sealed class SharedLog(ILogStore store, Address rollup, Address key, ulong slot, DutyRunner duties)
    : IFlashblockLog
{
    private const int Attempts = 3;

    // A ledger that has taken the term of so many slots later signs nothing in this one any more.
    private const ulong Logs = 6;

    // The only byte of the entry with which another slot ends the log. A packed flashblock is longer.
    private const byte End = 0;

    private readonly string _name = $"{rollup}-{key}-{slot % Logs}".ToLowerInvariant();

    // Null before the first read, and after a write that did not succeed.
    private Known? _known;

    // What this writer has had confirmed, and the number of its fence; 0 for a writer that began the log.
    private ImmutableSortedDictionary<(uint Chunk, uint Index), FlashblockPayload> _confirmed = Known.None;
    private int _fence;

    /// <summary>0 is a log that was never begun. The number after a slot's own marks its end.</summary>
    private ulong Term => slot + 1;

    public async Task<bool> IsThereAsync() => (await LoadAsync()).Term == Term;

    public async Task<IReadOnlyList<FlashblockPayload>?> TakeOverAsync()
    {
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            Known known = await LoadAsync();
            if (known.Term != Term)
            {
                return null;
            }

            _known = null;
            if (await store.AppendAsync(_name, known.Version, []) is { } version)
            {
                _fence = known.Fences + 1;
                _known = known with { Version = version, Fences = _fence };
                return [.. known.Flashblocks.Values];
            }
        }

        throw Contended();
    }

    public async Task<bool> BeginAsync() => await RaiseAsync(Term) == Term;

    public Task EndAsync() => RaiseAsync(Term + 1);

    /// <summary>Ends the log for a later slot's proposer, unless it has a flashblock.</summary>
    /// <returns>False if it has one, which a silo may have shown.</returns>
    internal async Task<bool> EndIfEmptyAsync()
    {
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            Known known = await LoadAsync();
            if (known.Term > Term || !known.Flashblocks.IsEmpty)
            {
                return known.Flashblocks.IsEmpty;
            }

            // The write competes with the slot's own next one, which is the log's beginning or its first flashblock.
            Task<string?> ending = known.Term < Term
                ? store.BeginAsync(_name, known.Version, Term + 1)
                : store.AppendAsync(_name, known.Version, [End]);
            if (await ending is not null)
            {
                return true;
            }
        }

        throw Contended();
    }

    public async Task<LedgerOutcome.Refused?> AppendAsync(FlashblockPayload payload)
    {
        using Activity? span = duties.Trace(DutyKind.Append, slot);
        for (int conflicts = 0; conflicts < Attempts;)
        {
            Known known = _known ?? await LoadAsync();
            if (known.Term != Term)
            {
                return new($"{payload.Statement.Duty}: the key's term in that slot has ended.");
            }

            if (known.Fences > _fence)
            {
                return TakenOver($"{payload.Statement.Duty}: another activation has taken the slot over.");
            }

            // A store that has gone back in time first gets again what may be signed.
            FlashblockPayload next = ReferenceEquals(known.Flashblocks, _confirmed)
                ? payload
                : _confirmed.Values.FirstOrDefault(one => !one.Equals(known.At(one))) ?? payload;
            if (known.At(next) is { } there)
            {
                if (there.Hash != next.Hash)
                {
                    return TakenOver($"{next.Statement.Duty}: the key has another one there, {there.Hash}.");
                }

                _confirmed = known.Flashblocks;
                return null;
            }

            _known = null;
            if (await store.AppendAsync(_name, known.Version, Pack(next)) is { } version)
            {
                // The next round finds it there.
                _known = known with
                {
                    Version = version,
                    Flashblocks = known.Flashblocks.Add((next.Chunk, next.Index), next),
                };
                _confirmed = ReferenceEquals(next, payload) ? _known.Flashblocks : _confirmed;
            }
            else
            {
                conflicts++;
            }
        }

        throw Contended();
    }

    private static LedgerOutcome.Refused TakenOver(string message) => new(message) { IsTakenOver = true };

    // The zeros of the logs bloom are over a third of a small flashblock. Brotli's code tables would add 100 bytes.
    private static byte[] Pack(FlashblockPayload payload)
    {
        using MemoryStream packed = new();
        using (DeflateStream deflate = new(packed, CompressionLevel.Fastest))
        {
            deflate.Write(payload.Encode());
        }

        return packed.ToArray();
    }

    private static FlashblockPayload Unpack(byte[] entry)
    {
        using DeflateStream packed = new(new MemoryStream(entry), CompressionMode.Decompress);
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
                _known = new Known(term, version, 0, Known.None);
                return term;
            }
        }

        throw Contended();
    }

    private async Task<Known> LoadAsync()
    {
        StoredLog stored = await store.ReadAsync(_name);
        IReadOnlyList<byte[]> entries = stored.Term == Term ? stored.Entries : [];
        return _known = entries is [.., [End]] ? new Known(Term + 1, stored.Version, 0, Known.None) : new Known(
            stored.Term,
            stored.Version,
            entries.Count(static entry => entry.Length == 0),
            entries.Where(static entry => entry.Length > 0).Select(Unpack)
                .ToImmutableSortedDictionary(static one => (one.Chunk, one.Index), static one => one));
    }

    private IOException Contended() => new($"Another activation of {key} keeps writing its log of slot {slot}.");

    /// <summary>One version with all of its content, so that calls which interleave never mix two.</summary>
    private sealed record Known(
        ulong Term,
        string Version,
        int Fences,
        ImmutableSortedDictionary<(uint Chunk, uint Index), FlashblockPayload> Flashblocks)
    {
        internal static ImmutableSortedDictionary<(uint, uint), FlashblockPayload> None =>
            ImmutableSortedDictionary<(uint, uint), FlashblockPayload>.Empty;

        internal FlashblockPayload? At(FlashblockPayload position) =>
            Flashblocks.TryGetValue((position.Chunk, position.Index), out FlashblockPayload? there) ? there : null;
    }
}
