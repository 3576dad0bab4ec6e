using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Proofs;

namespace Cloud.Cli.Proving;

/// <summary>A rollup's contract for <c>cloud verify</c>. A failure is an <see cref="IOException"/>.</summary>
internal sealed class RollupViews(IL1Client client, Address rollup, CancellationToken token) : IRollupViews
{
    public async Task<Bytes> CallAsync(Bytes data, int words)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        Bytes answer = await views.TryCallAsync(new L1Call(rollup, data));
        views.Expect(answer.Length >= words * UInt256.Length);
        return answer;
    }

    public async Task<(ulong Number, ulong Time)?> FindBlockAsync(bool isFinal) =>
        (isFinal ? await client.GetBlockAsync(BlockTag.Finalized, token) : await client.GetHeadAsync(token))
            is { } block ? (block.Number, block.Timestamp) : null;

    public async Task<IEnumerable<(ulong Block, ImmutableArray<Hash256> Topics, Bytes Data)>> GetLogsAsync(
        ulong first, ulong last) => (await client.GetLogsAsync(new LogFilter(rollup, first, last), token))
        .Select(static log => (log.BlockNumber, log.Topics, log.Data));
}
