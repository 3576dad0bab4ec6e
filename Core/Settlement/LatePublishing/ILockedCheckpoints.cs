using Cloud.Protocol.Messages;

namespace Cloud.Settlement.LatePublishing;

/// <summary>The locks that are known here.</summary>
public interface ILockedCheckpoints
{
    /// <summary>Finds the locked checkpoint that has to come next on L1, however long ago its slot was.</summary>
    /// <param name="tip">Hash of the header of the last one there.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its lock; null where none stands on the last one, or it is on its way already.</returns>
    Task<LockCertificate?> FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken = default);

    /// <summary>Puts together what posting a locked checkpoint takes.</summary>
    /// <param name="locked">Its lock.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null where data is missing.</returns>
    Task<LockedCheckpoint?> CompleteAsync(LockCertificate locked, CancellationToken cancellationToken = default);
}
