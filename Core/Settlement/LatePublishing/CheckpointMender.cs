using System.Collections.Immutable;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.LatePublishing;

/// <summary>
/// Gives a checkpoint with a wrong body its data, or drops it once the committee has locked a rival. For contract
/// version 4, at any depth. Not thread-safe.
/// </summary>
/// <param name="caller">Pays.</param>
/// <param name="options">The contract's time, this process's turns and the attempts.</param>
/// <param name="time">The clock.</param>
internal sealed class CheckpointMender(ContractCaller caller, LatePublisherOptions options, TimeProvider time)
{
    // L1 takes any number of mends. One that has not helped after so many L1 blocks may have been reorganised away.
    // The wait doubles, because the cause can also be that this node does not read L1.
    private const ulong FirstWait = 16;

    // Under an hour on Ethereum: at most 30 blobs a day are paid in vain, and the chain never waits longer for a mend.
    private const ulong LongestWait = 256;

    // What an attempt has paid for, so that the next one goes on from there.
    private readonly HashSet<Hash256> _postedParts = [];
    private Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private PostedCheckpoint? _wrong;
    private ulong _againFrom;
    private ulong _wait;

    /// <summary>Mends or drops a checkpoint, if an attempt is due.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="wrong">The first checkpoint on L1 that lacks its data.</param>
    /// <param name="locked">Its own lock, or that of a rival on its parent.</param>
    /// <param name="locks">Has the data.</param>
    /// <param name="token">Ends the wait.</param>
    /// <returns>What became of it; null if nothing was due.</returns>
    internal async Task<LateStep?> TickAsync(
        WatcherView view,
        PostedCheckpoint wrong,
        LockCertificate locked,
        ILockedCheckpoints locks,
        CancellationToken token)
    {
        if (wrong != _wrong)
        {
            (_wrong, _againFrom, _wait) = (wrong, 0, FirstWait);
            _retries = new Retries(options.FirstRetry, options.LongestRetry, time);
            _postedParts.Clear();
        }

        ulong slot = locked.Checkpoint.Slot;
        if (options.Clock.SlotAt(view.Head.Timestamp) is not { } current || !options.IsTurn(current, slot)
            || view.Head.Number < _againFrom || !_retries.IsDue)
        {
            return null;
        }

        bool isOwn = locked.Checkpoint.Hash == wrong.Record.PayloadHash;
        ContractCallOutcome outcome = isOwn
            ? await MendAsync(wrong.Number, locked, locks, token).ConfigureAwait(false)
            : await DropAsync(wrong.Number, locked, view.State, token).ConfigureAwait(false);
        switch (outcome)
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                (_againFrom, _wait) = (receipt.BlockNumber + _wait, Math.Min(2 * _wait, LongestWait));
                return new LateStep.Posted(slot, receipt.TransactionHash, receipt.GasUsed)
                {
                    Deed = isOwn
                        ? $"had a wrong body as checkpoint {wrong.Number}, and was mended"
                        : $"has made L1 drop its rival, checkpoint {wrong.Number}",
                };
            case ContractCallOutcome.Refused refused:
                _postedParts.Clear();
                return new LateStep.Delayed(slot, refused.Reason, _retries.Failed());
            case ContractCallOutcome.Delayed delayed:
                return new LateStep.Delayed(slot, delayed.Reason, _retries.Failed());
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    private async Task<ContractCallOutcome> MendAsync(
        ulong number, LockCertificate locked, ILockedCheckpoints locks, CancellationToken token)
    {
        if (await locks.CompleteAsync(locked, token).ConfigureAwait(false) is not { } complete)
        {
            return new ContractCallOutcome.Delayed("its data is not here");
        }

        List<BlobSidecar> parts = [];
        foreach (Bytes[] part in complete.Blobs.Chunk(BlobSidecar.MaxBlobs))
        {
            parts.Add(await BlobSidecarBuilder.BuildAsync(part, token).ConfigureAwait(false));
        }

        // Nothing is posted ahead for a checkpoint that L1 has removed since.
        if (await caller.FindObstacleAsync(RepairCalls.Mend(number, []), parts[0], token).ConfigureAwait(false)
            is { } obstacle)
        {
            return obstacle;
        }

        ImmutableArray<Hash256>[] ahead = [.. parts.Skip(1).Select(static part => part.VersionedHashes)];
        foreach (BlobSidecar part in parts.Skip(1).Where(part => !_postedParts.Contains(HashOf(part))))
        {
            if (await caller.SendAsync(RollupCalls.PostBlobs(), part, token).ConfigureAwait(false)
                is var outcome and not ContractCallOutcome.Mined)
            {
                return outcome;
            }

            _postedParts.Add(HashOf(part));
        }

        return await caller.SendAsync(RepairCalls.Mend(number, ahead), parts[0], token).ConfigureAwait(false);

        static Hash256 HashOf(BlobSidecar part) => CheckpointRecord.HashOfBlobs(part.VersionedHashes.AsSpan());
    }

    private async Task<ContractCallOutcome> DropAsync(
        ulong number, LockCertificate rival, RollupState state, CancellationToken token) =>
        state.At(number - 1) is { } parent
        && state.Checkpoints.Find(one => one.Number >= number && !one.Record.IsInsideBatch) is { } entry
        && state.Committees.GetValueOrDefault(options.Clock.EpochOf(rival.Checkpoint.Slot)) is { } committee
        && rival.Data is not null
            ? await caller.SendAsync(
                RepairCalls.Drop(number, entry.Record, parent.Record, rival, committee), null, token)
                .ConfigureAwait(false)
            : new ContractCallOutcome.Delayed("L1 does not show its committee, or its lock names no blobs");
}
