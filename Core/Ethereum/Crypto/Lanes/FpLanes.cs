using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using static Cloud.Ethereum.Crypto.Blst;
using static System.Runtime.Intrinsics.X86.Avx2;
using static System.Runtime.Intrinsics.X86.Avx;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Four elements of BLS12-381's field.</summary>
/// <remarks>
/// An element is 14 signed limbs of 28 bits, in the lower halves of the lanes; the upper halves mean nothing. A factor's limbs may be twice as large as that. Its magnitude is its value in
/// primes. A product is divided by 2^392 (Montgomery), where blst's is by 2^384.
/// </remarks>
[InlineArray(Limbs)]
[SkipLocalsInit]
internal unsafe struct FpLanes : ILaneField<FpLanes>
{
    private const int Limbs = 14;
    private const int LimbBits = 28;
    private const int LimbMask = (1 << LimbBits) - 1;

    // -1 / p modulo 2^28.
    private const int NegatedInverse = 0xffcfffd;

    // AVX2 cannot shift a signed 64-bit number. So each column begins at 2^63, less the 2^35 that the carry from the one below brings.
    private const long Bias = long.MaxValue - (1L << (63 - LimbBits)) + 1;

    private static readonly Vector256<int>* Prime = MakePrime();

    // 2^384, 2^392 and 2^400.
    private static readonly FpLanes BlstOne = PowerOfTwo(0), OwnOne = PowerOfTwo(8), ToOwn = PowerOfTwo(16);

    private Vector256<int> _limb;

    private static ReadOnlySpan<int> PrimeLimbs =>
    [
        0xfffaaab, 0xfefffff, 0x3ffffb9, 0xfffeb15, 0x6241eab, 0xa0f6b0f, 0xf6730d2,
        0xf38512b, 0x4774b84, 0x4bacd76, 0xba7b643, 0xe69a4b1, 0x1ea397f, 0x001a011,
    ];

    /// <summary>Reads four of blst's elements, as the integers that it holds.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    internal static void Load(FpLanes* result, Fp* first, Fp* second, Fp* third, Fp* fourth)
    {
        Vector256<ulong>* limbs = (Vector256<ulong>*)result;
        (Vector256<ulong> w0, Vector256<ulong> w1) = LoadWords(first, second, third, fourth, 0);
        (Vector256<ulong> w2, Vector256<ulong> w3) = LoadWords(first, second, third, fourth, 2);
        (Vector256<ulong> w4, Vector256<ulong> w5) = LoadWords(first, second, third, fourth, 4);
        Cut(limbs, w0);
        Cut(limbs + 2, (w0 >>> 56) | (w1 << 8));
        Cut(limbs + 4, (w1 >>> 48) | (w2 << 16));
        Cut(limbs + 6, (w2 >>> 40) | (w3 << 24));
        Cut(limbs + 8, (w3 >>> 32) | (w4 << 32));
        Cut(limbs + 10, (w4 >>> 24) | (w5 << 40));
        Cut(limbs + 12, w5 >>> 16);
    }

    /// <summary>Reduces an element of at most four primes in size, and writes it as blst wants it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    internal static void Store(FpLanes* element, Fp* first, Fp* second, Fp* third, Fp* fourth)
    {
        // By the top limb alone, and 8 for what the others and the prime's can add: never too few primes, and one too many once in some thousand times.
        Vector256<int>* top = (Vector256<int>*)element + Limbs - 1;
        Vector256<float> share = ConvertToVector256Single(*top + Vector256.Create(8)) / PrimeLimbs[Limbs - 1];
        Vector256<int> primes = ConvertToVector256Int32(Floor(share));
        do
        {
            TakeOff(element, primes);
            primes = *top >> 31;
        }
        while ((primes.ExtractMostSignificantBits() & 0b0101_0101) != 0);

        Vector256<ulong>* limbs = (Vector256<ulong>*)element;
        Vector256<ulong> u1 = Join(limbs + 2), u2 = Join(limbs + 4), u3 = Join(limbs + 6), u4 = Join(limbs + 8), u5 = Join(limbs + 10);
        StoreWords(first, second, third, fourth, 0, Join(limbs) | (u1 << 56), (u1 >>> 8) | (u2 << 48));
        StoreWords(first, second, third, fourth, 2, (u2 >>> 16) | (u3 << 40), (u3 >>> 24) | (u4 << 32));
        StoreWords(first, second, third, fourth, 4, (u4 >>> 32) | (u5 << 24), (u5 >>> 40) | (Join(limbs + 12) << 16));
    }

    /// <summary>Gives what was loaded the factor that products here keep.</summary>
    internal static void Enter(FpLanes* element)
    {
        FpLanes factor = ToOwn;
        Product(element, element, &factor);
    }

