using System.Runtime.InteropServices;

namespace Cloud.Ethereum.Crypto;

/// <summary>Direct calls of the libcrypto that .NET uses too. Thread-safe.</summary>
/// <remarks>The framework's objects cost more than a short hash, and several times as much as a verification.</remarks>
internal static unsafe partial class OpenSsl
{
    private const string Library = NativeLibraries.OpenSslName;
    private const int P256 = 415;
    private const int Word = 32;
    private const int Sha256ContextLength = 112;
    private const int Ripemd160Length = 20;
    private const byte Uncompressed = 4;

    private static readonly Lazy<nint> Curve = new(static () => Require(NewGroup(P256)));

    static OpenSsl() => NativeLibraries.Register();

    /// <summary>Writes the 32 bytes of a SHA-256 digest.</summary>
    internal static void Sha256(ReadOnlySpan<byte> input, Span<byte> digest)
    {
        byte* context = stackalloc byte[Sha256ContextLength];
        Require(BeginSha256(context));
        Require(UpdateSha256(context, input, (nuint)input.Length));
        Require(EndSha256(digest[..Word], context));
    }

    /// <summary>Writes the 20 bytes of a RIPEMD-160 digest.</summary>
    internal static void Ripemd160(ReadOnlySpan<byte> input, Span<byte> digest) =>
        Require(HashRipemd160(input, (nuint)input.Length, digest[..Ripemd160Length]));

    /// <summary>Verifies an ECDSA signature over P-256.</summary>
    /// <param name="digest">What was signed.</param>
    /// <param name="signature">r and s.</param>
    /// <param name="point">The key's x and y.</param>
    /// <returns>False also if the key is not on the curve.</returns>
    internal static bool VerifyP256(ReadOnlySpan<byte> digest, ReadOnlySpan<byte> signature, ReadOnlySpan<byte> point)
    {
        (nint key, nint pair) = (NewKey(), NewSignature());
        try
        {
            Require(SetGroup(Require(key), Curve.Value));

            // The pair owns both numbers from here on.
            Require(SetSignature(Require(pair), Number(signature[..Word]), Number(signature[Word..])));
            return SetPoint(key, [Uncompressed, .. point], (nuint)(1 + point.Length), 0) == 1
                && Verify(digest, digest.Length, pair, key) == 1;
        }
        finally
        {
            FreeSignature(pair);
            FreeKey(key);

            // The framework's TLS reads the same thread's queue of errors.
            ClearErrors();
        }
    }

    private static nint Number(ReadOnlySpan<byte> bytes) => Require(NewNumber(bytes, bytes.Length, 0));

    private static nint Require(nint result) =>
        result != 0 ? result : throw new InvalidOperationException("A call of libcrypto has failed.");

    [LibraryImport(Library, EntryPoint = "SHA256_Init")]
    private static partial int BeginSha256(byte* context);

    [LibraryImport(Library, EntryPoint = "SHA256_Update")]
    private static partial int UpdateSha256(byte* context, ReadOnlySpan<byte> input, nuint length);

    [LibraryImport(Library, EntryPoint = "SHA256_Final")]
    private static partial int EndSha256(Span<byte> digest, byte* context);

    [LibraryImport(Library, EntryPoint = "RIPEMD160")]
    private static partial nint HashRipemd160(ReadOnlySpan<byte> input, nuint length, Span<byte> digest);

    [LibraryImport(Library, EntryPoint = "EC_GROUP_new_by_curve_name")]
    private static partial nint NewGroup(int curve);

    [LibraryImport(Library, EntryPoint = "EC_KEY_new")]
    private static partial nint NewKey();

    [LibraryImport(Library, EntryPoint = "EC_KEY_set_group")]
    private static partial int SetGroup(nint key, nint group);

    [LibraryImport(Library, EntryPoint = "EC_KEY_oct2key")]
    private static partial int SetPoint(nint key, ReadOnlySpan<byte> point, nuint length, nint context);

    [LibraryImport(Library, EntryPoint = "EC_KEY_free")]
    private static partial void FreeKey(nint key);

    [LibraryImport(Library, EntryPoint = "BN_bin2bn")]
    private static partial nint NewNumber(ReadOnlySpan<byte> bytes, int length, nint reused);

    [LibraryImport(Library, EntryPoint = "ECDSA_SIG_new")]
    private static partial nint NewSignature();

    [LibraryImport(Library, EntryPoint = "ECDSA_SIG_set0")]
    private static partial int SetSignature(nint signature, nint r, nint s);

    [LibraryImport(Library, EntryPoint = "ECDSA_SIG_free")]
    private static partial void FreeSignature(nint signature);

    [LibraryImport(Library, EntryPoint = "ECDSA_do_verify")]
    private static partial int Verify(ReadOnlySpan<byte> digest, int length, nint signature, nint key);

    [LibraryImport(Library, EntryPoint = "ERR_clear_error")]
    private static partial void ClearErrors();
}
