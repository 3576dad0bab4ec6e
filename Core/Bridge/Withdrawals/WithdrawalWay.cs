namespace Cloud.Bridge.Withdrawals;

/// <summary>A withdrawal's way: how far it has come, and what to do next.</summary>
/// <param name="Reached">The last step that is done.</param>
/// <param name="Stage">What the portal says of it.</param>
public sealed record WithdrawalWay(WithdrawalStep Reached, WithdrawalStage Stage)
{
    /// <summary>When its delay is over; null before its proof, and afterwards.</summary>
    public DateTimeOffset? PayableAt => (Stage as WithdrawalStage.Delayed)?.PayableAt;

    /// <summary>Why L1 holds its payment back; null where nothing does.</summary>
    public WithdrawalHold? Hold => Stage switch
    {
        WithdrawalStage.Delayed delayed => delayed.Hold,
        WithdrawalStage.Waiting { IsVetoed: true } => WithdrawalHold.Veto,
        _ => null,
    };

    /// <summary>What to do next, or what to wait for.</summary>
    public string Next => Reached switch
    {
        _ when Hold is WithdrawalHold.Veto =>
            "a verifier's veto stops payouts; wait until it is lifted, or claim the funds once the chain has ended",
        _ when Stage is WithdrawalStage.Delayed delayed => $"{delayed.Advice}, then have it paid on L1",
        WithdrawalStep.Sent => "wait for the checkpoint with its block",
        WithdrawalStep.Checkpointed => "wait for the proof of its epoch",
        WithdrawalStep.Proven => "wait until the proven state is reported to the portal on L1",
        WithdrawalStep.Provable => "prove it on L1",
        WithdrawalStep.Payable => "have it paid on L1",
        _ => "nothing",
    };

    /// <summary>Joins what both chains say.</summary>
    /// <param name="stage">What the portal says.</param>
    /// <param name="isCheckpointed">Whether the block with it is on L1.</param>
    /// <param name="isProven">Whether that block is proven there.</param>
    /// <returns>The way.</returns>
    public static WithdrawalWay Of(WithdrawalStage stage, bool isCheckpointed, bool isProven) => new(
        stage switch
        {
            WithdrawalStage.Waiting => isProven ? WithdrawalStep.Proven : isCheckpointed ? WithdrawalStep.Checkpointed : WithdrawalStep.Sent,
            WithdrawalStage.Provable => WithdrawalStep.Provable,
            WithdrawalStage.Delayed => WithdrawalStep.Delayed,
            WithdrawalStage.Payable => WithdrawalStep.Payable,
            _ => WithdrawalStep.Paid,
        },
        stage);
}
