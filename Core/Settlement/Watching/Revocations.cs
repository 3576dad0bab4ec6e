using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Watching;

/// <summary>The proofs that the contract has taken back. Without their events, a revocation is a prune.</summary>
/// <remarks>
/// See "Revoked proofs" in docs/internals/derivation.md. L1 can change between two reads, so a list that a later answer
/// contradicts is a lie only if the endpoint then gives it again.
/// </remarks>
/// <param name="all">Of each revocation the last checkpoint that stayed, its L1 block and its Unix time.</param>
internal sealed class Revocations(ImmutableArray<(ulong Kept, ulong Block, ulong Time)> all)
{
    private static readonly Revocations None = new([]);

    /// <summary>The Unix time of the last one; 0 for none.</summary>
    internal ulong LastTime => all.IsEmpty ? 0 : all[^1].Time;

    /// <summary>Asks the contract at L1's newest block. Only one without remedies may give no list.</summary>
    internal static async Task<Revocations> ReadAsync(
        IL1Client client, Address rollup, CancellationToken token)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        L1Call call = new(rollup, RollupAbi.Revocations.Data);
        Bytes answer = await views.TryCallAsync(call).ConfigureAwait(false);
        bool isOlder = answer.IsEmpty
            && !ContractVersions.Of(await views.ReadAsync(RollupAbi.Version).ConfigureAwait(false)).HasRemedies;
        if (answer.IsEmpty && !isOlder)
        {
            answer = await views.TryCallAsync(call).ConfigureAwait(false);
        }

        return isOlder ? None : Decode(answer, client.Endpoint);
    }

    /// <summary>The same, but L1 is asked only if some logs have a proof or a prune.</summary>
    internal static Task<Revocations> ReadForAsync(
        IEnumerable<L1Log> logs, IL1Client client, Address rollup, CancellationToken token) =>
        logs.Any(static log => RollupEvent.Read(log) is RollupEvent.EpochProven or RollupEvent.ChainPruned)
            ? ReadAsync(client, rollup, token)
            : Task.FromResult(None);

    /// <summary>Reads a range of the rollup's logs, without those of revoked proofs.</summary>
    internal static async Task<ImmutableArray<L1Log>> GetLogsAsync(
        IL1Client client, LogFilter range, CancellationToken token)
    {
        ImmutableArray<L1Log> logs = await client.GetLogsAsync(range, token).ConfigureAwait(false);
        Revocations revoked = await ReadForAsync(logs, client, range.Contract, token).ConfigureAwait(false);
        return revoked.RemoveFrom(logs);
    }

    /// <summary>Fails unless the L1 block of the revocation that has kept a checkpoint has its event.</summary>
    internal async Task ConfirmAsync(ulong kept, IL1Client client, Address rollup, CancellationToken token)
    {
        ulong block = all.Last(one => one.Kept == kept).Block;
        ImmutableArray<L1Log> logs =
            await client.GetLogsAsync(new LogFilter(rollup, block, block), token).ConfigureAwait(false);
        if (logs.Any(log => RollupEvent.Read(log) is RollupEvent.ChainPruned pruned && pruned.ProvenNumber == kept))
        {
            return;
        }

        Revocations again = await ReadAsync(client, rollup, token).ConfigureAwait(false);
        throw new L1Exception(again.Has(kept, block)
            ? new L1Failure.Lie(client.Endpoint, $"it lists a revocation in block {block}, which has no such event")
            : new L1Failure.Unavailable($"L1 has replaced block {block}, which had a revocation; reading it again."));
    }

    /// <summary>The checkpoint that stayed, if one that was proven before an L1 block's end did not.</summary>
    internal ulong? FindKeptBelow(ulong proven, ulong block) =>
        all.Where(one => one.Kept < proven && one.Block >= block).Min(static one => (ulong?)one.Kept);

    /// <summary>The same for a checkpoint of which only the time of its blocks is known.</summary>
    internal ulong? FindKeptBelow(ulong number, DateTimeOffset builtAt) =>
        all.Where(one => one.Kept < number && (long)one.Time > builtAt.ToUnixTimeSeconds())
            .Min(static one => (ulong?)one.Kept);

    internal ImmutableArray<L1Log> RemoveFrom(ImmutableArray<L1Log> logs) => all.IsEmpty ? logs : logs.RemoveAll(
        log => RollupEvent.Read(log) is RollupEvent.EpochProven proof
            && FindKeptBelow(proof.To, log.BlockNumber) is not null);

    private static Revocations Decode(Bytes answer, string endpoint) => RollupAbi.Revocations.Read(answer) is { } list
        ? new([.. list.Select(static one => (one.Kept, one.BlockNumber, one.Time))])
        : throw new L1Exception(new L1Failure.Lie(endpoint, "it gives no valid list of revocations"));

    private bool Has(ulong kept, ulong block) => all.Any(one => one.Kept == kept && one.Block == block);
}
