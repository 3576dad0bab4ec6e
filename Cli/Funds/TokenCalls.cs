using Cloud.L1.Abi;
using Cloud.Protocol.Primitives;

namespace Cloud.Cli.Funds;

/// <summary>Calldata of ERC-20 tokens, and of the bridge's record of them.</summary>
internal static class TokenCalls
{
    /// <summary><c>balanceOf</c>.</summary>
    public static Bytes BalanceOf(Address owner) => Call("balanceOf", new AbiTuple().Add(owner));

    /// <summary><c>allowance</c>.</summary>
    public static Bytes Allowance(Address owner, Address spender) =>
        Call("allowance", new AbiTuple().Add(owner).Add(spender));

    /// <summary><c>approve</c>.</summary>
    public static Bytes Approve(Address spender, UInt256 units) =>
        Call("approve", new AbiTuple().Add(spender).Add(units));

    /// <summary><c>transfer</c>.</summary>
    public static Bytes Transfer(Address to, UInt256 units) => Call("transfer", new AbiTuple().Add(to).Add(units));

    /// <summary><c>transferFrom</c>.</summary>
    public static Bytes TransferFrom(Address from, Address to, UInt256 units) =>
        Call("transferFrom", new AbiTuple().Add(from).Add(to).Add(units));

    /// <summary>Of the bridge on L1: the units that it has locked for a token on the L2.</summary>
    public static Bytes Locked(Address onL1, Address onL2) =>
        new AbiTuple().Add(onL1).Add(onL2).EncodeCall(ContractArtifact.L1StandardBridge.Selector("deposits").Span);

    private static Bytes Call(string function, AbiTuple arguments) =>
        arguments.EncodeCall(ContractArtifact.BridgedToken.Selector(function).Span);
}
