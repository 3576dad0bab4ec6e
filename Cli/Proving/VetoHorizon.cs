using Cloud.L1.Client;
using Cloud.Settlement.Following;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Cli.Proving;

/// <summary>Makes a follower keep each state to which a veto can still take the chain back. Not thread-safe.</summary>
/// <remarks>A prover that had to execute the chain again could veto no false proof meanwhile.</remarks>
internal sealed class VetoHorizon
{
    private readonly Follower _follower;
    private readonly ProofReader _reader;
    private L1Block? _readAt;

    internal VetoHorizon(Follower follower, ProofReader reader)
    {
        (_follower, _reader) = (follower, reader);
        follower.KeepsFrom = follower.Chain[0].Posted.Number;
    }

    /// <summary>Passes the proofs that no veto can take back.</summary>
    /// <returns>Why L1 could not be read; null if it could.</returns>
    internal async Task<string?> AdvanceAsync(CancellationToken token)
    {
        if (_follower.View is not { } view || !SlowPoll.IsDue(_readAt, view.Head))
        {
            return null;
        }

        _readAt = view.Head;
        try
        {
            await PassAsync(view, token).ConfigureAwait(false);
            return null;
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }

    private async Task PassAsync(WatcherView view, CancellationToken token)
    {
        while (_follower.KeepsFrom < Math.Min(_follower.Tip.Posted.Number, view.State.Proven.Number)
            && await _reader
                .FindBeyondVetoAsync(_follower.KeepsFrom + 1, _follower.KeepsFrom, view.Head.Timestamp, token)
                .ConfigureAwait(false) is { } next)
        {
            _follower.KeepsFrom = next.To;
        }
    }
}
