using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;

namespace Cloud.L1.Keys;

/// <summary>Unicode's normalisation form KC. With invariant globalisation, string.Normalize changes nothing.</summary>
internal static unsafe class Nfkc
{
    /// <summary>Normalises UTF-8 text.</summary>
    /// <exception cref="NativeLibraryMissingException">The system lacks libunistring.</exception>
    public static byte[] Of(ReadOnlySpan<byte> text)
    {
        nint library = NativeLibraries.UnistringFile.Load();
        var normalise = (delegate* unmanaged<nint, byte*, nuint, byte*, nuint*, byte*>)
            NativeLibrary.GetExport(library, "u8_normalize");
        fixed (byte* input = text)
        {
            nuint length = 0;
            nint form = NativeLibrary.GetExport(library, "uninorm_nfkc");
            byte* result = normalise(form, input, (nuint)text.Length, null, &length);
            byte[] normal = new ReadOnlySpan<byte>(result, (int)length).ToArray();
            NativeMemory.Free(result);
            return normal;
        }
    }
}
