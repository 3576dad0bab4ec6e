using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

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
        return Call("proposeOutput", new AbiTuple().Add(number).Add(record.Encode()).AddBytes(header.Encode()).AddArray(Nodes(accountProof)));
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
        return Call(
            "proveWithdrawalTransaction",
            new AbiTuple()
                .Add(withdrawal.Encode()).Add(output.Index)
                .Add(new AbiTuple().Add(default(Hash256)).Add(output.StateRoot).Add(output.StorageRoot).Add(output.BlockHash))
                .AddArray(Nodes(proof)));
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
        return Call("finalizeWithdrawalTransaction", new AbiTuple().Add(withdrawal.Encode()));
    }

    /// <summary>Pays a withdrawal's money without its call; only the withdrawal's sender may.</summary>
    /// <remarks>A newer portal allows it only where the target still refuses it after a waiting time.</remarks>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="to">Who gets the money.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Redirect(Withdrawal withdrawal, in Address to)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        return Call("redirectWithdrawal", new AbiTuple().Add(withdrawal.Encode()).Add(to));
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
        return Call("claimBalance", new AbiTuple().Add(to).Add(last.Encode()).AddBytes(header.Encode()).AddArray(Nodes(accountProof)));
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
        return Call(
            "refundDeposit",
            new AbiTuple().Add(to).Add(last.Encode()).Add(message.Index).Add(message.To).Add(message.Value).Add(message.GasLimit).AddBytes(message.Data.Span));
    }

    /// <summary>Calldata of a function that takes nothing or one word, such as <c>getL2Output</c>.</summary>
    /// <param name="function">Name of the function.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Query(string function, AbiTuple? arguments = null) => Call(function, arguments ?? new AbiTuple());

    private static Bytes Call(string function, AbiTuple arguments) => arguments.EncodeCall(ContractArtifact.Portal.Selector(function).Span);

    internal static AbiTuple Nodes(ImmutableArray<Bytes> nodes)
    {
        AbiTuple list = new();
        foreach (Bytes node in nodes)
        {
            list.AddBytes(node.Span);
        }

        return list;
    }
}
