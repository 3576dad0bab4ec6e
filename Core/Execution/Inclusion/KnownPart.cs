namespace Cloud.Execution.Inclusion;

/// <summary>The part of an account that a condition names. The numbers are stored and sent.</summary>
public enum KnownPart
{
    /// <summary>The root of its storage.</summary>
    StorageRoot = 0,

    /// <summary>One slot of its storage.</summary>
    Slot = 1,

    /// <summary>Its balance in wei.</summary>
    Balance = 2,

    /// <summary>Its nonce.</summary>
    Nonce = 3,

    /// <summary>The hash of its code.</summary>
    CodeHash = 4,
}
