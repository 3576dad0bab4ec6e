using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Tests.Messages;

namespace Cloud.Parsers.Tests;

/// <summary>Transactions, and the headers, blocks and receipts around them.</summary>
internal sealed class TransactionTarget : Target
{
    private static readonly TransactionRules Rules = new() { AllowDeposits = true };

    internal override IEnumerable<byte[]> Seeds()
    {
        MessageGenerators any = new(1);
        byte[] key = [.. new byte[31], 1];
        TransactionFields plain = new()
        {
            ChainId = 1, GasLimit = 90_000, MaxFeePerGas = 9, MaxPriorityFeePerGas = 9, To = any.Address(),
        };
        TransactionFields listed = plain with { AccessList = [new(any.Address(), [any.Hash()])], Data = any.Text(40) };
        TransactionFields[] all =
        [
            plain with { Type = TransactionType.Legacy },
            plain with { Type = TransactionType.Legacy, ChainId = null, To = null },
            listed with { Type = TransactionType.AccessList },
            listed with { Type = TransactionType.DynamicFee },
            listed with { Type = TransactionType.SetCode, Authorizations = [Authorization.Sign(1, default, 0, key)] },
        ];
        Transaction[] transactions =
        [
            .. all.Select(fields => fields.Sign(key)),
            new InboxMessage(1, any.Address(), any.Address(), 5, 21_000, any.Text(40)).ToTransaction(any.Hash()),
        ];
        return [.. transactions.Select(transaction => transaction.Raw.ToArray()), any.Block().Encode()];
    }

    internal override bool Accepts(byte[] input)
    {
        Block.TryDecode(input, Rules, out _);
        Receipt.TryDecode(input, out _);
        if (BlockHeader.TryDecode(input, out BlockHeader? header) is null)
        {
            Assert.True(header!.Encode().AsSpan().SequenceEqual(input));
            return true;
        }

        if (Transaction.Decode(input, Rules) is not TransactionDecoding.Decoded { Transaction: var transaction })
        {
            return false;
        }

        transaction.TryGetSender(out _);
        Assert.True(new Transaction(transaction.Fields, transaction.Signature).Raw.Span.SequenceEqual(input));
        return true;
    }
}
