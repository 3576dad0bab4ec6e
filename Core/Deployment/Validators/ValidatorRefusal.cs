namespace Cloud.Deployment.Validators;

/// <summary>Why a validator cannot join, leave or get its stake back now.</summary>
public enum ValidatorRefusal
{
    /// <summary>A key joins once, until its stake is withdrawn.</summary>
    IsRegistered,

    /// <summary>Only the withdrawer begins the exit.</summary>
    OthersWithdraw,

    /// <summary>It joins the set in the next epoch, and can leave after that.</summary>
    IsNotInSetYet,

    /// <summary>It is a stranger, or has left.</summary>
    CannotLeave,

    /// <summary>It has not begun its exit.</summary>
    HasNotLeft,

    /// <summary>The exit delay is not over.</summary>
    IsTooEarly,

    /// <summary>Fewer validators than the floor would be left. Older contracts then draw no committee.</summary>
    WouldStopChain,

    /// <summary>The withdrawer is not the payer. Its code could burn the payer's gas and revert, without end.</summary>
    PaysAnother,

    /// <summary>Registration is not open, and neither the payer nor the validator is on the allow-list.</summary>
    IsNotAllowed,

    /// <summary>The key has left before, and the payer is not its withdrawer, the key, or on the allow-list.</summary>
    IsReplayed,
}
