using System.Text.Json;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.JsonRpc;

/// <summary>The newest block that a server has shown. Pure.</summary>
/// <param name="Number">Its height.</param>
/// <param name="Timestamp">Its time, Unix seconds.</param>
internal readonly record struct ServerHead(ulong Number, ulong Timestamp)
{
    /// <summary>Seconds by which a newest block may differ from the clock: ten slots of Ethereum.</summary>
    public const long MaxAge = 120;

    /// <summary>Seconds for which a good server may have no new block: one missed slot, and time to spread.</summary>
    public const long MaxPause = 30;

    /// <summary>Blocks by which a server may be behind another: the newest one may still be on its way.</summary>
    private const ulong MaxLag = 1;

    /// <summary>Its hash; null where the server has given none.</summary>
    public Hash256? Hash { get; init; }

    /// <summary>Its parent's hash; null where the server has given none.</summary>
    public Hash256? ParentHash { get; init; }

    /// <summary>Height and time of a block; null where it has none, which its reader reports.</summary>
    public static ServerHead? In(JsonElement block) =>
        block.ValueKind == JsonValueKind.Object
        && block.TryGetProperty("number", out JsonElement height) && NumberIn(height) is { } number
        && block.TryGetProperty("timestamp", out JsonElement time) && NumberIn(time) is { } timestamp
            ? new(number, timestamp) { Hash = HashIn(block, "hash"), ParentHash = HashIn(block, "parentHash") }
            : null;

    /// <summary>A quantity of up to 64 bits; null for anything else.</summary>
    public static ulong? NumberIn(JsonElement value) =>
        value.ValueKind == JsonValueKind.String && UInt256.TryParse(value.GetString(), out UInt256 number)
        && number.IsUInt64
            ? (ulong)number
            : null;

    /// <summary>Seconds since its time; below zero for a block of the future.</summary>
    public double AgeAt(DateTimeOffset now) => (double)now.ToUnixTimeSeconds() - Timestamp;

    /// <summary>Whether it is behind the head that another server had shown before this one was asked for.</summary>
    /// <remarks>
    /// The clock alone decides nothing, since a development chain pauses and jumps. It only keeps a server that is in
    /// time from losing against blocks of the future.
    /// </remarks>
    public bool IsBehind(ServerHead other, DateTimeOffset now) =>
        other.Number > Number && other.Number - Number > MaxLag && other.Timestamp >= Timestamp
        && !(Math.Abs(AgeAt(now)) <= MaxAge && other.AgeAt(now) < -MaxAge);

    private static Hash256? HashIn(JsonElement block, string name) =>
        block.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String
        && Hex.TryDecode(value.GetString(), out byte[] bytes) && bytes.Length == Hash256.Length
            ? new Hash256(bytes)
            : (Hash256?)null;
}
