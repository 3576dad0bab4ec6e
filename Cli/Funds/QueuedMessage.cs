using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;

namespace Cloud.Cli.Funds;

/// <summary>A message that the inbox on L1 has accepted.</summary>
/// <param name="Receipt">Of the L1 transaction.</param>
/// <param name="Message">The message.</param>
/// <param name="Transaction">The hash of its L2 transaction.</param>
internal sealed record QueuedMessage(L1Receipt Receipt, InboxMessage Message, Hash256 Transaction)
{
    /// <summary>Reads the last message that an L1 transaction queued; a token can queue its own before.</summary>
    public static Checked<QueuedMessage> Read(L1Receipt receipt, Address rollup)
    {
        if (receipt.Logs.Where(log => log.Address == rollup).Select(RollupEvent.Read)
            .OfType<RollupEvent.DepositQueued>().LastOrDefault() is not { } queued)
        {
            return new Refusal(
                $"L1 transaction {receipt.TransactionHash} succeeded, but its receipt has no message for the L2",
                "look the transaction up on another L1 node before you send another one",
                ExitCode.Unfinished);
        }

        InboxMessage message = new(queued.Index, queued.Sender, queued.To, queued.Value, queued.GasLimit, queued.Data);
        return new QueuedMessage(receipt, message, message.ToTransaction(queued.InHash).Hash);
    }
}
