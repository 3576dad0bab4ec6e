using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Calldata of the portal, which holds the deposits and pays withdrawals (contracts/src/Portal.sol).</summary>
public static class PortalCalls
{
    /// <summary>Makes the withdrawals up to a proven checkpoint provable.</summary>
    /// <param name="number">Number of the checkpoint.</param>
    /// <param name="record">What the contract keeps of it.</param>
    /// <param name="header">Its header.</param>
    /// <param name="accountProof">Nodes from its state root to the message passer's account.</param>
    /// <returns>Calldata.</returns>
    public static Bytes ProposeOutput(ulong number, CheckpointRecord record, CheckpointHeader header, ImmutableArray<Bytes> accountProof)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(header);
        return PortalAbi.ProposeOutput(number, record.ToAbi(), header.Encode(), accountProof);
    }

    /// <summary>Shows that a withdrawal is among those of an output; its delay begins.</summary>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="output">The output.</param>
    /// <param name="proof">Nodes from the message passer's storage root to the withdrawal.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Prove(Withdrawal withdrawal, WithdrawalOutput output, ImmutableArray<Bytes> proof)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        ArgumentNullException.ThrowIfNull(output);
        return PortalAbi.ProveWithdrawalTransaction(
            withdrawal.ToAbi(), output.Index, new(default, output.StateRoot, output.StorageRoot, output.BlockHash), proof);
    }

    /// <summary>Finds a proven withdrawal in calldata, whatever contract the call went through.</summary>
    /// <param name="call">Any calldata.</param>
    /// <param name="proven">The portal's event <c>WithdrawalProven</c>, with its hash, sender and target.</param>
    /// <returns>The withdrawal; null where the calldata does not show it.</returns>
    public static Withdrawal? FindProven(Bytes call, L1Log proven)
    {
        ArgumentNullException.ThrowIfNull(proven);
        if (proven.Topics is not [_, var hash, var sender, var target])
        {
            return null;
        }

        // Sender and target follow the nonce. Each place costs a hash of up to the whole calldata, hence the bound.
        const int Word = 32;
        const int MostPlaces = 1024;
        byte[] parties = [.. sender.ToArray(), .. target.ToArray()];
        ReadOnlySpan<byte> rest = call.Span;
        for (int place = 0; place < MostPlaces && rest.Length > Word; place++)
        {
            int at = rest[Word..].IndexOf(parties);
            if (at >= 0 && Withdrawal.Decode(rest[at..]) is { } found && found.Hash == hash)
            {
                return found;
            }

            rest = at < 0 ? [] : rest[(at + 1)..];
        }

        return null;
    }

    /// <summary>Delivers a withdrawal after its delay.</summary>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Deliver(Withdrawal withdrawal)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        return PortalAbi.FinalizeWithdrawalTransaction(withdrawal.ToAbi());
    }

    /// <summary>Pays a withdrawal's money without its call; only the withdrawal's sender may.</summary>
    /// <remarks>A newer portal allows it only where the target still refuses it after a waiting time.</remarks>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="to">Who gets the money.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Redirect(Withdrawal withdrawal, in Address to)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        return PortalAbi.RedirectWithdrawal(withdrawal.ToAbi(), to);
    }

    /// <summary>After the end of the chain: pays the sender's balance in its last state.</summary>
    /// <param name="to">Who gets the money.</param>
    /// <param name="last">The last checkpoint.</param>
    /// <param name="header">Its header.</param>
    /// <param name="accountProof">Nodes from its state root to the sender's account.</param>
    /// <returns>Calldata.</returns>
    public static Bytes ClaimBalance(in Address to, CheckpointRecord last, CheckpointHeader header, ImmutableArray<Bytes> accountProof)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(header);
        return PortalAbi.ClaimBalance(to, last.ToAbi(), header.Encode(), accountProof);
    }

    /// <summary>After the end of the chain: gives a deposit back that the L2 never saw.</summary>
    /// <param name="to">Who gets the money.</param>
    /// <param name="last">The last checkpoint.</param>
    /// <param name="message">The deposit.</param>
    /// <returns>Calldata.</returns>
    public static Bytes RefundDeposit(in Address to, CheckpointRecord last, Protocol.Deposits.InboxMessage message)
    {
        ArgumentNullException.ThrowIfNull(last);
        ArgumentNullException.ThrowIfNull(message);
        return PortalAbi.RefundDeposit(
            to, last.ToAbi(), message.Index, message.To, message.Value, message.GasLimit, message.Data);
    }
}
