using Cloud.Harness;
using Cloud.Protocol.Proofs;

namespace Cloud.Parsers.Tests;

internal sealed class ProofTarget : Target
{
    internal override IEnumerable<byte[]> Seeds() =>
        Directory.GetFiles(Checkout.PathOf("clients/verify/tests"), "sample-proof*.json")
            .Order(StringComparer.Ordinal).Select(File.ReadAllBytes);

    internal override bool Accepts(byte[] input)
    {
        if (TransactionProofJson.Read(input) is not ProofReading.Ok { Proof: var proof })
        {
            return false;
        }

        new ProofVerifier().Verify(proof);
        return true;
    }
}
