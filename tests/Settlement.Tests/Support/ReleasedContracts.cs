using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Tests.Support;

/// <summary>The contracts of earlier releases, which rollups in use still run on (contracts/released).</summary>
internal static class ReleasedContracts
{
    private const int ParametersOfVersion1 = 17;
    private const int ParametersOfVersion2 = 23;

    public static JsonElement Artifact(string contract, int version)
    {
        string file = Path.Combine(Checkout.Root, "contracts", "released", $"{contract}.{version}.json");
        using JsonDocument artifact = JsonDocument.Parse(File.ReadAllText(file));
        return artifact.RootElement.Clone();
    }

    public static Bytes CreationCode(string contract, int version) =>
        Bytes.FromHex(Artifact(contract, version).GetProperty("bytecode").GetString());

    /// <summary>The data of the one transaction that deploys a rollup of version 1 or 2.</summary>
    public static Bytes CreationData(int version, RollupParameters parameters)
    {
        // Each version has added its parameters at the end.
        int words = version == 1 ? ParametersOfVersion1 : ParametersOfVersion2;
        byte[] arguments = ContractVersions.Of(3).Encode(parameters).Encode();
        return (byte[])[.. CreationCode("Rollup", version).Span, .. arguments.AsSpan(0, words * 32)];
    }
}
