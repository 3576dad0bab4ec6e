namespace Cloud.Gateway.JsonRpc;

/// <summary>What a method needs of its block. That decides whether it waits for a seal at latest.</summary>
internal enum BlockUse
{
    /// <summary>The sealed block, with its hash, receipts and state root.</summary>
    Whole,

    /// <summary>The same, but wallets ask before each transaction, and monitors with a short timeout.</summary>
    Head,

    /// <summary>Only its state, which is there before the seal.</summary>
    State,

    /// <summary>Nothing of latest: the method prepares a transaction, and runs at pending instead.</summary>
    Preparation,
}
