using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Keeping;

/// <summary>Tells the portal of the withdrawals in each proven state, after which users need nobody's help.</summary>
/// <remarks>Anybody may run one. One thread may tick while another calls <see cref="Learn"/>.</remarks>
public sealed class OutputProposer
{
    // More proofs than the default challenge period has, within which a veto can make any of them the last good one.
    private const int MaxProofEnds = 256;

    private readonly L1Sender _sender;
    private readonly Address _portal;
    private readonly Lock _gate = new();

    // A state may be gone when its proof lands, so what an output needs is taken at once.
    private readonly SortedDictionary<ulong, Draft> _ahead = [];

    // The last checkpoints of the proofs that may still need an output.
    private readonly SortedSet<ulong> _ends = [];

    // The portal keeps only an output's root. This is what stands behind the newest one that was seen there.
    private Draft? _newest;

    // The last look that left nothing to do, and the newest checkpoint that it had.
    private (CheckpointRecord Record, L1Block Head)? _looked;

    // The newest checkpoint that needs an output, if its state cannot be proven here.
    private CheckpointRecord? _missed;

    /// <summary>Makes one.</summary>
    /// <param name="sender">Who pays.</param>
    /// <param name="portal">The portal of the rollup.</param>
    public OutputProposer(L1Sender sender, in Address portal)
    {
        ArgumentNullException.ThrowIfNull(sender);
        _sender = sender;
        _portal = portal;
    }

    /// <summary>Keeps what outputs will need of the states that a follower has.</summary>
    /// <param name="follower">Has rebuilt checkpoints from L1. Call it after each of its steps, on their thread.</param>
    /// <param name="events">That step's, so that a proof gets its output although the next has come.</param>
    /// <remarks>A veto of the next one would otherwise hold the withdrawals of both.</remarks>
    internal void Learn(Follower follower, ImmutableArray<FollowerEvent> events)
    {
        ArgumentNullException.ThrowIfNull(follower);
        lock (_gate)
        {
            _ends.UnionWith(events.OfType<FollowerEvent.Proven>().Select(static proof => proof.Number));
            while (_ends.Count > MaxProofEnds)
            {
                _ends.Remove(_ends.Min);
            }

            foreach (FollowerEvent.Followed late in events.OfType<FollowerEvent.Followed>()
                .Where(one => _ends.Contains(one.Checkpoint.Posted.Number)))
            {
                _ = TryKeep(follower, late.Checkpoint);
            }

            if (follower.View is not null)
            {
                LookAhead(follower);
            }
        }
    }

    /// <summary>Proposes an output where a checkpoint is newly proven whose state has withdrawals that the one before had not, and waits for the transaction.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The checkpoint and what became of its transaction; null where nothing was due.</returns>
    public async Task<(ulong Number, SenderOutcome Outcome)?> TickAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        Draft[] drafts = ListDrafts(view.State.Proven);

        // A reorganisation or a lifted veto can remove an output or a refusal, although no later proof comes.
        if (drafts is not [.., var last]
            || (_looked is var (record, head) && record == last.Record && !SlowPoll.IsDue(head, view.Head)))
        {
            return null;
        }

        (Hash256 Root, ulong Block)? newest;
        try
        {
            newest = await new PortalReader(_sender.Client, _portal).FindNewestOutputAsync(cancellationToken)
                .ConfigureAwait(false);
        }
        catch (L1Exception)
        {
            return null;
        }

        _newest = drafts.Append(_newest).FirstOrDefault(draft => draft?.Root == newest?.Root);
        Draft[] due = Array.FindAll(
            drafts, draft => !(draft.LastBlock <= newest?.Block) && draft.StorageRoot != _newest?.StorageRoot);

        // A state that is too far below the stored one has no proof. The next output has its withdrawals too.
        _missed = due is [.., { Proof.Value: null } unproven] ? unproven.Record : null;
        due = Array.FindAll(due, static draft => draft.Proof.Value is not null);
        (ulong, SenderOutcome)? result = null;
        foreach (Draft draft in due)
        {
            Bytes data = PortalCalls.ProposeOutput(draft.Number, draft.Record, draft.Header, draft.Proof.Value!.Nodes);
            SenderOutcome outcome =
                await _sender.SendAsync(new L1Request(_portal, data), cancellationToken).ConfigureAwait(false);
            result = (draft.Number, outcome);
            if (outcome is not SenderOutcome.NotSent { RevertData: { } error })
            {
                _newest = outcome is SenderOutcome.Mined ? draft : _newest;
                return result;
            }

            // An older proof is given up, since the next output has its withdrawals too. Under a veto none comes.
            if (draft == due[^1] || ContractArtifact.Portal.Explain(error)?.Name == "OutputVetoed")
            {
                break;
            }

            lock (_gate)
            {
                _ends.Remove(draft.Number);
            }
        }

        _looked = (last.Record, view.Head);
        return result;
    }

    /// <summary>The newest proven checkpoint, if the last tick could not prove the withdrawals in its state.</summary>
    internal ulong? FindMissed(WatcherView view) =>
        view.State.Proven.Record == _missed ? view.State.Proven.Number : null;

    /// <summary>The proven states that have withdrawals, oldest first.</summary>
    private Draft[] ListDrafts(PostedCheckpoint tip)
    {
        lock (_gate)
        {
            return [.. _ahead.Values.Where(draft => draft.StorageRoot != Keccak256.OfEmptyRlpString
                && (draft.Number < tip.Number ? _ends.Contains(draft.Number) : draft.Record == tip.Record))];
        }
    }

    private void LookAhead(Follower follower)
    {
        ulong first = follower.Chain[0].Posted.Number;
        foreach (ulong old in _ahead.Keys.TakeWhile(number => number < first).Except(_ends).ToArray())
        {
            _ahead.Remove(old);
        }

        // The replica may not have the tip yet.
        foreach (FollowedCheckpoint one in follower.Chain.Reverse())
        {
            if (one.Posted.Number < follower.View!.State.Proven.Number
                || (!TryKeep(follower, one) && !ReferenceEquals(one, follower.Tip)))
            {
                break;
            }
        }
    }

    /// <returns>False if it is kept already, or its state is gone.</returns>
    private bool TryKeep(Follower follower, FollowedCheckpoint one)
    {
        (ulong number, CheckpointRecord record) = (one.Posted.Number, one.Posted.Record);
        if (_ahead.GetValueOrDefault(number)?.Record == record || one.Header is null
            || follower.StateAfter(one) is not { } state)
        {
            return false;
        }

        // A proof from the history takes up to seconds, so it is made only for a state that needs an output.
        Lazy<AccountProof?> proof = new(() => state.TryProve(Withdrawal.MessagePasser, []));
        if (state.Trie is not null && proof.Value is null)
        {
            return false;
        }

        try
        {
            Hash256 storageRoot = state.FindStorageRoot(Withdrawal.MessagePasser)!.Value;
            _ahead[number] = new Draft(number, record, one.Header, storageRoot, proof);
            return true;
        }
        catch (StateUnavailableException)
        {
            return false;
        }
    }

    /// <summary>What the output of a checkpoint is made of.</summary>
    private sealed record Draft(
        ulong Number, CheckpointRecord Record, CheckpointHeader Header, Hash256 StorageRoot, Lazy<AccountProof?> Proof)
    {
        public ulong LastBlock => Header.FirstBlock + Header.Chunks - 1;

        public Hash256 Root => new WithdrawalOutput(0, LastBlock, Header.StateRoot, StorageRoot, Header.BlockHash).Root;
    }
}
