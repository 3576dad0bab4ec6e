using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Work;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Rewards;

/// <summary>Has a fund pay for one's own checkpoints, each time that more are proven. The fund remembers what it has paid, so that nothing need be remembered here. Not safe for several threads.</summary>
/// <param name="funds">Asks the fund.</param>
/// <param name="client">L1.</param>
/// <param name="options">Which fund, and for whom.</param>
/// <param name="time">The clock.</param>
public sealed class RewardCollector(PublicationFund funds, IL1Client client, RewardCollectorOptions options, TimeProvider time)
{
    private readonly Retries _retries = new(options.FirstRetry, options.LongestRetry, time);
    private ulong _collected;

    /// <summary>Collects what is due.</summary>
    /// <param name="view">L1 as a watcher saw it last.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What was paid, and why the rest was not; null where nothing is due.</returns>
    public async Task<(ImmutableArray<PublicationReward> Paid, string? Problem)?> TickAsync(WatcherView view, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(view);
        ulong proven = view.State.Proven.Number;

        // A revocation gives the numbers to other checkpoints.
        _collected = Math.Min(_collected, proven);
        if (proven <= _collected || !_retries.IsDue)
        {
            return null;
        }

        ProvenCheckpointReader reader = new(client, options.Rollup, options.Clock);
        ImmutableArray<ProvenCheckpoint> found;
        try
        {
            found =
                await reader.ReadAsync(options.DeploymentBlock, _collected, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            _retries.Failed();
            return ([], exception.Message);
        }

        ProvenCheckpoint[] own = [.. found.Where(checkpoint => options.IsOwn(checkpoint.Publisher))];
        (ImmutableArray<PublicationReward> paid, string? problem) = await funds.ClaimAsync(options.Fund, own, cancellationToken).ConfigureAwait(false);
        if (problem is null)
        {
            _retries.Succeeded();
            _collected = proven;
        }
        else
        {
            _retries.Failed();
        }

        return paid.IsEmpty && problem is null ? null : (paid, problem);
    }
}
