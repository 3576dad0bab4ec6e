using Cloud.Tenants;

namespace Cloud.Gateway.Operators;

/// <summary>Which API keys may make the node's payer call the rollup's contract.</summary>
/// <param name="Scopes">Any of them will do.</param>
internal sealed record PayerAccess(ApiScope Scopes)
{
    internal static PayerAccess Usual { get; } = new(ApiScope.Operator | ApiScope.Validators);

    /// <summary>For a contract that a customer has named, which could burn any amount of gas.</summary>
    internal static PayerAccess HostOnly { get; } = new(ApiScope.Host);
}
