using Cloud.Execution.State;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Withdrawals;

/// <summary>Tells the portal of the withdrawals in each proven state, as long as somebody has the state: afterwards users need nobody for their money. Anybody may run one. One thread may tick while another calls <see cref="Learn"/>.</summary>
public sealed class OutputProposer
{
    private readonly L1Sender _sender;
    private readonly Address _portal;
    private readonly Lock _gate = new();

    // A state may be gone when its proof lands, so what an output needs is taken at once.
    private readonly SortedDictionary<ulong, (CheckpointRecord Record, CheckpointHeader Header, AccountProof Proof)> _ahead = [];
    private Hash256 _told = Keccak256.OfEmptyRlpString;
    private ulong _done;
    private ulong _toldBlock;
    private ulong _checked;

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
    public void Learn(Follower follower)
    {
        ArgumentNullException.ThrowIfNull(follower);
        if (follower.View is not null)
        {
            lock (_gate)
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
        ulong number = view.State.Proven.Number;
        await CheckToldAsync(number, cancellationToken).ConfigureAwait(false);
        (CheckpointRecord Record, CheckpointHeader Header, AccountProof Proof) proven;
        lock (_gate)
        {
            if (number == _done || !_ahead.TryGetValue(number, out proven)
                || proven.Record != view.State.Proven.Record || proven.Proof.StorageRoot == _told)
            {
                return null;
            }
        }

        Bytes data = PortalCalls.ProposeOutput(number, proven.Record, proven.Header, proven.Proof.Nodes);
        SenderOutcome outcome = await _sender.SendAsync(new L1Request(_portal, data), cancellationToken).ConfigureAwait(false);

        // Refused: somebody has proposed it, or L1 went back; the next proven checkpoint tries again.
        if (outcome is SenderOutcome.Mined or SenderOutcome.NotSent { RevertData: not null })
        {
            _done = number;
        }

        if (outcome is SenderOutcome.Mined)
        {
            lock (_gate)
            {
                (_told, _toldBlock) = (proven.Proof.StorageRoot, proven.Header.FirstBlock + proven.Header.Chunks - 1);
                _checked = number;
            }
        }

        return (number, outcome);
    }

    /// <summary>Once for each proof: an output can be replaced during a veto that is lifted later.</summary>
    private async Task CheckToldAsync(ulong proven, CancellationToken cancellationToken)
    {
        if (_toldBlock == 0 || proven == _checked)
        {
            return;
        }

        _checked = proven;
        PortalReader portal = new(_sender.Client, _portal);
        if (await portal.HasOutputAsync(_toldBlock, cancellationToken).ConfigureAwait(false)
            is L1Result<bool>.Ok { Value: false })
        {
            lock (_gate)
            {
                (_told, _toldBlock) = (Keccak256.OfEmptyRlpString, 0);
            }
        }
    }

    private void LookAhead(Follower follower)
    {
        ulong first = follower.Chain[0].Posted.Number;
        while (_ahead.Count > 0 && _ahead.First().Key is var old && old < first)
        {
            _ahead.Remove(old);
        }

        // A proof costs more the further its state is below the disk's head, and is refused beyond a distance.
        foreach (FollowedCheckpoint one in follower.Chain.Reverse())
        {
            (ulong number, CheckpointRecord record) = (one.Posted.Number, one.Posted.Record);
            if (number < follower.View!.State.Proven.Number || _ahead.GetValueOrDefault(number).Record == record
                || one.Header is null || one.State?.TryProve(Withdrawal.MessagePasser, []) is not { } proof)
            {
                break;
            }

            _ahead[number] = (record, one.Header, proof);
        }
    }
}
