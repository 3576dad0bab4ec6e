using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Execution.State;

namespace Cloud.Execution.Inclusion;

/// <summary>When a conditional transaction or a bundle may be included. Immutable; bounds are inclusive.</summary>
/// <remarks>Each transaction of a bundle travels alone, with the conditions of the whole bundle.</remarks>
public sealed class Conditions : IEquatable<Conditions>
{
    /// <summary>The most values in <see cref="Known"/>.</summary>
    public const int MaxKnown = 1_000;

    /// <summary>The most transactions in <see cref="Bundle"/>.</summary>
    public const int MaxBundle = 16;

    /// <summary>The most ranges that the copies of one bundle may ask for.</summary>
    internal const int MaxRanges = 64;

    // A known value counts as much as a cold read of a slot (EIP-2929).
    private const ulong GasPerValue = 2_100;

    private Encoding? _encoding;

    /// <summary>How long a transaction with conditions stays in the mempool.</summary>
    public static TimeSpan Lifetime { get; } = TimeSpan.FromMinutes(2);

    /// <summary>Tells a new submission from a rebroadcast of one that has failed: when it was made, in ticks.</summary>
    public ulong Stamp { get; init; }

    /// <summary>Whether anybody has also sent the transaction without conditions. It is plain once they end.</summary>
    /// <remarks>
    /// This is the last stamp, so it goes wherever conditions go: journal, peers and the next host. No copy is newer.
    /// </remarks>
    public bool HasPlainCopy => Stamp == ulong.MaxValue;

    /// <summary>The first block number.</summary>
    public ulong MinBlock { get; init; }

    /// <summary>The last block number.</summary>
    public ulong MaxBlock { get; init; } = ulong.MaxValue;

    /// <summary>The earliest block timestamp, in Unix seconds.</summary>
    public ulong MinTimestamp { get; init; }

    /// <summary>The latest block timestamp, in Unix seconds.</summary>
    public ulong MaxTimestamp { get; init; } = ulong.MaxValue;

    /// <summary>The least wei that the block's fee recipient must gain, in tips and transfers.</summary>
    public UInt256 PaysCoinbase { get; init; }

    /// <summary>What the state must hold.</summary>
    public ImmutableArray<KnownValue> Known { get; init; } = [];

    /// <summary>The transactions that run in this order, all or none; empty for a conditional transaction.</summary>
    public ImmutableArray<BundleMember> Bundle { get; init; } = [];

    /// <summary>The form in the journal and between nodes: one RLP list.</summary>
    public ReadOnlySpan<byte> Encoded => (_encoding ??= Encode()).Bytes;

    /// <summary>The range that the bounds above give, and those of the bundle's other copies.</summary>
    internal ImmutableArray<InclusionRange> Ranges =>
        [new(MinBlock, MaxBlock, MinTimestamp, MaxTimestamp), .. OtherRanges];

    /// <summary>The work of comparing <see cref="Known"/> with a state, in gas.</summary>
    internal ulong ReadGas => GasPerValue * (ulong)Known.Length;

    internal Hash256 Hash => (_encoding ??= Encode()).Hash;

    private ImmutableArray<InclusionRange> OtherRanges { get; init; } = [];

