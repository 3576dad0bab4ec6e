using Cloud.Protocol.Signing;

namespace Cloud.Grains.Signing;

/// <summary>What one key signed, as it is stored: the record that is written on a condition before a signature leaves.</summary>
/// <remarks>Stored records may have members with the ids 2 and 6, which must not be used again.</remarks>
[GenerateSerializer]
[Alias("LedgerState")]
public sealed record LedgerState
{
    /// <summary>The watermarks in the order of <see cref="SigningWatermarks"/>.</summary>
    [Id(0)]
    public ulong[] Watermarks { get; set; } = new ulong[7];

    /// <summary>The records.</summary>
    [Id(1)]
    public List<LedgerEntry> Signed { get; set; } = [];

    /// <summary>The slots in which a log decides about the key's flashblocks; null for none.</summary>
    [Id(3)]
    public ulong[]? Terms { get; set; }

    /// <summary>
    /// With terms, the watermark of flashblocks. That in <see cref="Watermarks"/> is then above the terms, so that a
    /// reader without the logs signs nothing in their slots.
    /// </summary>
    [Id(4)]
    public ulong TermsFrom { get; set; }

    /// <summary>How often the record was written. It is lower than before only if the store has lost writes.</summary>
    [Id(5)]
    public ulong Writes { get; set; }

    /// <summary>The key's newest vote, commit and skip; null before its first vote.</summary>
    [Id(7)]
    public StoredVotes? Votes { get; set; }

    /// <summary>The watermarks.</summary>
    /// <returns>Slots by kind of duty.</returns>
    public SigningWatermarks ToWatermarks() => new(
        Watermarks[0], Watermarks[1], Watermarks[2], Watermarks[3], Watermarks[4], Watermarks[5], Watermarks.Length > 6 ? Watermarks[6] : 0, Watermarks.Length > 7 ? Watermarks[7] : 0);

    /// <summary>The same behind watermarks that allow no slot, for a place from which the record has moved.</summary>
    /// <returns>A record with which nobody signs.</returns>
    public LedgerState Closed() => this with { Watermarks = [.. Enumerable.Repeat(ulong.MaxValue, 8), .. Watermarks] };

    /// <summary>Sets the watermarks.</summary>
    /// <param name="watermarks">The watermarks.</param>
    public void Set(in SigningWatermarks watermarks) =>
        Watermarks =
        [
            watermarks.Flashblocks, watermarks.Chunks, watermarks.Checkpoints, watermarks.ChunkAttestations, watermarks.CheckpointAttestations, watermarks.Publications,
            watermarks.FlashblockAttestations, watermarks.SlotEntries,
        ];
}
