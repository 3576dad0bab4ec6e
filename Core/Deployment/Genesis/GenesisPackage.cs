using System.IO.Compression;
using System.Text;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Genesis;

/// <summary>A genesis file as L1 has it: its hash in the contract, and the compressed file in an event.</summary>
internal static class GenesisPackage
{
    /// <summary>In bytes. L1's mempools take transactions of up to 128 KiB.</summary>
    internal const int MaxLength = 120_000;

    // The highest quality saves an eighth of the bytes, and takes eighty times as long.
    private const int Quality = 5;
    private const int WindowBits = 22;

    /// <summary>The Keccak-256 of the file that a deployment writes.</summary>
    internal static Hash256 HashOf(GenesisConfig genesis) => Keccak256.Hash(BytesOf(genesis));

    /// <summary>The file compressed with Brotli; empty if that is longer than <see cref="MaxLength"/>.</summary>
    internal static Bytes Pack(GenesisConfig genesis)
    {
        byte[] packed = new byte[MaxLength];
        return BrotliEncoder.TryCompress(BytesOf(genesis), packed, out int length, Quality, WindowBits)
            ? packed[..length]
            : [];
    }

    /// <summary>The genesis in a package; null unless the package is the valid file with this hash.</summary>
    internal static GenesisConfig? Unpack(Bytes packed, Hash256 hash)
    {
        byte[] file = GC.AllocateUninitializedArray<byte>(GenesisFile.MaxLength);
        return BrotliDecoder.TryDecompress(packed.Span, file, out int length)
            && Keccak256.Hash(file.AsSpan(0, length)) == hash
            && GenesisFile.Parse(Encoding.UTF8.GetString(file, 0, length)) is GenesisReading.Read read
                ? read.Genesis
                : null;
    }

    private static byte[] BytesOf(GenesisConfig genesis) => Encoding.UTF8.GetBytes(GenesisFile.Write(genesis));
}