    /// <summary>Gives an element blst's factor back.</summary>
    internal static void Leave(FpLanes* element)
    {
        FpLanes factor = BlstOne;
        Product(element, element, &factor);
    }

    /// <inheritdoc/>
    public static void One(FpLanes* result) => *result = OwnOne;

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Square(FpLanes* result, FpLanes* element) => Product(result, element, element);

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Scale(FpLanes* result, FpLanes* a, uint times) => Combine(result, a, a, 1 - (int)times);

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Difference(FpLanes* result, FpLanes* a, FpLanes* b, uint magnitude, uint times = 1) => Combine(result, a, b, (int)times);

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void NegateWhere(FpLanes* element, Vector256<ulong> mask)
    {
        Vector256<int>* limbs = (Vector256<int>*)element;
        for (nint i = 0; i < Limbs; i++)
        {
            limbs[i] = (limbs[i] ^ mask.AsInt32()) - mask.AsInt32();
        }
    }

    /// <summary>a - b, limb by limb and without carries.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void Subtract(FpLanes* result, FpLanes* a, FpLanes* b)
    {
        for (nint i = 0; i < Limbs; i++)
        {
            ((Vector256<int>*)result)[i] = ((Vector256<int>*)a)[i] - ((Vector256<int>*)b)[i];
        }
    }

    /// <summary>Multiplies by 16. The limbs stay as small as a factor's must be.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void TimesSixteen(FpLanes* element)
    {
        Vector256<int>* limbs = (Vector256<int>*)element;
        Vector256<int> carry = default;
        for (nint i = 0; i < Limbs - 1; i++)
        {
            Vector256<int> limb = limbs[i];
            limbs[i] = ((limb << 4) & Vector256.Create(LimbMask)) + carry;
            carry = limb >> (LimbBits - 4);
        }

        limbs[Limbs - 1] = (limbs[Limbs - 1] << 4) + carry;
    }

