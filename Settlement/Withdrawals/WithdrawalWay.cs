using System.Globalization;

namespace Cloud.Settlement.Withdrawals;

/// <summary>A withdrawal's way: how far it has come, and what to do next.</summary>
/// <param name="Reached">The last step that is done.</param>
/// <param name="Stage">What the portal says of it.</param>
public sealed record WithdrawalWay(WithdrawalStep Reached, WithdrawalStage Stage)
{
    /// <summary>When its delay is over; null before its proof, and afterwards.</summary>
    public DateTimeOffset? PayableAt => (Stage as WithdrawalStage.Delayed)?.PayableAt;

    /// <summary>What to do next, or what to wait for.</summary>
    public string Next => Reached switch
    {
        WithdrawalStep.Sent => "wait for the checkpoint with its block",
        WithdrawalStep.Checkpointed => "wait for the proof of its epoch",
        WithdrawalStep.Proven => "wait until the proven state is reported to the portal on L1",
        WithdrawalStep.Provable => "prove it on L1",
        WithdrawalStep.Delayed => string.Create(CultureInfo.InvariantCulture, $"wait until {PayableAt:u}, then have it paid on L1"),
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
