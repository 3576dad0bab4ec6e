namespace Cloud.Consensus.Cluster;

/// <summary>Declares silos dead whose work others have to go on with at once, and knows whether this one was.</summary>
public interface IDepartures
{
    /// <summary>A silo cannot be reached. Where its process is gone it is declared dead; about any other one the cluster's probes decide.</summary>
    /// <param name="silo">Its name.</param>
    /// <param name="isReplaced">Whether it is declared dead in any case, since it has validators and is silent.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>When that is done.</returns>
    Task ExamineAsync(string silo, bool isReplaced, CancellationToken cancellationToken = default);

    /// <summary>Asks the cluster's table whether this silo still counts as alive.</summary>
    /// <returns>False where others have declared it dead.</returns>
    Task<bool> IsMemberAsync();

    /// <summary>How much earlier than this process another one has started.</summary>
    /// <param name="silo">Its name.</param>
    /// <returns>Zero or less if it has started later, or if nobody knows.</returns>
    TimeSpan HeadStartOf(string silo) => TimeSpan.Zero;
}