    /// <summary>A product, between 0 and the prime or a little beyond. The result may be either factor; where one has just been computed, that is best the right one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    public static void Product(FpLanes* result, FpLanes* left, FpLanes* right)
    {
        Vector256<int>* a = (Vector256<int>*)left, prime = Prime;
        Vector256<long> t0 = Vector256.Create(long.MinValue), t1 = Vector256.Create(Bias);
        Vector256<long> t2 = t1, t3 = t1, t4 = t1, t5 = t1, t6 = t1, t7 = t1, t8 = t1, t9 = t1, t10 = t1, t11 = t1, t12 = t1;
        for (Vector256<int>* b = (Vector256<int>*)right; b < right + 1; b++)
        {
            // One row of the product, and as many primes as make its lowest limb 0. Written out: the columns fill the registers.
            Vector256<int> factor = *b;
            t0 += Multiply(a[0], factor);
            Vector256<int> primes = Multiply(t0.AsInt32(), prime[Limbs]).AsInt32() & prime[Limbs + 1];
            t0 = ((t0 + Multiply(prime[0], primes)) >>> LimbBits) + (t1 + Multiply(a[1], factor) + Multiply(prime[1], primes));
            t1 = t2 + Multiply(a[2], factor) + Multiply(prime[2], primes);
            t2 = t3 + Multiply(a[3], factor) + Multiply(prime[3], primes);
            t3 = t4 + Multiply(a[4], factor) + Multiply(prime[4], primes);
            t4 = t5 + Multiply(a[5], factor) + Multiply(prime[5], primes);
            t5 = t6 + Multiply(a[6], factor) + Multiply(prime[6], primes);
            t6 = t7 + Multiply(a[7], factor) + Multiply(prime[7], primes);
            t7 = t8 + Multiply(a[8], factor) + Multiply(prime[8], primes);
            t8 = t9 + Multiply(a[9], factor) + Multiply(prime[9], primes);
            t9 = t10 + Multiply(a[10], factor) + Multiply(prime[10], primes);
            t10 = t11 + Multiply(a[11], factor) + Multiply(prime[11], primes);
            t11 = t12 + Multiply(a[12], factor) + Multiply(prime[12], primes);
            t12 = ((Vector256<long>*)prime)[Limbs + 2] + Multiply(a[13], factor) + Multiply(prime[13], primes);
        }

        Vector256<long>* limbs = (Vector256<long>*)result;
        Vector256<long> carry = Carry(limbs, t0);
        carry = Carry(limbs + 1, t1 + carry);
        carry = Carry(limbs + 2, t2 + carry);
        carry = Carry(limbs + 3, t3 + carry);
        carry = Carry(limbs + 4, t4 + carry);
        carry = Carry(limbs + 5, t5 + carry);
        carry = Carry(limbs + 6, t6 + carry);
        carry = Carry(limbs + 7, t7 + carry);
        carry = Carry(limbs + 8, t8 + carry);
        carry = Carry(limbs + 9, t9 + carry);
        carry = Carry(limbs + 10, t10 + carry);
        carry = Carry(limbs + 11, t11 + carry);
        carry = Carry(limbs + 12, t12 + carry);
        limbs[13] = carry;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<long> Carry(Vector256<long>* limb, Vector256<long> column)
    {
        *limb = column & Vector256.Create((long)LimbMask);
        return column >>> LimbBits;
    }

    /// <summary>a less a multiple of b. Each limb gives what it has too much to the next one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Combine(FpLanes* result, FpLanes* a, FpLanes* b, int times)
    {
        Vector256<int>* limbs = (Vector256<int>*)result, left = (Vector256<int>*)a, right = (Vector256<int>*)b;
        Vector256<int> carry = default;
        for (nint i = 0; i < Limbs - 1; i++)
        {
            Vector256<int> limb = left[i] - Times(right[i], times);
            limbs[i] = (limb & Vector256.Create(LimbMask)) + carry;
            carry = limb >> LimbBits;
        }

        limbs[Limbs - 1] = left[Limbs - 1] - Times(right[Limbs - 1], times) + carry;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<int> Times(Vector256<int> limb, int factor) => factor == 1 ? limb : Multiply(limb, Vector256.Create(factor)).AsInt32();

    /// <summary>Subtracts primes, and carries: then the top limb has the sign.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void TakeOff(FpLanes* element, Vector256<int> primes)
    {
        Vector256<int>* limbs = (Vector256<int>*)element, prime = Prime;
        Vector256<int> carry = default;
        for (nint i = 0; i < Limbs - 1; i++)
        {
            carry += limbs[i] - Multiply(prime[i], primes).AsInt32();
            limbs[i] = carry & Vector256.Create(LimbMask);
            carry >>= LimbBits;
        }

        limbs[Limbs - 1] += carry - Multiply(prime[Limbs - 1], primes).AsInt32();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Cut(Vector256<ulong>* two, Vector256<ulong> bits)
    {
        two[0] = bits & Vector256.Create((ulong)LimbMask);
        two[1] = (bits >>> LimbBits) & Vector256.Create((ulong)LimbMask);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<ulong> Join(Vector256<ulong>* two) => (two[0] & Vector256.Create((ulong)LimbMask)) | ((two[1] & Vector256.Create((ulong)LimbMask)) << LimbBits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (Vector256<ulong> Word, Vector256<ulong> Next) LoadWords(Fp* first, Fp* second, Fp* third, Fp* fourth, int word)
    {
        Vector256<ulong> even = Vector256.Create(Vector128.Load(first->Limbs + word), Vector128.Load(third->Limbs + word));
        Vector256<ulong> odd = Vector256.Create(Vector128.Load(second->Limbs + word), Vector128.Load(fourth->Limbs + word));
        return (UnpackLow(even, odd), UnpackHigh(even, odd));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void StoreWords(Fp* first, Fp* second, Fp* third, Fp* fourth, int word, Vector256<ulong> words, Vector256<ulong> next)
    {
        Vector256<ulong> even = UnpackLow(words, next), odd = UnpackHigh(words, next);
        even.GetLower().Store(first->Limbs + word);
        odd.GetLower().Store(second->Limbs + word);
        even.GetUpper().Store(third->Limbs + word);
        odd.GetUpper().Store(fourth->Limbs + word);
    }

    private static FpLanes PowerOfTwo(nuint aboveBlstOne)
    {
        EnsureLoaded();
        byte* one = stackalloc byte[sizeof(Fp)];
        new Span<byte>(one, sizeof(Fp)).Clear();
        one[sizeof(Fp) - 1] = 1;
        Fp power;
        FpFromBigEndian(&power, one);
        if (aboveBlstOne > 0)
        {
            FpShiftLeft(&power, &power, aboveBlstOne);
        }

        FpLanes lanes;
        Load(&lanes, &power, &power, &power, &power);
        return lanes;
    }

    /// <summary>The prime's limbs in all lanes, for as long as the process lives; then the other constants of a product's row, for which no register is left.</summary>
    private static Vector256<int>* MakePrime()
    {
        Vector256<int>* prime = (Vector256<int>*)NativeMemory.AlignedAlloc((nuint)((Limbs + 3) * Vector256<byte>.Count), (nuint)Vector256<byte>.Count);
        for (int i = 0; i < Limbs; i++)
        {
            prime[i] = Vector256.Create(PrimeLimbs[i]);
        }

        (prime[Limbs], prime[Limbs + 1], prime[Limbs + 2]) = (Vector256.Create(NegatedInverse), Vector256.Create(LimbMask), Vector256.Create(Bias).AsInt32());
        return prime;
    }
}
