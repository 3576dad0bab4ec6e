using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;

namespace Cloud.Cli.Funds;

/// <summary>The messages of the inbox that the last state of a chain has not consumed.</summary>
internal static class UnseenDeposits
{
    /// <summary>Reads them from L1's logs, backwards from its head in ranges that double.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="consumed">Messages that the last state has consumed.</param>
    /// <param name="firstBlock">An L1 block that no message is older than.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<IReadOnlyList<InboxMessage>> ReadAsync(
        RollupOnL1 rollup, ulong consumed, ulong firstBlock, CancellationToken cancellationToken)
    {
        Chain l1 = rollup.L1;
        ulong count =
            await l1.ReadAsync(rollup.Address, RollupAbi.DepositCount, cancellationToken).ConfigureAwait(false);
        ulong end = (await l1.HeadAsync(cancellationToken).ConfigureAwait(false)).Number + 1;
        List<InboxMessage> found = [];
        for (ulong span = 1024; consumed + (ulong)found.Count < count; span *= 2)
        {
            if (end <= firstBlock)
            {
                throw l1.Unanswered(
                    new L1Failure.BadReply(l1.Rpc.Endpoint, "eth_getLogs", "the events of some deposits are missing"));
            }

            LogFilter range = new(rollup.Address, end - Math.Min(span, end - firstBlock), end - 1);
            found.InsertRange(
                0,
                (await l1.Client.GetLogsAsync(range, cancellationToken).ConfigureAwait(false))
                    .Select(RollupEvent.Read).OfType<RollupEvent.DepositQueued>().Where(one => one.Index > consumed)
                    .Select(one => new InboxMessage(one.Index, one.Sender, one.To, one.Value, one.GasLimit, one.Data)));
            end = range.From;
        }

        return found;
    }
}
