using System.Globalization;
using System.Text.RegularExpressions;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Protocol.Tests.Crypto;

/// <summary>The reference tests of c-kzg-4844, through the fast paths wherever there is one.</summary>
[Trait("Category", "Conformance")]
public sealed partial class KzgVectorTests
{
    [Fact]
    public void Commitments() => Run("blob_to_kzg_commitment", input =>
    {
        byte[] commitment = new byte[Kzg.CommitmentLength];
        return OutputOf(Kzg.CommitToBlob(Bytes(input["blob"]), commitment), commitment);
    });

    [Fact]
    public void Cells_and_their_proofs() => Run("compute_cells_and_kzg_proofs", input =>
    {
        byte[] cells = new byte[Kzg.CellsPerExtendedBlob * Kzg.CellLength];
        byte[] proofs = new byte[Kzg.CellsPerExtendedBlob * Kzg.ProofLength];
        KzgFault fault = Kzg.CommitAndProveCells(Bytes(input["blob"]), new byte[Kzg.CommitmentLength], cells, proofs);
        return OutputOf(fault, [.. cells, .. proofs]);
    });

    [Fact]
    public void Proofs_of_a_point() => Run("compute_kzg_proof", input =>
    {
        byte[] proof = new byte[Kzg.ProofLength];
        byte[] y = new byte[Kzg.FieldElementLength];
        return OutputOf(Kzg.ProvePoint(Bytes(input["blob"]), Bytes(input["z"]), proof, y), [.. proof, .. y]);
    });

    [Fact]
    public void Verification_of_a_point() => Run("verify_kzg_proof", input => VerdictOf(
        Kzg.VerifyPoint(Bytes(input["commitment"]), Bytes(input["z"]), Bytes(input["y"]), Bytes(input["proof"]))));

    [Fact]
    public void Verification_of_cells() => Run("verify_cell_kzg_proof_batch", input => VerdictOf(Kzg.VerifyCells(
        Bytes(input["commitments"]),
        [.. Values(input["cell_indices"]).Select(index => ulong.Parse(index, CultureInfo.InvariantCulture))],
        Bytes(input["cells"]),
        Bytes(input["proofs"]))));

    private static void Run(string function, Func<Dictionary<string, string>, string> compute)
    {
        IReadOnlyList<string> cases = Vectors.KzgCases(function);
        Kzg.EnsureTables();
        foreach (string file in cases)
        {
            // The files are flat: each key is followed by a scalar or by lists of scalars.
            string[] parts = Key().Split(File.ReadAllText(file));
            Dictionary<string, string> fields = parts[1..].Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
            string output = fields["output"].Trim();
            string expected = output is "null" or "true" or "false" ? output : Hex.Encode(Bytes(output));
            Assert.True(expected == compute(fields), file);
        }

        Assert.Null(FastPaths.Fault);
    }

    private static IEnumerable<string> Values(string yaml) => Value().Matches(yaml).Select(match => match.Value);

    private static byte[] Bytes(string yaml) => [.. Values(yaml).SelectMany(value => Hex.Decode(value))];

    private static string OutputOf(KzgFault fault, byte[] output) =>
        fault == KzgFault.None ? Hex.Encode(output) : "null";

    private static string VerdictOf(KzgFault fault) =>
        fault switch { KzgFault.None => "true", KzgFault.ProofMismatch => "false", _ => "null" };

    [GeneratedRegex(@"\b([a-z_]+):")]
    private static partial Regex Key();

    [GeneratedRegex("0x[0-9a-f]*|[0-9]+")]
    private static partial Regex Value();
}
