using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Client;
using Cloud.Settlement.Rollups;

namespace Cloud.Gateway.Status;

/// <summary>What the standard bridge pays for a withdrawal. The portal only knows that the bridge was called.</summary>
internal sealed class BridgePayments(IL1Client l1, Address rollup, Address portal)
{
    private TokenBridge? _bridge;
    private KeptPayments? _kept;

    /// <summary>Adds the payment to a withdrawal's document, and corrects its step if it was refused.</summary>
    public async Task<WithdrawalDocument> AddAsync(
        WithdrawalDocument document, Withdrawal withdrawal, CancellationToken token)
    {
        if (_bridge is null && !withdrawal.Data.IsEmpty)
        {
            DeployedRollup deployed = await DeployedRollup.ReadAsync(l1, rollup, token);
            _bridge = new TokenBridge(rollup, deployed.Contract);
        }

        if (_bridge?.ReadWithdrawal(withdrawal) is not { } paid)
        {
            return document;
        }

        bool isEther = paid.Token == default;
        document = document with
        {
            Payment = new(isEther ? null : paid.Token, isEther ? null : paid.TokenOnL2, paid.To, paid.Amount),
        };
        if (document.Step != WithdrawalStep.Paid)
        {
            return document;
        }

        _kept ??= new KeptPayments(l1, _bridge, portal);
        return await _kept.IsKeptAsync(withdrawal, token)
            ? document with { Step = WithdrawalStep.Refused, Next = AdviceOf(paid, isEther) }
            : document;
    }

    private static string AdviceOf(TokenDeposit paid, bool isEther) =>
        $"the {(isEther ? "receiver" : "token")} refused the payment on L1, and the bridge keeps it. The receiver "
        + $"collects it with: cloud withdraw --collect{(isEther ? "" : $" --token {paid.Token}")} --to ADDRESS";
}
