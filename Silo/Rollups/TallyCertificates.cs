using Cloud.Consensus.Ports;
using Cloud.Gateway.Status;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Gives the gateway the certificates that the tallies keep for locked checkpoints.</summary>
internal sealed partial class TallyCertificates(
    ReplicaNode replica, ISlotTallies tallies, ILogger<TallyCertificates> logger) : ICertificateSource
{
    /// <inheritdoc/>
    public async Task<CheckpointCertificate?> FindAsync(
        CheckpointHeader locked, CancellationToken cancellationToken = default)
    {
        // Only slots that L1 lacks, so that requests cannot activate the tallies of the whole history.
        if (!replica.View.Locks.Any(held => held.Checkpoint.Hash == locked.Hash))
        {
            return null;
        }

        try
        {
            SlotSnapshot? tally = await tallies.View(locked.Slot).WaitAsync(cancellationToken).ConfigureAwait(false);
            return tally?.Certificate is { } found && found.CheckpointHash == locked.Hash ? found : null;
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The proof is valid without it, and users need it most when a silo or the store is down.
            LogUnanswered(locked.Slot, exception);
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The tally of slot {Slot} did not answer, so a proof lacks its attestations")]
    private partial void LogUnanswered(ulong slot, Exception exception);
}
