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

    /// <summary>How many epochs in a row went by without a committee. Nothing can be signed in them.</summary>
    /// <param name="epoch">The first of them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>0 also where that is not known.</returns>
    ValueTask<ulong> CountSkippedAsync(ulong epoch, CancellationToken cancellationToken = default) => new(0UL);
}
