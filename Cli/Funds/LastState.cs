using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1Events;

namespace Cloud.Cli.Funds;

/// <summary>
/// Rebuilds the state that a chain has ended with. After a veto it lies below the proven tip, and the checkpoints
/// above it may be false or lost. So it is also the follower's source of blobs, and gives none after that state.
/// </summary>
/// <param name="number">The last checkpoint.</param>
/// <param name="hash">What the rollup keeps of it. A pruned checkpoint can have had the same number.</param>
/// <param name="blobs">Where blobs are read.</param>
internal sealed class LastState(ulong number, Hash256 hash, IBlobSource blobs) : IBlobSource
{
    private Follower? _follower;

    /// <summary>The last checkpoint.</summary>
    public ulong Number => number;

    private bool IsReached => _follower?.Tip.Posted is { } tip && tip.Number == number && tip.Record.Hash() == hash;

    /// <summary>Asks a rollup whose chain has ended for its last checkpoint.</summary>
    public static async Task<LastState> FindAsync(
        RollupOnL1 rollup, IBlobSource blobs, CancellationToken cancellationToken)
    {
        ulong number = (await AskAsync(RollupAbi.Ended).ConfigureAwait(false)).Number;
        return new LastState(number, await AskAsync(RollupAbi.ProvenHash(number)).ConfigureAwait(false), blobs);

        async Task<T> AskAsync<T>(ContractView<T> view)
            where T : struct =>
            await rollup.L1.TryReadAsync(rollup.Address, view, cancellationToken).ConfigureAwait(false)
                ?? throw rollup.L1.Unanswered(
                    new L1Failure.BadReply(rollup.L1.Rpc.Endpoint, "eth_call", "the rollup names no last checkpoint"));
    }

    /// <summary>Executes the checkpoints up to the last one, and notes the withdrawals in them.</summary>
    public async Task<Checked<FollowedCheckpoint>> RebuildAsync(
        BridgeSession session,
        RollupDeployment deployment,
        WorldState world,
        SeenWithdrawals seen,
        CancellationToken cancellationToken)
    {
        _follower = RebuiltRollup.Follow(
            deployment, session.L1.Client, this, world, new SenderCache(), session.Terminal.Time);
        _follower.Executed += seen.Add;
        while (!IsReached)
        {
            ulong read = _follower.Progress.L1Block;
            ImmutableArray<FollowerEvent> events = await _follower.StepAsync(cancellationToken).ConfigureAwait(false);
            ulong reached = _follower.Tip.Posted.Number;

            // A later event may remove the checkpoint, so its blobs count only once L1 gives no more.
            bool readsOn = _follower.View is null && _follower.Progress.L1Block > read;
            if (!IsReached && !readsOn && events.OfType<FollowerEvent.Waiting>().FirstOrDefault() is { } waiting)
            {
                return new Refusal(
                    $"checkpoint {reached + 1} of {number} cannot be read: {waiting.Message}",
                    "name L1's beacon node with --beacon, or a store of the blobs with --blobs. L1 keeps blobs for "
                        + "18 days; for older ones delete the folder claim in the data folder and give --snapshot");
            }

            if (!IsReached && _follower.View is not null && _follower.Progress.IsCaughtUp)
            {
                return Missed(reached);
            }
        }

        return _follower.Tip is { State: not null } last ? last : Missed(_follower.Tip.Posted.Number);
    }

    /// <inheritdoc/>
    public Task<BlobReading> ReadAsync(
        L1BlockRef block,
        ulong timestamp,
        ImmutableArray<Hash256> versionedHashes,
        CancellationToken cancellationToken = default) =>
        IsReached
            ? Task.FromResult<BlobReading>(new BlobReading.Unavailable("The chain has ended before this checkpoint."))
            : blobs.ReadAsync(block, timestamp, versionedHashes, cancellationToken);

    /// <inheritdoc/>
    public Task<ImmutableArray<Hash256>?> FindListAsync(
        Hash256 blobsHash, CancellationToken cancellationToken = default) =>
        blobs.FindListAsync(blobsHash, cancellationToken);

    private Refusal Missed(ulong reached) => new(
        $"the last state could not be rebuilt: checkpoint {reached} of {number} was reached",
        "delete the folder claim in the data folder and try again");
}
