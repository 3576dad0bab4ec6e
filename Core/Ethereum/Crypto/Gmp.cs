using System.Runtime.InteropServices;
using Cloud.Ethereum.Primitives;

namespace Cloud.Ethereum.Crypto;

/// <summary>Modular powers and inverses of public numbers, by the system's GMP. Thread-safe.</summary>
internal static unsafe partial class Gmp
{
    private const string Library = NativeLibraries.GmpName;

    static Gmp() => NativeLibraries.Register();

    /// <summary>Computes value^exponent mod modulus. All numbers are big-endian, and may be empty.</summary>
    /// <param name="value">The base.</param>
    /// <param name="exponent">The exponent.</param>
    /// <param name="modulus">The modulus; zero gives zero.</param>
    /// <param name="result">As long as the modulus.</param>
    internal static void Power(
        ReadOnlySpan<byte> value, ReadOnlySpan<byte> exponent, ReadOnlySpan<byte> modulus, Span<byte> result)
    {
        // GMP ends the process on a division by zero.
        if (!modulus.ContainsAnyExcept((byte)0))
        {
            result.Clear();
            return;
        }

        (nuint[] b, nuint[] e, nuint[] m) = (LimbsOf(value), LimbsOf(exponent), LimbsOf(modulus));
        Integer power, first, second, third;
        Initialize(&power);
        try
        {
            fixed (nuint* bs = b, es = e, ms = m)
            {
                Power(&power, View(&first, bs, b.Length), View(&second, es, e.Length), View(&third, ms, m.Length));
            }

            result.Clear();
            new ReadOnlySpan<byte>(power.Limbs, Math.Min(power.Size * sizeof(nuint), result.Length)).CopyTo(result);
            result.Reverse();
        }
        finally
        {
            Clear(&power);
        }
    }

    /// <summary>1 / value modulo a number that is not zero; zero if there is no inverse.</summary>
    internal static UInt256 Invert(UInt256 value, UInt256 modulus)
    {
        int limbs = UInt256.Length / sizeof(nuint);
        UInt256 result = default;
        Integer inverse, first, second;
        Initialize(&inverse);
        if (Invert(&inverse, View(&first, (nuint*)&value, limbs), View(&second, (nuint*)&modulus, limbs)) != 0)
        {
            new ReadOnlySpan<nuint>(inverse.Limbs, inverse.Size).CopyTo(new Span<nuint>(&result, limbs));
        }

        Clear(&inverse);
        return result;
    }

    /// <summary>At least one limb, as GMP demands, for a little-endian machine.</summary>
    private static nuint[] LimbsOf(ReadOnlySpan<byte> number)
    {
        nuint[] limbs = new nuint[(number.Length / sizeof(nuint)) + 1];
        Span<byte> bytes = MemoryMarshal.AsBytes(limbs.AsSpan())[..number.Length];
        number.CopyTo(bytes);
        bytes.Reverse();
        return limbs;
    }

    [LibraryImport(Library, EntryPoint = "__gmpz_init")]
    private static partial void Initialize(Integer* number);

    [LibraryImport(Library, EntryPoint = "__gmpz_clear")]
    private static partial void Clear(Integer* number);

    [LibraryImport(Library, EntryPoint = "__gmpz_roinit_n")]
    private static partial Integer* View(Integer* number, nuint* limbs, nint count);

    [LibraryImport(Library, EntryPoint = "__gmpz_powm")]
    private static partial void Power(Integer* result, Integer* value, Integer* exponent, Integer* modulus);

    [LibraryImport(Library, EntryPoint = "__gmpz_invert")]
    private static partial int Invert(Integer* result, Integer* value, Integer* modulus);

    /// <summary>An mpz_t.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Integer
    {
        public int Allocated;
        public int Size;
        public nuint* Limbs;
    }
}
