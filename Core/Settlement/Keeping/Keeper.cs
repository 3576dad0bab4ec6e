using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Keeping;

/// <summary>Does what the contract needs somebody to do: draws committees, removes bad checkpoints, drops what was not proven in time. With a key of its own, since pools refuse
/// other transactions of a key that posts blobs. Anybody may run one; a duty that somebody else has done costs nothing. One thread may tick while another calls <see cref="Learn"/>.</summary>
public sealed class Keeper
{
    // The inbox's minimum, which is that of a transfer.
    private const ulong DepositGas = 21_000;

    private readonly L1Sender _sender;
    private readonly Address _rollup;
    private readonly RollupClock _clock;
    private readonly ConcurrentDictionary<ulong, Accusation> _accusations = [];
    private ulong? _setUp;
    private Hash256? _refusedAt;
    private Displacement? _displaced;
    private L1Block? _revocationTriedAt;

    /// <summary>Makes a keeper.</summary>
    /// <param name="sender">Who pays.</param>
    /// <param name="rollup">The contract.</param>
    /// <param name="clock">The contract's time.</param>
    public Keeper(L1Sender sender, Address rollup, RollupClock clock)
    {
        _sender = sender;
        _rollup = rollup;
        _clock = clock;
    }

    /// <summary>Tells it what a follower found out: it remembers which checkpoints are bad.</summary>
    /// <param name="events">The follower's events.</param>
    public void Learn(IEnumerable<FollowerEvent> events)
    {
        ArgumentNullException.ThrowIfNull(events);
        foreach (FollowerEvent found in events)
        {
            switch (found)
            {
                case FollowerEvent.Invalid invalid:
                    _accusations[invalid.Number] = invalid.Accusation;
                    break;
                case FollowerEvent.RolledBack rolledBack:
                    foreach (ulong gone in _accusations.Keys.Where(number => number > rolledBack.Number).ToArray())
                    {
                        _accusations.TryRemove(gone, out _);
                    }

                    break;
                default:
                    break;
            }
        }
    }

    /// <summary>Does what is due, and waits for the transactions.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What was done; none where nothing was due. What failed is tried again at the next call.</returns>
    public async Task<ImmutableArray<KeeperAction>> TickAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        ImmutableArray<KeeperAction>.Builder done = ImmutableArray.CreateBuilder<KeeperAction>();
        RollupState state = view.State;
        if (_clock.EpochAt(view.Head.Timestamp) is not { } epoch)
        {
            return [];
        }

        // Once in an epoch, as early as possible: whoever sends the first transaction of an epoch picks the block.
        if (!state.Committees.ContainsKey(epoch + _clock.CommitteeLag) && _setUp != epoch && _refusedAt != view.Head.Hash)
        {
            SenderOutcome outcome = await _sender.SendAsync(new L1Request(_rollup, RollupAbi.SetUpEpoch), cancellationToken).ConfigureAwait(false);

            // An older receipt is that of an earlier epoch's call, which had timed out.
            _setUp = outcome is SenderOutcome.Mined mined && mined.Receipt.BlockNumber > view.Head.Number ? epoch : _setUp;
            Report($"setUpEpoch {epoch}", outcome);
        }

        if (state.Pending.Number > state.Proven.Number && epoch > _clock.EpochOf(state.At(state.Proven.Number + 1)!.Record.Slot) + _clock.ProofWindow)
        {
            Report("prune", await _sender.SendAsync(new L1Request(_rollup, RollupAbi.Prune), cancellationToken)
                .ConfigureAwait(false));
            return done.ToImmutable();
        }

        // The lowest takes all above it along. One that this view does not have yet stays for the next.
        foreach (KeyValuePair<ulong, Accusation> known in _accusations.ToArray().OrderBy(static known => known.Key))
        {
            (ulong number, Accusation accusation) = known;
            if (number <= state.Proven.Number)
            {
                _accusations.TryRemove(known);
            }
            else if (state.At(number)?.Record == accusation.Checkpoint)
            {
                SenderOutcome outcome = await _sender.SendAsync(new L1Request(_rollup, RollupCalls.Invalidate(accusation)), cancellationToken).ConfigureAwait(false);
                if (outcome is SenderOutcome.Mined or SenderOutcome.NotSent { RevertData: not null })
                {
                    _accusations.TryRemove(known);
                }

                done.Add(new KeeperAction($"invalidate {number}", outcome));
                break;
            }
        }

        return done.ToImmutable();

        // A revert in the simulation means that somebody else has done it. Asking again costs nothing.
        void Report(string duty, SenderOutcome outcome)
        {
            if (outcome is SenderOutcome.NotSent { RevertData: not null })
            {
                _refusedAt = view.Head.Hash;
            }
            else
            {
                done.Add(new KeeperAction(duty, outcome));
            }
        }
    }

    /// <summary>Deposits 1 wei in the place of a message that L1 has lost, so that the chain can give it up.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="checkpoint">The checkpoint that consumes the message.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null if it was done for that checkpoint, and L1 has not lost that deposit too.</returns>
    internal async Task<KeeperAction?> DisplaceAsync(
        WatcherView view, Hash256 checkpoint, CancellationToken cancellationToken)
    {
        ulong messages = view.State.Inbox.Count;
        if (_displaced is { } done && done.Checkpoint == checkpoint
            && (view.Head.Number < done.MinedIn || messages > done.Messages))
        {
            return null;
        }

        L1Request deposit = new(_rollup, RollupCalls.Deposit(_sender.Address, DepositGas, []), Value: 1);
        SenderOutcome outcome = await _sender.SendAsync(deposit, cancellationToken).ConfigureAwait(false);
        if (outcome is SenderOutcome.Mined mined)
        {
            _displaced = new Displacement(checkpoint, messages, mined.Receipt.BlockNumber);
        }

        return new KeeperAction($"deposit in the place of message {messages + 1}", outcome);
    }

    /// <summary>Lets the chain go on from the last good proof, once the contract allows that.</summary>
    /// <param name="find">Gives a checkpoint by its number.</param>
    /// <param name="view">L1.</param>
    /// <param name="token">Ends it.</param>
    /// <returns>Null if none is due: it is too early, the veto is gone, or the chain has ended.</returns>
    internal async Task<KeeperAction?> RevokeAsync(
        Func<ulong, CheckpointRecord> find, WatcherView view, CancellationToken token)
    {
        if (!SlowPoll.IsDue(_revocationTriedAt, view.Head))
        {
            return null;
        }

        _revocationTriedAt = view.Head;
        ulong last = await new ProofReader(_sender.Client, _rollup).ReadLastUnheldAsync(token).ConfigureAwait(false);
        L1Request revocation = new(_rollup, RollupAbi.RevokeProofs(find(last).ToAbi()));
        SenderOutcome outcome = await _sender.SendAsync(revocation, token).ConfigureAwait(false);
        return outcome is SenderOutcome.NotSent { RevertData: { } data }
            && ContractArtifact.Rollup.Explain(data)?.Name is "ChainAlive" or "NothingToRevoke" or "ChainClosed"
            ? null
            : new("revokeProofs", outcome);
    }

    private sealed record Displacement(Hash256 Checkpoint, ulong Messages, ulong MinedIn);
}
