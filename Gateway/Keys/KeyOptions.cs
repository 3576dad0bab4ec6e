namespace Cloud.Gateway.Keys;

/// <summary>Which API keys there are, and what needs one. Bound from the section <c>Gateway:Keys</c>.</summary>
public sealed class KeyOptions
{
    /// <summary>The configuration section.</summary>
    public const string Section = "Gateway:Keys";

    /// <summary>Fewest characters of <see cref="OperatorKey"/>.</summary>
    public const int LeastSecret = 32;

    /// <summary>An earlier release's file of keys. Each key in it is imported once; it is not written.</summary>
    public string File { get; set; } = "";

    /// <summary>The host's key, at least 32 characters; empty for none.</summary>
    public string OperatorKey { get; set; } = "";

    /// <summary>File that also gets each operator action at this gateway, as a line of JSON; empty for none.</summary>
    public string AuditFile { get; set; } = "";

    /// <summary>An earlier release's file of usage. It is imported once, and not written.</summary>
    public string UsageFile { get; set; } = "";

    /// <summary>Whether JSON-RPC, over HTTP and WebSocket, refuses a client without a key.</summary>
    public bool RequireForRpc { get; set; }

    /// <summary>Whether <c>/metrics</c> needs a key with the scope <c>operator-read</c>.</summary>
    public bool RequireForMetrics { get; set; }
}
