using Cloud.Protocol.Messages;

namespace Cloud.Gateway.Status;

/// <summary>The certificates of checkpoints, which the tallies keep and the replica does not.</summary>
public interface ICertificateSource
{
    /// <summary>Finds the certificate that came before a checkpoint's lock.</summary>
    /// <param name="locked">The checkpoint.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Null where it is not here, and once L1 has the checkpoint.</returns>
    Task<CheckpointCertificate?> FindAsync(CheckpointHeader locked, CancellationToken cancellationToken = default);
}
