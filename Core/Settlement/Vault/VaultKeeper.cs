using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Vault;

/// <summary>Brings the vault's fees to the keys and the owner. Not safe for several threads.</summary>
/// <remarks>It decides by what both chains show, so a restart or a move to another silo repeats no step.</remarks>
/// <param name="sender">Who pays.</param>
/// <param name="reader">Reads both chains.</param>
public sealed class VaultKeeper(L1Sender sender, VaultReader reader)
{
    private ulong _distributedAt;
    private ulong _triggeredAt;

    /// <summary>Sends the first step that is due, and waits for it.</summary>
    /// <param name="view">L1. The L2's reader must have executed all checkpoints in it.</param>
    /// <param name="treasury">The treasury, as of a recent block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The steps that were tried, in order. Only the last one can be mined.</returns>
    public async Task<IReadOnlyList<(VaultStep Step, SenderOutcome Outcome)>> TickAsync(
        WatcherView view, TreasuryState treasury, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(view);
        VaultState vault =
            await reader.ReadAsync(view.Head.Number, view.FinalizedNumber, cancellationToken).ConfigureAwait(false);
        VaultRules rules =
            new(vault, treasury, view.Head) { Tip = sender.Policy.MinTip, DistributedAt = _distributedAt };
        List<(VaultStep, SenderOutcome)> tried = [];
        foreach (VaultStep step in rules.Possible().Where(rules.IsDue))
        {
            if (step is VaultStep.Withdraw && IsTriggered(view))
            {
                continue;
            }

            // A step that cannot be sent, such as a proof whose state is gone, must not hold the others up.
            if (await TryAsync(step, rules, cancellationToken).ConfigureAwait(false) is { } outcome)
            {
                tried.Add((step, outcome));
                if (outcome is not SenderOutcome.NotSent)
                {
                    Record(step, view.Head.Timestamp);
                    break;
                }
            }
        }

        return tried;
    }

    /// <summary>The pause covers a view that lags, and bounds the cost of a message that fails on the L2.</summary>
    private bool IsTriggered(WatcherView view) =>
        view.Head.Timestamp < _triggeredAt + VaultContract.Interval || VaultRules.IsWithdrawalQueued(view.State);

    private void Record(VaultStep step, ulong now)
    {
        switch (step)
        {
            case VaultStep.Withdraw:
                _triggeredAt = now;
                break;
            case VaultStep.Deliver:
                _distributedAt = 0;
                break;
            case VaultStep.Distribute:
                // Whatever it paid: a receiver can pass the simulation and still refuse the payment.
                _distributedAt = now;
                break;
        }
    }

    /// <returns>Null for a distribution that would pay too little, since receivers refuse or it is done.</returns>
    private async Task<SenderOutcome?> TryAsync(VaultStep step, VaultRules rules, CancellationToken cancellationToken)
    {
        L1Call call;
        try
        {
            call = await reader.CallOfAsync(step, cancellationToken).ConfigureAwait(false);
            if (step is VaultStep.Distribute)
            {
                CallOutcome simulated =
                    await sender.Client.CallAsync(call, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
                UInt256 paid =
                    simulated is CallOutcome.Returned answer ? TreasuryCalls.ReadPaid(answer.Data) : step.Value;
                if (paid.IsZero || !rules.IsDue(new VaultStep.Distribute(call.To, paid)))
                {
                    return null;
                }
            }
        }
        catch (L1Exception exception)
        {
            return new SenderOutcome.NotSent(exception.Message);
        }

        return await sender.SendAsync(new L1Request(call.To, call.Data), cancellationToken).ConfigureAwait(false);
    }
}
