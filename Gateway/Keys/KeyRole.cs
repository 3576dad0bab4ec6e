using Cloud.Tenants;

namespace Cloud.Gateway.Keys;

/// <summary>Names for the usual sets of scopes. Only scopes are stored and checked.</summary>
internal static class KeyRole
{
    /// <summary>The roles, for refusals.</summary>
    public const string Names = "host, admin and application";

    /// <summary>The scopes that a role stands for; null for an unknown role.</summary>
    public static ApiScope? ScopesOf(string role) => role switch
    {
        "host" => ApiScope.Host | ApiScope.Operator,
        "admin" => ApiScope.Operator,
        "application" => ApiScope.Rpc,
        _ => null,
    };

    /// <summary>The role of a key.</summary>
    public static string Of(ApiKey key) =>
        key.Allows(ApiScope.Host) ? "host" : key.Allows(ApiScope.Operator) ? "admin" : "application";
}
