using Cloud.Ethereum.Crypto;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Network.Ports;
using Cloud.Protocol.Locks;
using Cloud.Settlement.LatePublishing;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Adapters;

/// <summary>Asks the validators' grains to sign a batch. Orleans' response timeout bounds each call.</summary>
internal sealed partial class GrainBatchSigners(RollupGrains grains, ILogger<GrainBatchSigners> logger)
    : ILockedBatchSigners
{
    public async Task<BatchVote> SignAsync(Address member, Hash256 first, Hash256 last, Hash256 blobsHash)
    {
        try
        {
            LockedBatchReply reply = await grains.Validator(member).SignLockedBatch(first, last, blobsHash);
            return reply.Fault != LockedBatchFault.None ? new BatchVote.Refused(reply.Fault)
                : Signature.Decode(reply.Signature, out Signature signature) == SignatureFault.None
                    ? new BatchVote.Signed(signature)
                    : new BatchVote.Refused(LockedBatchFault.SignerFailed);
        }
        catch (Exception exception) when (GrainCalls.IsRoutine(exception))
        {
            return new BatchVote.Refused(LockedBatchFault.NoAnswer);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // One member's fault must not keep the others' signatures, or single postings, from L1.
            LogFailed(member, exception);
            return new BatchVote.Refused(LockedBatchFault.SignerFailed);
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Validator {Member} failed to sign a batch of locked checkpoints")]
    private partial void LogFailed(Address member, Exception exception);
}
