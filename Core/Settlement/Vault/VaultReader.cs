using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Vault;

/// <summary>Reads the vault and its withdrawals from the state of both chains. Not safe for several threads.</summary>
/// <param name="l1">L1.</param>
/// <param name="l2">The L2.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="portal">Its portal.</param>
public sealed class VaultReader(IL1Client l1, IL2Reader l2, Address rollup, Address portal)
{
    /// <summary>At the vault's highest rate these are ten days, which is longer than a withdrawal takes.</summary>
    public const int DefaultHistory = 256;

    private readonly PortalReader _portal = new(l1, portal);

    // By the withdrawal's index: the L1 block at which it was first seen paid, and whether that block is final.
    private Dictionary<ulong, (ulong SeenAt, bool IsFinal)> _paid = [];

    /// <summary>How many of the newest withdrawals it looks at.</summary>
    public int History { get; init; } = DefaultHistory;

    /// <summary>Reads the vault. L1 is not asked again about a withdrawal whose payment is final.</summary>
    /// <param name="head">L1's newest block.</param>
    /// <param name="finalized">L1's newest final block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<VaultState> ReadAsync(ulong head, ulong finalized, CancellationToken cancellationToken)
    {
        UInt256 balance = await l2.GetBalanceAsync(VaultContract.Address, cancellationToken).ConfigureAwait(false);
        UInt256 first = await SlotAsync(VaultContract.HeadSlot).ConfigureAwait(false);
        UInt256 all = await SlotAsync(VaultContract.CountSlot).ConfigureAwait(false);

        (Address treasury, ulong nextAt) = VaultContract.ReadHead(first);
        ulong count = (ulong)all;
        List<VaultState.Transfer> open = [];
        Dictionary<ulong, (ulong, bool)> paid = [];
        for (ulong index = count - Math.Min(count, (ulong)History); index < count; index++)
        {
            (ulong seenAt, bool isFinal) = _paid.GetValueOrDefault(index, (head, false));
            if (isFinal)
            {
                paid[index] = (seenAt, true);
                continue;
            }

            UInt256 word = await SlotAsync(VaultContract.SlotOf(index)).ConfigureAwait(false);

            (Withdrawal withdrawal, ulong block) = VaultContract.ReadSent(word, treasury);
            WithdrawalStage stage =
                await _portal.FindStageAsync(withdrawal.Hash, block, cancellationToken).ConfigureAwait(false);
            if (stage is WithdrawalStage.Paid)
            {
                paid[index] = (seenAt, seenAt < finalized);
            }
            else
            {
                open.Add(new VaultState.Transfer(index, withdrawal, stage));
            }
        }

        _paid = paid;
        return new VaultState(balance, nextAt, [.. open]);

        Task<UInt256> SlotAsync(UInt256 slot) =>
            l2.GetStorageAsync(VaultContract.Address, slot, cancellationToken);
    }

    /// <summary>The L1 transaction of a step.</summary>
    public async Task<L1Call> CallOfAsync(VaultStep step, CancellationToken cancellationToken) => step switch
    {
        VaultStep.Withdraw => new L1Call(
            rollup,
            RollupCalls.Deposit(VaultContract.Address, VaultContract.WithdrawGas, VaultContract.Withdraw.Span)),
        VaultStep.Prove prove => new L1Call(portal, await new WithdrawalProver(_portal, l2)
            .ProveAsync(prove.Withdrawal, prove.Output, cancellationToken).ConfigureAwait(false)),
        VaultStep.Deliver deliver =>
            new L1Call(portal, PortalCalls.Deliver(deliver.Withdrawal)),
        VaultStep.Distribute distribute =>
            new L1Call(distribute.Treasury, TreasuryCalls.Distribute),
        _ => throw new InvalidOperationException($"Unknown step {step}."),
    };
}
