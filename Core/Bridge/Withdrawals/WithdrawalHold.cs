namespace Cloud.Bridge.Withdrawals;

/// <summary>Why L1 does not pay a withdrawal yet.</summary>
public enum WithdrawalHold
{
    /// <summary>The delay after the withdrawal's own proof runs.</summary>
    Delay,

    /// <summary>Verifiers can still veto the state that it is proven against.</summary>
    Challenge,

    /// <summary>A verifier has vetoed that state or an earlier one. A veto has no fixed end.</summary>
    Veto,

    /// <summary>The guardian has paused payouts.</summary>
    Pause,
}
