using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Vault;

/// <summary>Decides which steps of the fees' way are possible, and which of them are worth their gas.</summary>
/// <param name="Vault">The vault.</param>
/// <param name="Treasury">The treasury.</param>
/// <param name="Head">L1's newest block.</param>
public sealed record VaultRules(VaultState Vault, TreasuryState Treasury, L1Block Head)
{
    private const ulong Day = 86_400;
    private const ulong Hour = 3600;

    // How many times its gas a step must move. A withdrawal that was begun survives a rise of L1's prices.
    private const ulong UsualGain = 50;
    private const ulong GainOnTheWay = 10;
    private const ulong UrgentGain = 3;

    // Gas under Osaka, rounded up. The whole way has the message, an output, and the three later steps.
    private const ulong WholeWayGas = 900_000;
    private const ulong StepGas = 200_000;
    private const ulong AmsterdamFactor = 3;

    /// <summary>The tip that is expected on L1, in wei.</summary>
    public UInt256 Tip { get; init; }

    /// <summary>Unix seconds of the last distribution since a withdrawal was paid; 0 where none is known.</summary>
    public ulong DistributedAt { get; init; }

    /// <summary>Whether a message that makes the vault withdraw is in no checkpoint on L1 yet.</summary>
    public static bool IsWithdrawalQueued(RollupState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        for (ulong index = state.Inbox.Count; index > state.Pending.Record.DepositCount; index--)
        {
            if (state.Inbox[index] is { GasLimit: >= VaultContract.WithdrawGas, Value.IsZero: true } message
                && message.To == VaultContract.Address && message.Data == VaultContract.Withdraw)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The steps that the contracts accept now. The ones nearest to the keys are first.</summary>
    public IEnumerable<VaultStep> Possible()
    {
        foreach (VaultState.Transfer open in Vault.Open.Where(static open => open.Stage is WithdrawalStage.Payable))
        {
            yield return new VaultStep.Deliver(open.Withdrawal);
        }

        if (!Treasury.Payable.IsZero)
        {
            yield return new VaultStep.Distribute(Treasury.Address, Treasury.Payable);
        }

        foreach (VaultState.Transfer open in Vault.Open)
        {
            if (open.Stage is WithdrawalStage.Provable provable)
            {
                yield return new VaultStep.Prove(open.Withdrawal, provable.Output);
            }
        }

        if (Vault.Balance >= VaultContract.LeastAmount && Head.Timestamp >= Vault.NextAt)
        {
            yield return new VaultStep.Withdraw(Vault.Balance);
        }
    }

    /// <summary>Whether the keeper pays for a step: daily at a large gain, or sooner for a low key.</summary>
    public bool IsDue(VaultStep step)
    {
        ArgumentNullException.ThrowIfNull(step);
        bool isLow = Treasury.IsAnyKeyLow;
        return step switch
        {
            VaultStep.Withdraw when isLow && Treasury.Balance + Vault.InTransit < Treasury.Lack =>
                Gains(UrgentGain, WholeWayGas),
            VaultStep.Withdraw =>
                Head.Timestamp + VaultContract.Interval >= Vault.NextAt + Day && Gains(UsualGain, WholeWayGas),
            VaultStep.Distribute => Head.Timestamp >= DistributedAt + (isLow ? Hour : Day)
                && Gains(isLow ? UrgentGain : UsualGain, StepGas),
            _ => Gains(isLow ? UrgentGain : GainOnTheWay, StepGas),
        };

        bool Gains(ulong times, ulong gas) => Buys(step.Value, times * gas, Head, Tip);
    }

    /// <summary>Whether a worker's share is worth the gas of its repayment. A smaller one waits, and grows.</summary>
    internal static bool IsWorthClaiming(UInt256 share, L1Block head, UInt256 tip) =>
        !share.IsZero && Buys(share, GainOnTheWay * StepGas, head, tip);

    private static bool Buys(UInt256 wei, ulong gas, L1Block head, UInt256 tip) =>
        wei / (gas * (head.Fork == L1Fork.Osaka ? 1 : AmsterdamFactor)) >= head.BaseFeePerGas + tip;
}
