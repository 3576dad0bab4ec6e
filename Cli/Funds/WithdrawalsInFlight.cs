using System.Collections.Immutable;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>The withdrawals of the last state that an account has sent or gets.</summary>
/// <param name="Found">Those whose content is known. Some may be paid.</param>
/// <param name="Unknown">How many withdrawals of any account the state has whose content is not known.</param>
internal sealed record WithdrawalsInFlight(IReadOnlyList<Withdrawal> Found, ulong Unknown)
{
    /// <summary>
    /// Takes them from the executed blocks. Those from before a snapshot are known only by their proofs on L1.
    /// </summary>
    /// <param name="session">The account.</param>
    /// <param name="portal">The rollup's portal, and the L1 blocks of its life.</param>
    /// <param name="state">The last state.</param>
    /// <param name="seen">The withdrawals of the executed blocks.</param>
    /// <param name="token">The token on L1 whose withdrawals are wanted; zero for ether.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<WithdrawalsInFlight> FindAsync(
        BridgeSession session,
        LogFilter portal,
        StateLayer state,
        SeenWithdrawals seen,
        Address token,
        CancellationToken cancellationToken)
    {
        TokenBridge bridge = session.Rollup.Bridge;
        HashSet<Hash256> known = [];
        List<Withdrawal> found = [];
        foreach (Withdrawal withdrawal in seen.Read())
        {
            if (IsInState(withdrawal.Hash) && known.Add(withdrawal.Hash) && IsWanted(withdrawal))
            {
                found.Add(withdrawal);
            }
        }

        // Slot 1 of the message passer counts its messages.
        AccountProof? passer = state.TryProve(Withdrawal.MessagePasser, [UInt256.One], cancellationToken);
        ulong count = (ulong)(passer?.Storage[0].Value ?? default);
        if ((ulong)known.Count < count)
        {
            Chain l1 = session.L1;
            ImmutableArray<L1Log> logs =
                await l1.Client.GetLogsAsync(portal, cancellationToken).ConfigureAwait(false);
            known.UnionWith(Named(logs, PortalAbi.WithdrawalFinalizedTopic).Select(log => log.Topics[1]));
            foreach (L1Log log in Named(logs, PortalAbi.WithdrawalProvenTopic))
            {
                if (known.Contains(log.Topics[1]) || !IsInState(log.Topics[1]))
                {
                    continue;
                }

                L1TransactionData? proof = await l1.Client
                    .GetTransactionAsync(log.TransactionHash, log.BlockHash, cancellationToken).ConfigureAwait(false);
                if (proof is not null && PortalCalls.FindProven(proof.Input, log) is { } withdrawal
                    && known.Add(withdrawal.Hash) && IsWanted(withdrawal))
                {
                    found.Add(withdrawal);
                }
            }
        }

        return new WithdrawalsInFlight(found, count - Math.Min(count, (ulong)known.Count));

        bool IsInState(Hash256 hash) => Prove(state, hash) is { Storage: [{ Value.IsZero: false }] };

        bool IsWanted(Withdrawal withdrawal) => bridge.PaymentOf(withdrawal) is var payment
            && payment.Token == token && !payment.Amount.IsZero
            && (payment.From == session.Account || payment.To == session.Account);
    }

    /// <summary>The message passer's account in a state, with the slot of a withdrawal.</summary>
    public static AccountProof? Prove(StateLayer state, Hash256 withdrawal) => state.TryProve(
        Withdrawal.MessagePasser, [UInt256.FromBigEndian(PassedMessages.SlotOf(withdrawal).ToArray())]);

    private static IEnumerable<L1Log> Named(ImmutableArray<L1Log> logs, Hash256 topic) =>
        logs.Where(log => log.Topics.Length > 1 && log.Topics[0] == topic);
}
