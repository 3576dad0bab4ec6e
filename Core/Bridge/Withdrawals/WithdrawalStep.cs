namespace Cloud.Bridge.Withdrawals;

/// <summary>The steps of a withdrawal, in order.</summary>
public enum WithdrawalStep
{
    /// <summary>It has left the L2.</summary>
    Sent,

    /// <summary>The block with it is in a checkpoint on L1.</summary>
    Checkpointed,

    /// <summary>The checkpoint is proven.</summary>
    Proven,

    /// <summary>The portal knows the state with it: it can be proven.</summary>
    Provable,

    /// <summary>It is proven itself, and its delay runs.</summary>
    Delayed,

    /// <summary>The delay is over: it can be paid.</summary>
    Payable,

    /// <summary>It is paid.</summary>
    Paid,

    /// <summary>In place of <see cref="Paid"/>, while the token bridge keeps a payment that was refused.</summary>
    Refused,
}
