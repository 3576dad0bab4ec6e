using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Rlp;

namespace Cloud.Ethereum.Blocks;

/// <summary>A receipt's long list of logs, kept as its RLP. Thread-safe.</summary>
/// <remarks>
/// One transaction can emit 40,000 logs. As objects they take three times the bytes, and the GC would visit each one
/// for as long as the block is in memory. Readers that follow each other share the objects until the next collection.
/// </remarks>
internal sealed class PackedLogs
{
    /// <summary>Logs are packed from so many bytes of objects on: about 60 transfers of a token.</summary>
    public const int LeastBytes = 16 << 10;

    private readonly WeakReference<Log[]> _decoded;
    private volatile Func<byte[]> _read;

    public PackedLogs(ImmutableArray<Log> logs)
    {
        using RlpWriter writer = RlpWriter.Rent();
        Log.WriteList(writer, logs.AsSpan());
        byte[] encoded = writer.ToArray();
        (Length, _read, _decoded) = (encoded.Length, () => encoded, new(ImmutableCollectionsMarshal.AsArray(logs)!));
    }

    /// <summary>Bytes of the RLP.</summary>
    public int Length { get; }

    /// <summary>The RLP list. Nobody writes to it.</summary>
    public byte[] Read() => _read();

    /// <summary>Lets go of the RLP. From now on a function gives the same bytes.</summary>
    public void MoveTo(Func<byte[]> read) => _read = read;

    public ImmutableArray<Log> Decode()
    {
        if (_decoded.TryGetTarget(out Log[]? known))
        {
            return ImmutableCollectionsMarshal.AsImmutableArray(known);
        }

        RlpReader reader = new(Read());
        if (!Log.TryReadList(ref reader, out ImmutableArray<Log> logs, out RlpError error))
        {
            throw new InvalidOperationException($"Logs that were packed here cannot be read: {error}.");
        }

        _decoded.SetTarget(ImmutableCollectionsMarshal.AsArray(logs)!);
        return logs;
    }
}
