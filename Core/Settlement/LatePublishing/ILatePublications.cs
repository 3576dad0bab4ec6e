namespace Cloud.Settlement.LatePublishing;

/// <summary>What anybody may post on L1 in a proposer's place.</summary>
public interface ILatePublications
{
    /// <summary>The slot of the newest locked checkpoint that L1 lacks and could take now; null for none.</summary>
    ulong? LastSlot { get; }

    /// <summary>Finds the locked checkpoint that has to come next on L1.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null where none is missing, or its data is not here.</returns>
    Task<LatePublication?> FindNextAsync(CancellationToken cancellationToken = default);
}
