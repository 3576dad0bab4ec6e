using System.Globalization;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Where a withdrawal stands by what the portal says.</summary>
public abstract record WithdrawalStage
{
    private WithdrawalStage()
    {
    }

    /// <summary>The portal does not know the state with it yet.</summary>
    public sealed record Waiting : WithdrawalStage
    {
        /// <summary>Whether a veto keeps that state from the portal. A proof against a vetoed state is void.</summary>
        public bool IsVetoed { get; init; }
    }

    /// <summary>It can be proven now.</summary>
    /// <param name="Output">The output that has it, by its place.</param>
    public sealed record Provable(ulong Output) : WithdrawalStage;

    /// <summary>It is proven, and its delay, a challenge period or a pause runs.</summary>
    /// <param name="PayableAt">When the last of them is over, by L1's clock.</param>
    public sealed record Delayed(DateTimeOffset PayableAt) : WithdrawalStage
    {
        /// <summary>Which of them ends last.</summary>
        public WithdrawalHold Hold { get; init; }

        /// <summary>Until when to wait and why, for people.</summary>
        public string Advice => string.Create(CultureInfo.InvariantCulture, $"wait until {PayableAt:u}") + Hold switch
        {
            WithdrawalHold.Challenge => ", when the challenge period of its state ends",
            WithdrawalHold.Pause => ", when the guardian's pause of payouts ends",
            _ => "",
        };
    }

    /// <summary>It can be paid now.</summary>
    public sealed record Payable : WithdrawalStage;

    /// <summary>It is paid.</summary>
    public sealed record Paid : WithdrawalStage;
}
