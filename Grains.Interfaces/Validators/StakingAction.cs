namespace Cloud.Grains.Interfaces.Validators;

/// <summary>What a <see cref="StakingOrder"/> asks for.</summary>
public enum StakingAction
{
    /// <summary>Pay the stake of a new validator.</summary>
    Register,

    /// <summary>Begin an exit, unless too few would stay.</summary>
    Exit,

    /// <summary>Begin an exit regardless.</summary>
    ForceExit,

    /// <summary>Withdraw a stake that returns to the payer.</summary>
    Withdraw,

    /// <summary>Withdraw a stake to any withdrawer.</summary>
    ForceWithdraw,
}
