using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Cloud.Ethereum.Primitives;

/// <summary>Writes hex text as Ethereum's JSON has it, without making a string of it.</summary>
public static class HexJson
{
    private const int StackRoom = 1024;

    /// <summary>Writes a number without leading zeros.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="value">The number.</param>
    public static void WriteQuantity(this Utf8JsonWriter writer, ulong value)
    {
        Span<byte> text = stackalloc byte[18];
        "0x"u8.CopyTo(text);
        value.TryFormat(text[2..], out int digits, "x", CultureInfo.InvariantCulture);
        writer.WriteStringValue(text[..(2 + digits)]);
    }

    /// <inheritdoc cref="WriteQuantity(Utf8JsonWriter, ulong)"/>
    public static void WriteQuantity(this Utf8JsonWriter writer, in UInt256 value)
    {
        if (value.IsUInt64)
        {
            writer.WriteQuantity(value.U0);
        }
        else
        {
            writer.WriteStringValue(value.ToQuantity());
        }
    }

    /// <summary>Writes bytes as a value.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="bytes">The bytes.</param>
    [SkipLocalsInit]
    public static void WriteHex(this Utf8JsonWriter writer, ReadOnlySpan<byte> bytes)
    {
        int length = (bytes.Length * 2) + 2;
        byte[]? rented = length <= StackRoom ? null : ArrayPool<byte>.Shared.Rent(length);
        writer.WriteStringValue(Encode(bytes, rented ?? stackalloc byte[StackRoom]));
        if (rented is not null)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    /// <summary>Writes an address, a hash or a word as a property's name.</summary>
    /// <param name="writer">Where to.</param>
    /// <param name="bytes">At most 32.</param>
    public static void WriteHexName(this Utf8JsonWriter writer, ReadOnlySpan<byte> bytes) => writer.WritePropertyName(Encode(bytes, stackalloc byte[(2 * Hash256.Length) + 2]));

    private static Span<byte> Encode(ReadOnlySpan<byte> bytes, Span<byte> room)
    {
        Span<byte> text = room[..((bytes.Length * 2) + 2)];
        "0x"u8.CopyTo(text);
        Convert.TryToHexStringLower(bytes, text[2..], out _);
        return text;
    }
}
