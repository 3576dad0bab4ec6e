using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto;

/// <summary>Cell proofs of a blob that is zero after its first few field elements, as that of a quiet rollup is. Thread-safe.</summary>
/// <remarks>
/// A proof is linear in the blob. So with the proofs of the blobs that are 1 in one element, each is a sum of as many points as the blob has elements, where <see cref="BlobProver"/>
/// does the same work for any blob. <c>./bench.sh crypto</c> has both.
/// </remarks>
internal sealed class ShortBlobProver
{
    /// <summary>Most field elements of a short blob. The checkpoints of <c>./load.sh rollups</c>, one transfer and a committee of four, have 27 to 29; each costs one whole proving at the start.</summary>
    internal const int MaxElements = 40;

    // 17 MiB in all.
    private readonly FixedBaseSum[] _cells;

    internal ShortBlobProver(BlobProver prover)
    {
        byte[] blob = new byte[Kzg.BlobLength];
        byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
        P1[][] units = new P1[MaxElements][];
        for (int element = 0; element < MaxElements; element++)
        {
            Array.Clear(blob);
            blob[((element + 1) * Kzg.FieldElementLength) - 1] = 1;
            prover.ProveCells(blob, proofs);
            units[element] = BlobProver.PointsOf(proofs);
        }

        _cells = [.. Enumerable.Range(0, Kzg.CellsPerExtendedBlob).Select(cell => new FixedBaseSum([.. units.Select(unit => unit[cell])], window: 7))];
    }

    /// <summary>Writes the 128 proofs of a whole blob of field elements; false where it is not short.</summary>
    internal bool TryProve(ReadOnlySpan<byte> blob, Span<byte> proofs)
    {
        int count = BlobProver.CountElements(blob);
        if (count > MaxElements)
        {
            return false;
        }

        Span<Scalar> elements = stackalloc Scalar[count];
        BlobProver.Read(blob, elements);
        for (int cell = 0; cell < _cells.Length; cell++)
        {
            BlobProver.Write(_cells[cell].Of(elements), proofs[(cell * Kzg.ProofLength)..]);
        }

        return true;
    }
}
