using System.Collections.Immutable;
using Cloud.Execution.State;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Withdrawals;

/// <summary>Tells the portal of the withdrawals in each proven state, after which users need nobody's help.</summary>
/// <remarks>Anybody may run one. One thread may tick while another calls <see cref="Learn(Follower)"/>.</remarks>
public sealed class OutputProposer
{
    // More proofs than the default challenge period has, within which a veto can make any of them the last good one.
    private const int MaxProofEnds = 256;

    private readonly L1Sender _sender;
    private readonly Address _portal;
    private readonly Lock _gate = new();

    // A state may be gone when its proof lands, so what an output needs is taken at once.
    private readonly SortedDictionary<ulong, (CheckpointRecord Record, CheckpointHeader Header, AccountProof Proof)> _ahead = [];

    // The last checkpoints of the proofs that may still need an output.
    private readonly SortedSet<ulong> _ends = [];
    private Hash256 _told = Keccak256.OfEmptyRlpString;
    private ulong _done;
    private ulong _toldBlock;
    private (ulong Proven, L1Block? Head) _checked;
    private L1Block? _refusedAt;

    /// <summary>Makes one that takes it that the portal knows nothing.</summary>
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
    public void Learn(Follower follower) => Learn(follower, []);

    /// <summary>The same with the step's events, so that a proof gets its output although the next has come.</summary>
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
                _ = TryKeep(late.Checkpoint);
            }

            if (follower.View is not null)
            {
                LookAhead(follower);
            }
        }
    }

    /// <summary>Learns from a follower, and then ticks with its view of L1.</summary>
    /// <param name="follower">Has rebuilt the proven checkpoint from L1. Call it after each of its steps.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The checkpoint and what became of its transaction; null where nothing was due.</returns>
    public async Task<(ulong Number, SenderOutcome Outcome)?> TickAsync(
        Follower follower, CancellationToken cancellationToken = default)
    {
        Learn(follower);
        return follower.View is { } view ? await TickAsync(view, cancellationToken).ConfigureAwait(false) : null;
    }

    /// <summary>Proposes an output where a checkpoint is newly proven whose state has withdrawals that the one before had not, and waits for the transaction.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The checkpoint and what became of its transaction; null where nothing was due.</returns>
    public async Task<(ulong Number, SenderOutcome Outcome)?> TickAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        if (!SlowPoll.IsDue(_refusedAt, view.Head))
        {
            return null;
        }

        ulong tip = view.State.Proven.Number;
        await CheckToldAsync(view, cancellationToken).ConfigureAwait(false);
        ulong number;
        (CheckpointRecord Record, CheckpointHeader Header, AccountProof Proof) proven;
        lock (_gate)
        {
            number = _ends.FirstOrDefault(
                end => end < tip && _ahead.TryGetValue(end, out var kept) && kept.Proof.StorageRoot != _told, tip);
            if (!_ahead.TryGetValue(number, out proven) || proven.Proof.StorageRoot == _told
                || (number == tip && (number == _done || proven.Record != view.State.Proven.Record)))
            {
                return null;
            }
        }

        Bytes data = PortalCalls.ProposeOutput(number, proven.Record, proven.Header, proven.Proof.Nodes);
        SenderOutcome outcome = await _sender.SendAsync(new L1Request(_portal, data), cancellationToken).ConfigureAwait(false);

        // A veto can be lifted, a reorganisation can bring the proof back, and no later proof may come.
        string? refusal = outcome is SenderOutcome.NotSent { RevertData: { } error }
            ? ContractArtifact.Portal.Explain(error)?.Name
            : null;
        if (refusal == "OutputVetoed" || (refusal == "CheckpointNotProven" && number == tip))
        {
            _refusedAt = view.Head;
            return (number, outcome);
        }

        // Refused: somebody has proposed it, or a later one; the next proven checkpoint tries again.
        lock (_gate)
        {
            if (outcome is SenderOutcome.Mined or SenderOutcome.NotSent { RevertData: not null })
            {
                _done = number;
                _ends.RemoveWhere(end => end <= number);
            }

            _told = outcome is SenderOutcome.Mined ? proven.Proof.StorageRoot : _told;
            if (outcome is SenderOutcome.Mined || refusal == "OutputNotNewer")
            {
                // A refusal of an older output says nothing about the one that this keeper has proposed.
                ulong block = proven.Header.FirstBlock + proven.Header.Chunks - 1;
                (_toldBlock, _checked) = (refusal is null ? block : Math.Max(block, _toldBlock), (tip, view.Head));
            }
        }

        // A process that has not had the duty knows many proofs whose outputs others have proposed.
        return number < tip && outcome is SenderOutcome.NotSent { RevertData: not null }
            ? await TickAsync(view, cancellationToken).ConfigureAwait(false)
            : (number, outcome);
    }

    /// <summary>A reorganisation can remove an output, and so can another one during a veto that is lifted.</summary>
    private async Task CheckToldAsync(WatcherView view, CancellationToken cancellationToken)
    {
        ulong proven = view.State.Proven.Number;
        if (_toldBlock == 0 || (proven == _checked.Proven && !SlowPoll.IsDue(_checked.Head, view.Head)))
        {
            return;
        }

        _checked = (proven, view.Head);
        PortalReader portal = new(_sender.Client, _portal);
        if (await portal.HasOutputAsync(_toldBlock, cancellationToken).ConfigureAwait(false)
            is L1Result<bool>.Ok { Value: false })
        {
            lock (_gate)
            {
                (_told, _toldBlock, _done) = (Keccak256.OfEmptyRlpString, 0, 0);
            }
        }
    }

    private void LookAhead(Follower follower)
    {
        ulong first = follower.Chain[0].Posted.Number;
        foreach (ulong old in _ahead.Keys.TakeWhile(number => number < first).Except(_ends).ToArray())
        {
            _ahead.Remove(old);
        }

        // A proof costs more the further its state is below the disk's head, and is refused beyond a distance.
        foreach (FollowedCheckpoint one in follower.Chain.Reverse())
        {
            if (one.Posted.Number < follower.View!.State.Proven.Number || !TryKeep(one))
            {
                break;
            }
        }
    }

    /// <returns>False if it is kept already, or its state is gone.</returns>
    private bool TryKeep(FollowedCheckpoint one)
    {
        (ulong number, CheckpointRecord record) = (one.Posted.Number, one.Posted.Record);
        if (_ahead.GetValueOrDefault(number).Record == record || one.Header is null
            || one.State?.TryProve(Withdrawal.MessagePasser, []) is not { } proof)
        {
            return false;
        }

        _ahead[number] = (record, one.Header, proof);
        return true;
    }
}
