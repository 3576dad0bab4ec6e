using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Evm;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Addresses;

/// <summary>The addresses in whose history a transaction belongs.</summary>
internal static class Participants
{
    // ERC-20 and ERC-721 share the first event. WETH mints and burns with the other two.
    private static readonly Hash256 Transfer = Keccak256.Hash("Transfer(address,address,uint256)"u8);
    private static readonly Hash256 Deposit = Keccak256.Hash("Deposit(address,uint256)"u8);
    private static readonly Hash256 Withdrawal = Keccak256.Hash("Withdrawal(address,uint256)"u8);

    /// <summary>Sender, called and new accounts, emitters of logs, and both sides of token transfers.</summary>
    /// <param name="block">The block.</param>
    /// <param name="index">The transaction's place in it.</param>
    /// <param name="called">The block's <see cref="InternalCalls"/>.</param>
    /// <returns>An address can come more than once.</returns>
    public static IEnumerable<Address> Of(BlockView block, int index, Address[][] called)
    {
        foreach (Address account in called.ElementAtOrDefault(index) ?? [])
        {
            yield return account;
        }

        Transaction transaction = block.Transactions[index];
        if ((transaction.To ?? CreatedBy(block, index)) is { } receiver)
        {
            yield return receiver;
        }

        foreach (Log log in block.Receipts[index].Logs)
        {
            yield return log.Address;
            (Address? from, Address? to) = SidesOf(log);
            if (from is not null)
            {
                yield return from.Value;
            }

            if (to is not null)
            {
                yield return to.Value;
            }

            if (UserOperations.EndedBy(log) is { } operation)
            {
                yield return StandInFor(operation);
            }
        }

        // Last, since a stored transaction's sender must be recovered from its signature.
        if (transaction.TryGetSender(out Address sender))
        {
            yield return sender;
        }
    }

    /// <summary>The address whose history has a user operation, so that one index finds those too.</summary>
    public static Address StandInFor(Hash256 operation) => new(Hash256.AsSpan(in operation)[..Address.Length]);

    /// <summary>Who receives which token in a block. Any contract can emit such a log.</summary>
    public static IEnumerable<(Address Holder, Address Token)> TokenReceivers(BlockView block)
    {
        foreach (Log log in block.Receipts.SelectMany(static receipt => receipt.Logs))
        {
            if (SidesOf(log).To is { } holder)
            {
                yield return (holder, log.Address);
            }
        }
    }

    /// <summary>The contract that a transaction without a receiver deployed; null for other transactions.</summary>
    public static Address? CreatedBy(BlockView block, int index)
    {
        (Transaction transaction, Receipt receipt) = (block.Transactions[index], block.Receipts[index]);
        return transaction.To is null && receipt.Succeeded && transaction.TryGetSender(out Address sender)
            ? VirtualMachine.ContractAddress(in sender, receipt.DepositNonce ?? transaction.Nonce)
            : null;
    }

    private static (Address? From, Address? To) SidesOf(Log log) => log.Topics switch
    {
        [var name, var from, var to, ..] when name == Transfer => (AddressIn(from), AddressIn(to)),
        [var name, var to] when name == Deposit => (null, AddressIn(to)),
        [var name, var from] when name == Withdrawal => (AddressIn(from), null),
        _ => (null, null),
    };

    /// <summary>Null for a topic that is no address, and for zero, which stands for minting and burning.</summary>
    private static Address? AddressIn(Hash256 topic)
    {
        ReadOnlySpan<byte> word = Hash256.AsSpan(in topic);
        return topic.IsZero || word[..^Address.Length].ContainsAnyExcept((byte)0)
            ? null
            : new Address(word[^Address.Length..]);
    }
}
