using Cloud.L1.Abi;
using Cloud.Protocol.Primitives;

namespace Cloud.Bridge.Tokens;

/// <summary>
/// Calldata of the bridge on L1 for payments that a token or a receiver has refused. The
/// token zero stands for ether.
/// </summary>
public static class OwedPayments
{
    /// <summary>Asks what an account is owed.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="account">The receiver of the refused payments.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Query(in Address token, in Address account) => Call("owed", token, account);

    /// <summary>Pays what the sender is owed to an address of its choice.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="to">Who gets it.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Collect(in Address token, in Address to) => Call("collect", token, to);

    /// <summary>Pays an account itself what it is owed. Anybody may send it.</summary>
    /// <param name="token">The token on L1.</param>
    /// <param name="account">The receiver of the refused payments.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Retry(in Address token, in Address account) => Call("collectFor", token, account);

    private static Bytes Call(string function, in Address token, in Address account) =>
        new AbiTuple().Add(token).Add(account).EncodeCall(ContractArtifact.L1StandardBridge.Selector(function).Span);
}
