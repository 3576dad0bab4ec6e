namespace Cloud.Tenants;

/// <summary>What a key allows.</summary>
[Flags]
public enum ApiScope
{
    /// <summary>Nothing beyond what everybody may do.</summary>
    None = 0,

    /// <summary>Reading and sending at the key's own rate.</summary>
    Rpc = 1,

    /// <summary>Traces and other requests that cost much.</summary>
    Debug = 2,

    /// <summary>Registering web-hooks.</summary>
    Webhooks = 4,

    /// <summary>Looking at validators, publishers and ledgers.</summary>
    OperatorRead = 8,

    /// <summary>Exporting ledgers, managing keys, and every other scope but <see cref="Host"/>.</summary>
    Operator = 16,

    /// <summary>Bringing validators, and managing those.</summary>
    Validators = 32,

    /// <summary>What only those do who run the process: draining it, forcing an exit, deleting such keys.</summary>
    Host = 64,
}
