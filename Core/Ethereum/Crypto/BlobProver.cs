using System.Runtime.InteropServices;
using System.Security.Cryptography;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto;

/// <summary>Commitments and cell proofs from tables of 30 MiB: the bytes that c-kzg gives, with its transforms of scalars, and <see cref="FixedBaseSum"/> and <see cref="PointTransform"/> for points. Thread-safe.</summary>
/// <remarks>
/// Feist and Khovratovich, "Fast amortized KZG proofs". A cell's proof commits to the blob's polynomial divided by X^64 - z. That is a polynomial in z whose coefficient k - 1 commits
/// to the blob's coefficients from 64 k on. With coefficients and set-up in 64 columns, all of these are a sum of 64 correlations, each a product of transforms.
/// The same sum for k = 0 is the blob's commitment.
/// </remarks>
internal sealed unsafe partial class BlobProver
{
    private const int Elements = Kzg.FieldElementsPerBlob;
    private const int Cells = Kzg.CellsPerExtendedBlob;
    private const int Columns = Kzg.CellLength / Kzg.FieldElementLength;
    private const int Rows = Elements / Columns;

    // Sums that share their inversions; the terms of more would not stay in the caches.
    private const int Together = 4;

    private readonly nint _settings;
    private readonly PointTransform _transform = new();
    private readonly FixedBaseSum _commitment;
    private readonly FixedBaseSum[] _spectrum = new FixedBaseSum[Cells / Together];

    /// <summary>Makes the tables of a set-up that c-kzg has accepted, with the settings that it made of it.</summary>
    internal BlobProver(TrustedSetup setup, nint settings)
    {
        _settings = settings;
        fixed (P1* lagrange = PointsOf(setup.G1Lagrange))
        {
            Require(ReverseBitOrder(lagrange, (nuint)sizeof(P1), Elements));
            _commitment = new FixedBaseSum(new ReadOnlySpan<P1>(lagrange, Elements), window: 12);
        }

        P1[] powers = PointsOf(setup.G1Monomial);
        P1[] spectra = new P1[Cells * Columns];
        fixed (P1* backwards = new P1[Cells], transformed = new P1[Cells])
        {
            for (int column = 0; column < Columns; column++)
            {
                for (int row = 0; row < Rows; row++)
                {
                    backwards[(Cells - row) % Cells] = powers[(row * Columns) + column];
                }

                _transform.Apply(transformed, backwards);
                for (int frequency = 0; frequency < Cells; frequency++)
                {
                    spectra[(frequency * Columns) + column] = transformed[(Cells - frequency) % Cells];
                }
            }
        }

        for (int frequency = 0; frequency < Cells; frequency += Together)
        {
            _spectrum[frequency / Together] = new FixedBaseSum(spectra.AsSpan(frequency * Columns, Together * Columns), window: 9);
        }
    }

    /// <summary>Reads compressed points that are known to be right.</summary>
    internal static P1[] PointsOf(ReadOnlySpan<byte> compressed)
    {
        P1[] points = new P1[compressed.Length / Kzg.ProofLength];
        fixed (byte* input = compressed)
        fixed (P1* output = points)
        {
            for (int i = 0; i < points.Length; i++)
            {
                P1Affine point;
                Require(P1Uncompress(&point, input + (i * Kzg.ProofLength)));
                P1FromAffine(output + i, &point);
            }
        }

        return points;
    }

    /// <summary>Field elements of a blob up to the last one that is not zero.</summary>
    internal static int CountElements(ReadOnlySpan<byte> blob) => (blob.LastIndexOfAnyExcept((byte)0) + Kzg.FieldElementLength) / Kzg.FieldElementLength;

    /// <summary>Reads a blob's first elements.</summary>
    internal static void Read(ReadOnlySpan<byte> blob, Span<Scalar> elements)
    {
        for (int i = 0; i < elements.Length; i++)
        {
            Span<byte> element = MemoryMarshal.AsBytes(elements.Slice(i, 1));
            blob.Slice(i * element.Length, element.Length).CopyTo(element);
            element.Reverse();
        }
    }

