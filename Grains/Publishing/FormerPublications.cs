using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Signing;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Settlement.Publishing;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Publishing;

/// <summary>Checkpoints that the publisher's grain of an older version took before they were signed. Where an upgrade comes in the middle of a publication, they go into the queue.</summary>
internal sealed partial class FormerPublications(
    IPersistentState<PublisherState> state, PublicationQueue queue, PublicationSender sender, RollupGrains grains, ICommittees committees, ILogger logger)
{
    /// <summary>Moves them, each once. What is not moved when a process dies is there at the next start.</summary>
    internal async Task MoveAsync(CancellationToken cancellationToken)
    {
        foreach (StoredPublication stored in state.State.Pending.ToArray())
        {
            CheckpointPublication publication = stored.ToPublication();
            bool isQueued = (await queue.ReadAsync(cancellationToken)).Knows(publication.Header.Hash)
                || await sender.SendAsync(publication, request => SignAsync(request, cancellationToken), cancellationToken);
            LogMoved(logger, stored.Slot, isQueued);
            state.State.Pending.Remove(stored);
            await state.WriteStateAsync(cancellationToken);
        }
    }

    /// <summary>The proposer's grain has its ledger: what was signed before the upgrade is signed again, and nothing else.</summary>
    private async Task<LedgerOutcome> SignAsync(PublicationRequest request, CancellationToken cancellationToken)
    {
        ulong slot = request.Header.Slot;
        if (await committees.OfSlot(slot) is not Committee committee)
        {
            return new LedgerOutcome.Failed("The committee of the slot is not known here yet.");
        }

        SignReply reply = await grains.Validator(committee.ProposerAt(slot)).SignPublication(slot, request.Header.Hash, request.BlobsHash).WaitAsync(cancellationToken);
        return Signature.Decode(reply.Signature, out Signature signature) == SignatureFault.None ? new LedgerOutcome.Signed(signature) : new LedgerOutcome.Failed(reply.Reason);
    }

    [LoggerMessage(10, LogLevel.Information, "The publication of slot {Slot}, begun by an older version, is in the queue: {IsQueued}")]
    private static partial void LogMoved(ILogger logger, ulong slot, bool isQueued);
}
