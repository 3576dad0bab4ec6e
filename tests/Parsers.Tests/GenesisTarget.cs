using System.Text;
using Cloud.Deployment.Genesis;
using Cloud.Harness;

namespace Cloud.Parsers.Tests;

/// <summary>The genesis file, which a backup holds and which followers read from L1.</summary>
internal sealed class GenesisTarget : Target
{
    internal override IEnumerable<byte[]> Seeds() =>
        [File.ReadAllBytes(Checkout.PathOf("tests/vectors/derivation/genesis.json"))];

    internal override bool Accepts(byte[] input) =>
        GenesisFile.Parse(Encoding.UTF8.GetString(input)) is GenesisReading.Read;
}