    /// <summary>Reads <see cref="Encoded"/>.</summary>
    /// <returns>Null if the bytes are something else, or exceed a limit.</returns>
    public static Conditions? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader outer = new(encoded);
        return outer.TryReadList(out RlpReader fields) && outer.TryEnd() && fields.TryReadUInt64(out ulong stamp)
            && fields.TryReadUInt64(out ulong minBlock) && fields.TryReadUInt64(out ulong maxBlock)
            && fields.TryReadUInt64(out ulong minTimestamp) && fields.TryReadUInt64(out ulong maxTimestamp)
            && fields.TryReadUInt256(out UInt256 pays)
            && fields.TryReadList(out RlpReader values) && ReadKnown(ref values) is { } known
            && fields.TryReadList(out RlpReader members) && ReadBundle(ref members) is { } bundle && fields.TryEnd()
            && known.Select(InclusionRange.FromKnown).OfType<InclusionRange>().ToList() is { Count: < MaxRanges } others
                ? new Conditions
                {
                    Stamp = stamp,
                    MinBlock = minBlock,
                    MaxBlock = maxBlock,
                    MinTimestamp = minTimestamp,
                    MaxTimestamp = maxTimestamp,
                    PaysCoinbase = pays,
                    Known = [.. known.Where(static value => InclusionRange.FromKnown(value) is null)],
                    OtherRanges = [.. others],
                    Bundle = [.. bundle],
                }
                : null;
    }

    /// <summary>Says why neither a block nor any later one is in a range; null if one can be.</summary>
    public string? FindEnd(ulong number, ulong timestamp) => InclusionRange.FindEnd(Ranges, number, timestamp);

    /// <summary>Says why a block is before every range; null if it is not.</summary>
    public string? FindDelay(ulong number, ulong timestamp) =>
        Ranges.Any(range => range.FindDelay(number, timestamp) is null) ? null : Ranges[0].FindDelay(number, timestamp);

    /// <summary>Names the first known value that a state lacks; null if it has all.</summary>
    public string? FindMismatch(IStateReader state) =>
        Known.Select(known => known.FindMismatch(state)).FirstOrDefault(static mismatch => mismatch is not null);

    /// <inheritdoc/>
    public bool Equals(Conditions? other) => other is not null && Hash == other.Hash;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Conditions);

    /// <inheritdoc/>
    public override int GetHashCode() => Hash.GetHashCode();

    /// <summary>Whether both are one bundle, whatever their ranges and stamps. Known values rule copies out.</summary>
    internal bool IsCopyOf(Conditions? other) =>
        other is { Bundle.IsEmpty: false, Known.IsEmpty: true } && Known.IsEmpty
        && PaysCoinbase == other.PaysCoinbase && Bundle.SequenceEqual(other.Bundle);

    /// <summary>The same conditions with <see cref="HasPlainCopy"/>.</summary>
    internal Conditions WithPlainCopy() => new()
    {
        Stamp = ulong.MaxValue,
        MinBlock = MinBlock,
        MaxBlock = MaxBlock,
        MinTimestamp = MinTimestamp,
        MaxTimestamp = MaxTimestamp,
        OtherRanges = OtherRanges,
        PaysCoinbase = PaysCoinbase,
        Known = Known,
        Bundle = Bundle,
    };

    /// <summary>Adds the ranges of a copy. The order in which copies come does not matter.</summary>
    /// <param name="copy">The same bundle.</param>
    /// <param name="next">The next block's number. Ranges that end before it make room if there are too many.</param>
    /// <returns>Null if there are more than <see cref="MaxRanges"/>.</returns>
    internal Conditions? Join(Conditions copy, ulong next)
    {
        List<InclusionRange> ranges =
        [
            .. Ranges.Union(copy.Ranges)
                .OrderBy(static one => (one.MinBlock, one.MaxBlock, one.MinTimestamp, one.MaxTimestamp)),
        ];
        if (ranges.Count > MaxRanges)
        {
            ranges.RemoveAll(range => range.MaxBlock < next);
        }

        return ranges.Count is 0 or > MaxRanges ? null : new Conditions
        {
            Stamp = Math.Max(Stamp, copy.Stamp),
            MinBlock = ranges[0].MinBlock,
            MaxBlock = ranges[0].MaxBlock,
            MinTimestamp = ranges[0].MinTimestamp,
            MaxTimestamp = ranges[0].MaxTimestamp,
            OtherRanges = [.. ranges.Skip(1)],
            PaysCoinbase = PaysCoinbase,
            Bundle = Bundle,
        };
    }

    private static List<KnownValue>? ReadKnown(ref RlpReader items)
    {
        List<KnownValue> known = [];
        while (!items.IsAtEnd)
        {
            if (known.Count == MaxKnown || !items.TryReadAddress(out Address address)
                || !items.TryReadInt32(out int part) || !Enum.IsDefined((KnownPart)part)
                || !items.TryReadUInt256(out UInt256 value) || !items.TryReadUInt256(out UInt256 slot))
            {
                return null;
            }

            known.Add(new KnownValue(address, (KnownPart)part, value, slot));
        }

        return known;
    }

    private static List<BundleMember>? ReadBundle(ref RlpReader items)
    {
        List<BundleMember> bundle = [];
        while (!items.IsAtEnd)
        {
            if (bundle.Count == MaxBundle || !items.TryReadHash256(out Hash256 hash)
                || !items.TryReadBoolean(out bool mayRevert))
            {
                return null;
            }

            bundle.Add(new BundleMember(hash, mayRevert));
        }

        return bundle;
    }

    private Encoding Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int all = writer.BeginList();
        writer.Write(Stamp);
        writer.Write(MinBlock);
        writer.Write(MaxBlock);
        writer.Write(MinTimestamp);
        writer.Write(MaxTimestamp);
        writer.Write(PaysCoinbase);
        int values = writer.BeginList();
        foreach (KnownValue known in Known.Concat(OtherRanges.Select(static range => range.ToKnown())))
        {
            writer.Write(known.Address);
            writer.Write((int)known.Part);
            writer.Write(known.Value);
            writer.Write(known.Slot);
        }

        writer.EndList(values);
        int members = writer.BeginList();
        foreach (BundleMember member in Bundle)
        {
            writer.Write(member.Hash);
            writer.Write(member.MayRevert);
        }

        writer.EndList(members);
        writer.EndList(all);
        return new Encoding(writer.ToArray(), Keccak256.Hash(writer.WrittenSpan));
    }

    private sealed record Encoding(byte[] Bytes, Hash256 Hash);
}