    /// <summary>Writes a point as a commitment or proof has it.</summary>
    internal static void Write(P1 point, Span<byte> compressed)
    {
        P1Affine affine;
        P1ToAffine(&affine, &point);
        fixed (byte* output = compressed[..Kzg.ProofLength])
        {
            P1Compress(output, &affine);
        }
    }

    /// <summary>Commits to a whole blob of field elements.</summary>
    internal void Commit(ReadOnlySpan<byte> blob, Span<byte> commitment)
    {
        // 128 KiB at most.
        Span<Scalar> elements = stackalloc Scalar[CountElements(blob)];
        Read(blob, elements);
        Write(_commitment.Of(elements), commitment);
    }

    /// <summary>Writes the 128 proofs of a whole blob of field elements, and its commitment where there is room for it.</summary>
    internal void ProveCells(ReadOnlySpan<byte> blob, Span<byte> proofs, Span<byte> commitment = default)
    {
        P1* points = stackalloc P1[Cells];
        P1* transformed = stackalloc P1[Cells];
        Correlate(blob, points);
        _transform.Apply(transformed, points);
        if (!commitment.IsEmpty)
        {
            Write(transformed[0], commitment);
        }

        for (int k = 1; k <= Cells; k++)
        {
            points[k - 1] = k < Rows ? transformed[k] : default;
        }

        _transform.Apply(transformed, points);
        Require(ReverseBitOrder(transformed, (nuint)sizeof(P1), Cells));
        for (int cell = 0; cell < Cells; cell++)
        {
            Write(transformed[cell], proofs[(cell * Kzg.ProofLength)..]);
        }
    }

    /// <summary>The inverse transform of the correlations' sum. Taken on the side of the scalars, its division by 128 costs no multiplication of a point.</summary>
    private void Correlate(ReadOnlySpan<byte> blob, P1* sums)
    {
        Fr* values = (Fr*)NativeMemory.AllocZeroed((2 * Elements) + (2 * Cells) + (Cells * Columns), (nuint)sizeof(Fr));
        try
        {
            Fr* coefficients = values + Elements, padded = coefficients + Elements, transformed = padded + Cells;
            Scalar* scalars = (Scalar*)(transformed + Cells);
            fixed (byte* data = blob)
            {
                Require(ValuesOf(values, data));
            }

            Require(CoefficientsOf(coefficients, values, Elements, _settings));
            for (int column = 0; column < Columns; column++)
            {
                for (int row = 0; row < Rows; row++)
                {
                    padded[row] = coefficients[(row * Columns) + column];
                }

                Require(TransformBack(transformed, padded, Cells, _settings));
                for (int frequency = 0; frequency < Cells; frequency++)
                {
                    ScalarFromFr(scalars + (frequency * Columns) + column, transformed + frequency);
                }
            }

            for (int frequency = 0; frequency < Cells; frequency += Together)
            {
                _spectrum[frequency / Together].Of(new ReadOnlySpan<Scalar>(scalars + (frequency * Columns), Together * Columns), new Span<P1>(sums + frequency, Together));
            }
        }
        finally
        {
            NativeMemory.Free(values);
        }
    }

    private static void Require(int result)
    {
        if (result != Success)
        {
            throw new CryptographicException($"c-kzg or blst has failed with the code {result}.");
        }
    }

    [LibraryImport(NativeLibraries.KzgName, EntryPoint = "blob_to_polynomial")]
    private static partial int ValuesOf(Fr* values, byte* blob);

    [LibraryImport(NativeLibraries.KzgName, EntryPoint = "poly_lagrange_to_monomial")]
    private static partial int CoefficientsOf(Fr* coefficients, Fr* values, nuint count, nint settings);

    [LibraryImport(NativeLibraries.KzgName, EntryPoint = "fr_ifft")]
    private static partial int TransformBack(Fr* result, Fr* elements, nuint count, nint settings);

    [LibraryImport(NativeLibraries.KzgName, EntryPoint = "bit_reversal_permutation")]
    private static partial int ReverseBitOrder(void* values, nuint size, nuint count);
}
