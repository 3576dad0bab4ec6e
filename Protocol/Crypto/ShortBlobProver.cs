using static Cloud.Protocol.Crypto.Blst;

namespace Cloud.Protocol.Crypto;

/// <summary>Cell proofs of a blob that is zero after its first few field elements, as that of a quiet rollup is. Thread-safe.</summary>
/// <remarks>
/// A proof is linear in the blob. So with the proofs of the blobs that are 1 in one element, each is a sum of as many points as the blob has elements, where c-kzg does the same work for
/// any blob. <c>./bench.sh crypto</c> has both.
/// </remarks>
internal sealed unsafe class ShortBlobProver
{
    /// <summary>Most field elements of a short blob. The head, three signatures and a transfer are 12; each costs one whole proving at the start.</summary>
    internal const int MaxElements = 24;

    // Bits of a scalar that one look into the table covers: 18 MiB in all.
    private const int Window = 7;
    private const int PointsPerCell = MaxElements << (Window - 1);
    private const int ScalarBits = 255;

    private readonly P1Affine[] _multiples = new P1Affine[Kzg.CellsPerExtendedBlob * PointsPerCell];

    /// <summary>Makes the table with c-kzg's settings.</summary>
    internal ShortBlobProver(nint settings)
    {
        byte[] blob = new byte[Kzg.BlobLength];
        byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
        fixed (byte* proven = proofs)
        fixed (P1Affine* units = new P1Affine[Kzg.CellsPerExtendedBlob * MaxElements], multiples = _multiples)
        {
            for (int element = 0; element < MaxElements; element++)
            {
                Array.Clear(blob);
                blob[((element + 1) * Kzg.FieldElementLength) - 1] = 1;
                _ = Kzg.ProveCells(blob, default, proofs, settings);
                for (int cell = 0; cell < Kzg.CellsPerExtendedBlob; cell++)
                {
                    _ = P1Uncompress(units + (cell * MaxElements) + element, proven + (cell * Kzg.ProofLength));
                }
            }

            // For blst a list that ends after its first pointer means an array.
            P1Affine** points = stackalloc P1Affine*[] { null, null };
            for (int cell = 0; cell < Kzg.CellsPerExtendedBlob; cell++)
            {
                points[0] = units + (cell * MaxElements);
                P1sPrecompute(multiples + (cell * PointsPerCell), Window, points, MaxElements);
            }
        }
    }

    /// <summary>Writes the 128 proofs; false where the blob is not short, or has what is no field element.</summary>
    internal bool TryProve(ReadOnlySpan<byte> blob, Span<byte> proofs)
    {
        // blst wants two points at least.
        int count = Math.Max(2, (blob.LastIndexOfAnyExcept((byte)0) / Kzg.FieldElementLength) + 1);
        if (count > MaxElements || !Kzg.AreFieldElements(blob[..(count * Kzg.FieldElementLength)]))
        {
            return false;
        }

        Scalar* elements = stackalloc Scalar[MaxElements];
        byte** scalars = stackalloc byte*[] { (byte*)elements, null };
        fixed (byte* data = blob, output = proofs)
        fixed (P1Affine* multiples = _multiples)
        {
            for (int element = 0; element < count; element++)
            {
                ScalarFromBigEndian(elements + element, data + (element * Kzg.FieldElementLength));
            }

            for (int cell = 0; cell < Kzg.CellsPerExtendedBlob; cell++)
            {
                P1 sum;
                P1Affine proof;
                P1sMultiplyPrecomputed(&sum, multiples + (cell * PointsPerCell), Window, (nuint)count, scalars, ScalarBits, null);
                P1ToAffine(&proof, &sum);
                P1Compress(output + (cell * Kzg.ProofLength), &proof);
            }
        }

        return true;
    }
}
