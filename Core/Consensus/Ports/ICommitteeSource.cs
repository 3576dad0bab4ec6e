using Cloud.Protocol.Committees;

namespace Cloud.Consensus.Ports;

/// <summary>Where committees come from: the rollup's configuration, or the contract on L1.</summary>
public interface ICommitteeSource
{
    /// <summary>The committee of an epoch.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null where it is not known yet.</returns>
    ValueTask<Committee?> GetAsync(ulong epoch, CancellationToken cancellationToken = default);

    /// <summary>Whether an epoch went by without a committee, and so gets none any more: nothing can be signed in it.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>False where that is not known.</returns>
    ValueTask<bool> IsSkippedAsync(ulong epoch, CancellationToken cancellationToken = default) => new(false);
}
