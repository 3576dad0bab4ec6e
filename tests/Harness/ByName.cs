using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;

namespace Cloud.Harness;

/// <summary>Calls of the contracts by name, since the generated bindings have only what the product calls.</summary>
internal static class ByName
{
    public static Bytes Rollup(string function, ulong? argument = null) =>
        Call(ContractArtifact.Rollup, function, argument is { } value ? new AbiTuple().Add(value) : null);

    public static Bytes Rollup(string function, in Address argument) =>
        Call(ContractArtifact.Rollup, function, new AbiTuple().Add(argument));

    public static Bytes Rollup(string function, in Hash256 argument) =>
        Call(ContractArtifact.Rollup, function, new AbiTuple().Add(argument));

    public static Bytes Portal(string function, AbiTuple? arguments = null) =>
        Call(ContractArtifact.Portal, function, arguments);

    public static Bytes Verifier(string function, AbiTuple? arguments = null) =>
        Call(ContractArtifact.AttestedVerifier, function, arguments);

    private static Bytes Call(ContractArtifact contract, string function, AbiTuple? arguments) =>
        (arguments ?? new AbiTuple()).EncodeCall(contract.Selector(function).Span);
}
