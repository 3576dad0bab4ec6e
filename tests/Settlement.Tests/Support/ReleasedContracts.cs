using System.Text.Json;
using Cloud.Harness;
using Cloud.L1.Contracts;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Tests.Support;

/// <summary>The contracts of earlier releases, which rollups in use still run on (contracts/released).</summary>
internal static class ReleasedContracts
{
    private const int ParametersOfVersion1 = 17;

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
        if (version == 2)
        {
            return parameters.CreationData();
        }

        ReadOnlySpan<byte> arguments = parameters.CreationData().Span[CreationCode("Rollup", 2).Length..];
        return (byte[])[.. CreationCode("Rollup", version).Span, .. arguments[..(ParametersOfVersion1 * 32)]];
    }
}
