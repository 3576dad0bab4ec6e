namespace Cloud.Consensus.Signing;

/// <summary>What a signing ledger needs of the process in which it runs. Thread-safe.</summary>
internal interface ISigningHost
{
    /// <summary>The first slot that no key can have signed when the store last lost writes; 0 for never.</summary>
    ulong SignFrom => 0;

    /// <summary>How long the validators here may take to sign a flashblock before they skip some.</summary>
    TimeSpan SigningBudget => TimeSpan.MaxValue;

    /// <summary>Whether this process may sign: false if others may have taken over its validators.</summary>
    Task<bool> MayActAsync();

    /// <summary>Where a key's flashblocks of a slot are stored before their signatures leave.</summary>
    IFlashblockLog OpenLog(Address key, ulong slot);

    /// <summary>Whether the journal must have a flashblock before a key is asked to sign it.</summary>
    bool NeedsIntent(IValidatorSigner key);
}
