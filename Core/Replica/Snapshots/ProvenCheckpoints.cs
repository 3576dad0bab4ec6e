using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Replica.Snapshots;

/// <summary>Finds on L1 the checkpoints at which a snapshot can be taken.</summary>
/// <remarks>
/// Such a checkpoint ends a proof in a final L1 block, so only a veto can remove it. It is also the last one that
/// was posted in its L1 block, because a node follows L1 from the next block on.
/// </remarks>
internal sealed class ProvenCheckpoints(IL1Client client, RollupDeployment deployment)
{
    // L1 blocks of one query for logs.
    private const ulong Range = 1000;

    private Address Rollup => deployment.Genesis.Rollup;

    /// <summary>Lists them, newest first, without those whose header neither L1 nor the watcher shows.</summary>
    /// <exception cref="SnapshotException">L1 does not answer.</exception>
    internal async IAsyncEnumerable<Proven> ListAsync(
        StoredWatcher? watcher, [EnumeratorCancellation] CancellationToken token)
    {
        Dictionary<(ulong Number, Hash256 Hash), ulong> proofs = [];
        ulong? postedIn = null;
        for (ulong end = await FindFinalAsync(token).ConfigureAwait(false) + 1; end > deployment.DeploymentBlock;)
        {
            ulong from = Math.Max(end - Math.Min(end, Range), deployment.DeploymentBlock);
            foreach (L1Log log in (await ReadLogsAsync(from, end - 1, token).ConfigureAwait(false)).Reverse())
            {
                RollupEvent read = RollupEvent.Read(log);
                if (read is RollupEvent.EpochProven proof)
                {
                    proofs[(proof.To, proof.PayloadHash)] = log.BlockNumber;
                }
                else if (read is RollupEvent.CheckpointProposed posted)
                {
                    if (proofs.Remove((posted.Number, posted.Record.PayloadHash), out ulong provenIn)
                        && postedIn != log.BlockNumber
                        && await DescribeAsync(posted, log, provenIn, Stored, token).ConfigureAwait(false) is { } found)
                    {
                        yield return found;
                    }

                    postedIn = log.BlockNumber;
                }
            }

            end = from;
        }

        CheckpointHeader? Stored(PostedCheckpoint posted) =>
            watcher is null ? null : HeaderSearch.FindStored(watcher, posted);
    }

    /// <summary>Finds the checkpoint that a manifest names. The manifest only says where to look.</summary>
    /// <returns>Null where L1 has no final proof of it there.</returns>
    /// <exception cref="SnapshotException">L1 does not answer.</exception>
    internal async Task<Proven?> FindAsync(SnapshotManifest manifest, CancellationToken token)
    {
        if (manifest.PostedIn > manifest.ProvenIn
            || manifest.ProvenIn > await FindFinalAsync(token).ConfigureAwait(false))
        {
            return null;
        }

        (ulong postedIn, ulong provenIn) = (manifest.PostedIn, manifest.ProvenIn);
        L1Log? log = (await ReadLogsAsync(postedIn, postedIn, token).ConfigureAwait(false))
            .LastOrDefault(static one => RollupEvent.Read(one) is RollupEvent.CheckpointProposed);
        return log is not null && RollupEvent.Read(log) is RollupEvent.CheckpointProposed posted
            && posted.Number == manifest.Checkpoint
            && (await ReadLogsAsync(provenIn, provenIn, token).ConfigureAwait(false))
                .Select(RollupEvent.Read).OfType<RollupEvent.EpochProven>()
                .Any(proof => (proof.To, proof.PayloadHash) == (posted.Number, posted.Record.PayloadHash))
                ? await DescribeAsync(posted, log, provenIn, Named, token).ConfigureAwait(false)
                : null;

        CheckpointHeader? Named(PostedCheckpoint found) =>
            manifest.Header is ['0', 'x', .. var hex] && hex.Length % 2 == 0 && hex.All(char.IsAsciiHexDigit)
                ? HeaderSearch.Find(Convert.FromHexString(hex), found.Record.PayloadHash)
                : null;
    }

    /// <summary>The snapshots that a chain needs if a veto takes it back.</summary>
    /// <param name="all">Newest first.</param>
    /// <param name="token">Ends it.</param>
    /// <returns>The newest that no veto can reach, and the one after it, which is the next to be so.</returns>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal async Task<List<SnapshotManifest>> FindFallbacksAsync(SnapshotManifest[] all, CancellationToken token)
    {
        Revocations revoked = await AskAsync(Revocations.ReadAsync(client, Rollup, token)).ConfigureAwait(false);
        ulong now = (await AskAsync(client.GetHeadAsync(token)).ConfigureAwait(false)).Timestamp;
        ProofReader reader = new(client, Rollup);
        List<SnapshotManifest> found = [];
        foreach (SnapshotManifest one in all.Where(one => revoked.FindKeptBelow(one.Checkpoint, one.ProvenIn) is null))
        {
            if (await reader.FindBeyondVetoAsync(one.Checkpoint, 0, now, token).ConfigureAwait(false) is not null)
            {
                return [.. found, one];
            }

            found = [one];
        }

        return found;
    }

    private static async Task<T> AskAsync<T>(Task<T> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            throw Unreadable(exception.Message);
        }
    }

    private static SnapshotException Unreadable(string cause) => new(
        $"The proven checkpoint cannot be read from L1: {cause}", "Check --l1 and the node behind it, then try again.")
    {
        IsTransient = true,
    };

    private async Task<ulong> FindFinalAsync(CancellationToken token) =>
        (await AskAsync(client.GetBlockAsync(BlockTag.Finalized, token)).ConfigureAwait(false))?.Number ?? 0;

    private Task<ImmutableArray<L1Log>> ReadLogsAsync(ulong from, ulong to, CancellationToken token) =>
        AskAsync(Revocations.GetLogsAsync(client, new LogFilter(Rollup, from, to), token));

    /// <summary>A call through another contract can hide the header, so calldata is only its second source.</summary>
    private async Task<Proven?> DescribeAsync(
        RollupEvent.CheckpointProposed proposed,
        L1Log log,
        ulong provenIn,
        Func<PostedCheckpoint, CheckpointHeader?> findHeader,
        CancellationToken token)
    {
        L1Block block = await AskAsync(client.GetBlockAsync(BlockTag.Of(log.BlockNumber), token)).ConfigureAwait(false)
            ?? throw Lacking();
        PostedCheckpoint posted = new(
            proposed.Number, proposed.Record, new(block.Number, block.Hash), block.Timestamp, log.TransactionHash);
        if (findHeader(posted) is { } known)
        {
            return new Proven(posted, known, provenIn);
        }

        L1TransactionData transaction =
            await AskAsync(client.GetTransactionAsync(log.TransactionHash, log.BlockHash, token)).ConfigureAwait(false)
            ?? throw Lacking();
        return HeaderSearch.Find(transaction.Input.Span, posted.Record.PayloadHash) is { } header
            ? new Proven(posted, header, provenIn)
            : null;

        SnapshotException Lacking() =>
            Unreadable($"it lacks transaction {log.TransactionHash}, which posted checkpoint {proposed.Number}.");
    }

    /// <summary>A checkpoint with its header, and the L1 block of its proof.</summary>
    internal sealed record Proven(PostedCheckpoint Posted, CheckpointHeader Header, ulong ProvenIn)
        : StartPoint(Posted, Header);
}
