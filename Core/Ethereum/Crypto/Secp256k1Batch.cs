using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Cloud.Ethereum.Crypto.Lanes;
using Cloud.Ethereum.Primitives;

namespace Cloud.Ethereum.Crypto;

/// <summary>Recovers several signers at once, with the answers of <see cref="Secp256k1.TryRecover"/>: in half its time where the machine has AVX2 (<c>./bench.sh crypto</c>). Thread-safe; no call allocates.</summary>
/// <remarks>Only a key that was found is taken from the lanes. Whether a signature has none is always libsecp256k1's word.</remarks>
public static unsafe class Secp256k1Batch
{
    /// <summary>Most signatures in a batch.</summary>
    public const int MaxCount = 32;

    /// <summary>So many are recovered side by side: to wait for more gains little.</summary>
    public const int BestCount = Lanes;

    private const int Lanes = VectorMemory.Lanes;

    // Four lanes take as long as two single recoveries, however many of them are used.
    private const int FewestLanes = 3;

    private static readonly Lazy<bool> PassesSelfTest = new(static () =>
    {
        bool passes = SelfTests.Recovers(RecoverInLanes);
        if (!passes)
        {
            FastPaths.TurnOff("Batch recovery failed its self-test against libsecp256k1.");
        }

        return passes;
    });

    private static bool UsesLanes => Avx2.IsSupported && FastPaths.AreOn && PassesSelfTest.Value;

    /// <summary>Runs the self-test now, not at the first use. A failure sets <see cref="FastPaths.Fault"/>.</summary>
    public static void EnsureTested() => _ = UsesLanes;

    /// <summary>Recovers the addresses that signed digests.</summary>
    /// <param name="digests">At most <see cref="MaxCount"/>.</param>
    /// <param name="signatures">One for each digest.</param>
    /// <param name="signers">Gets one for each digest: null where the signature is not well-formed, high s included, or no key fits it.</param>
    public static void Recover(ReadOnlySpan<Hash256> digests, ReadOnlySpan<Signature> signatures, Span<Address?> signers)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(digests.Length, MaxCount, nameof(digests));
        ArgumentOutOfRangeException.ThrowIfNotEqual(signatures.Length, digests.Length, nameof(signatures));
        signers = signers[..digests.Length];
        signers.Clear();
        int inLanes = !UsesLanes ? 0 : digests.Length % Lanes < FewestLanes ? digests.Length / Lanes * Lanes : digests.Length;
        if (inLanes > 0)
        {
            RecoverInLanes(digests[..inLanes], signatures, signers);
        }

        for (int i = 0; i < signers.Length; i++)
        {
            signers[i] ??= Secp256k1.TryRecover(digests[i], signatures[i], out Address signer) ? signer : null;
        }
    }

    /// <summary>Writes the signers that the lanes find, and leaves the others as they are.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    [SkipLocalsInit]
    internal static void RecoverInLanes(ReadOnlySpan<Hash256> digests, ReadOnlySpan<Signature> signatures, Span<Address?> signers)
    {
        int count = (digests.Length + Lanes - 1) / Lanes * Lanes;
        Span<Signature> usable = stackalloc Signature[MaxCount];
        Span<UInt256> rs = stackalloc UInt256[MaxCount];
        Span<UInt256> inverses = stackalloc UInt256[MaxCount];
        uint wanted = 0;
        for (int i = 0; i < count; i++)
        {
            // A lane without a signature computes something in range, which nobody reads.
            bool isWanted = i < digests.Length && signatures[i].Check() == SignatureFault.None;
            usable[i] = isWanted ? signatures[i] : new Signature(UInt256.One, UInt256.One, 0);
            rs[i] = usable[i].R;
            wanted |= isWanted ? 1u << i : 0;
        }

        SecpScalars.Invert(rs[..count], inverses);
        byte* room = stackalloc byte[sizeof(KeyLanes) + VectorMemory.Slack];
        Span<SplitScalar> ofR = stackalloc SplitScalar[Lanes];
        Span<SplitScalar> ofG = stackalloc SplitScalar[Lanes];
        Span<byte> keys = stackalloc byte[Lanes * Secp256k1.PublicKeyLength];
        UInt256 order = Secp256k1.Order;
        for (int first = 0; first < count; first += Lanes)
        {
            for (int lane = 0, i = first; lane < Lanes; lane++, i++)
            {
                UInt256 digest = i < digests.Length ? UInt256.FromBigEndian(Hash256.AsSpan(in digests[i])) : UInt256.One;
                ofR[lane] = SecpScalars.Split(UInt256.MulMod(usable[i].S, inverses[i], order));
                ofG[lane] = SecpScalars.Split(UInt256.MulMod(digest, order - inverses[i], order));
            }

            long found = KeyLanes.Recover((KeyLanes*)VectorMemory.Aligned(room), usable[first..], ofR, ofG, keys) & (wanted >> first);
            for (int lane = 0; lane < Lanes; lane++)
            {
                if (((found >> lane) & 1) != 0)
                {
                    signers[first + lane] = Secp256k1.ToAddress(keys.Slice(lane * Secp256k1.PublicKeyLength, Secp256k1.PublicKeyLength));
                }
            }
        }
    }
}
