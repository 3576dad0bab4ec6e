using System.Runtime.InteropServices;

namespace Cloud.Ethereum.Crypto;

/// <summary>The native libraries of this project, and how the names in its P/Invoke declarations are resolved.</summary>
internal static class NativeLibraries
{
    /// <summary>Name in the declarations of <see cref="Secp256k1"/>.</summary>
    public const string Secp256k1Name = "secp256k1";

    /// <summary>Name in the declarations of <see cref="Kzg"/> and <see cref="Blst"/>.</summary>
    public const string KzgName = "preconf_kzg";

    /// <summary>Name in the declarations of <see cref="Gmp"/>.</summary>
    public const string GmpName = "gmp";

    /// <summary>Name in the declarations of <see cref="OpenSsl"/>.</summary>
    public const string OpenSslName = "crypto";

    private const string BuildRemedy =
        "Run native/build.sh and build the solution again (./run.sh and ./test.sh do both), or name the folder that holds it in " + NativeLibraryFile.FolderVariable + ".";

    private static readonly Lock Gate = new();
    private static bool s_registered;

    /// <summary>ECDSA over secp256k1 with public key recovery.</summary>
    public static NativeLibraryFile Secp256k1File { get; } = new(
        "libsecp256k1.so",
        ["libsecp256k1.so", "libsecp256k1.so.1", "libsecp256k1.so.2", "libsecp256k1.so.6"],
        FromSystem: true,
        ["secp256k1_ecdsa_recover", "secp256k1_ecdsa_sign_recoverable", "secp256k1_context_randomize"],
        "Build the solution again, which puts it beside the program, or install Debian's package libsecp256k1-1.");

    /// <summary>c-kzg-4844 and blst, built by native/build.sh.</summary>
    public static NativeLibraryFile KzgFile { get; } = new(
        "libpreconf_kzg.so",
        ["libpreconf_kzg.so"],
        FromSystem: false,
        [
            "load_trusted_setup", "compute_cells_and_kzg_proofs", "blst_miller_loop_n", "blst_p2s_mult_pippenger",
            "bn254_multiply",
        ],
        BuildRemedy);

    /// <summary>The points of the KZG ceremony as text, from the same package as the library.</summary>
    public static NativeLibraryFile TrustedSetupFile { get; } = new("trusted_setup.txt", ["trusted_setup.txt"], FromSystem: false, [], BuildRemedy);

    /// <summary>GMP, which is part of Debian's base system.</summary>
    public static NativeLibraryFile GmpFile { get; } = new(
        "libgmp.so.10",
        ["libgmp.so.10"],
        FromSystem: true,
        ["__gmpz_powm", "__gmpz_roinit_n"],
        "Install GMP 6 (Debian: libgmp10).");

    /// <summary>OpenSSL, which .NET needs too.</summary>
    public static NativeLibraryFile OpenSslFile { get; } = new(
        "libcrypto.so.3",
        ["libcrypto.so.3", "libcrypto.so.1.1"],
        FromSystem: true,
        ["SHA256_Init", "RIPEMD160", "EC_KEY_oct2key", "ECDSA_do_verify"],
        "Install OpenSSL 3 (Debian: libssl3).");

    /// <summary>GNU libunistring, which apt and dnf need too. .NET normalises no text without ICU.</summary>
    public static NativeLibraryFile UnistringFile { get; } = new(
        "libunistring.so",
        ["libunistring.so.5", "libunistring.so.2"],
        FromSystem: true,
        ["u8_normalize", "uninorm_nfkc"],
        "Install GNU libunistring (Debian: libunistring2 or libunistring5).");

    /// <summary>Loads what precompiles use, so that a lack shows at the start and not in some block.</summary>
    /// <exception cref="NativeLibraryMissingException">One is missing.</exception>
    public static void LoadForPrecompiles()
    {
        Register();
        _ = KzgFile.Load();
        _ = GmpFile.Load();
        _ = OpenSslFile.Load();
    }

    /// <summary>Makes the declarations resolvable; the first call does the work. To be called before the first native call.</summary>
    public static void Register()
    {
        lock (Gate)
        {
            if (!s_registered)
            {
                NativeLibrary.SetDllImportResolver(typeof(NativeLibraries).Assembly, static (name, _, _) => name switch
                {
                    Secp256k1Name => Secp256k1File.Load(),
                    KzgName => KzgFile.Load(),
                    GmpName => GmpFile.Load(),
                    OpenSslName => OpenSslFile.Load(),
                    _ => 0,
                });
                s_registered = true;
            }
        }
    }
}
