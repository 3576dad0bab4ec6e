namespace Cloud.Ethereum.Crypto;

/// <summary>Compares the fast paths with the reference libraries on this machine, before their first use.</summary>
internal static class SelfTests
{
    internal delegate void Recovery(
        ReadOnlySpan<Hash256> digests, ReadOnlySpan<Signature> signatures, Span<Address?> signers);

    /// <summary>Whether a batch recovery finds the keys with which libsecp256k1 signed.</summary>
    internal static bool Recovers(Recovery recover)
    {
        Hash256[] digests = [.. Enumerable.Range(0, 2 * Secp256k1Batch.BestCount).Select(static i => Sample(i))];
        byte[][] keys = [.. digests.Select(static digest => Keccak256.Hash(digest.ToArray()).ToArray())];
        Signature[] signatures = [.. keys.Zip(digests, static (key, digest) => Secp256k1.Sign(key, digest))];
        Address?[] signers = new Address?[digests.Length];
        recover(digests, signatures, signers);
        return signers.SequenceEqual(
            keys.Select(static key => Secp256k1.TryGetAddress(key, out Address signer) ? signer : (Address?)null));
    }

    /// <summary>Whether c-kzg accepts the commitment and all cell proofs that a prover gives for a blob.</summary>
    /// <param name="elements">How many field elements of the blob are not zero.</param>
    /// <param name="prove">Gets the blob, and writes its commitment and its proofs.</param>
    internal static bool Proves(int elements, Action<byte[], byte[], byte[]> prove)
    {
        byte[] blob = new byte[Kzg.BlobLength];
        for (int i = 0; i < elements; i++)
        {
            // The first byte stays zero, which keeps the element below the modulus.
            Sample(i).ToArray().AsSpan(1).CopyTo(blob.AsSpan((i * Kzg.FieldElementLength) + 1));
        }

        byte[] commitment = new byte[Kzg.CommitmentLength];
        byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
        byte[] cells = new byte[Kzg.CellsPerExtendedBlob * Kzg.CellLength];
        prove(blob, commitment, proofs);
        ulong[] indices = [.. Enumerable.Range(0, Kzg.CellsPerExtendedBlob).Select(static i => (ulong)i)];
        return Kzg.ProveCells(blob, cells, default, Kzg.Settings) == KzgFault.None
            && Kzg.VerifyCells([.. indices.SelectMany(_ => commitment)], indices, cells, proofs) == KzgFault.None;
    }

    private static Hash256 Sample(int number) => Keccak256.Hash(BitConverter.GetBytes(number));
}
