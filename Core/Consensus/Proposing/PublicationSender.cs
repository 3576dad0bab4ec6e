using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>Brings a certified checkpoint into the publisher's queue: packs it, has it signed, and sends it until it is stored. Whoever has the checkpoint can, with a signature that L1 takes.</summary>
/// <remarks>Safe to begin anew after a crash at any point: the same checkpoint with the same certificate gives the same blobs, the ledger signs them again, and the queue knows them.</remarks>
internal sealed partial class PublicationSender(
    IL1 l1,
    IPublisher publisher,
    PipelineOptions options,
    DutyRunner duties,
    TimeProvider time,
    ILogger<PublicationSender> logger)
{
    /// <summary>Sends a publication.</summary>
    /// <param name="publication">The checkpoint. Its certificate is stored: whoever goes on after a crash has to have the same.</param>
    /// <param name="sign">Signs what is packed, once for a slot.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>Whether it is queued; false where that is impossible, or its time is over.</returns>
    internal async Task<bool> SendAsync(CheckpointPublication publication, Func<PublicationRequest, Task<LedgerOutcome>> sign, CancellationToken cancellationToken) =>
        await InTime(publication, () => Pack(publication, cancellationToken), cancellationToken) is { } packed
        && await InTime(publication, () => Sign(packed, sign), cancellationToken) is { } signed
        && await InTime(publication, () => Queue(publication, signed, cancellationToken), cancellationToken) is not null;

    /// <summary>Tries a step until it is done; null where it can never be, or the checkpoint could not land any more.</summary>
    private async Task<PublicationRequest?> InTime(CheckpointPublication publication, Func<Task<Step>> step, CancellationToken cancellationToken)
    {
        ulong slot = publication.Header.Slot;
        Step? last = null;
        RetryPolicy policy = new(publication.Expires, DeadlineCheck.BeforeEachRetry) { RetriesExceptions = true };
        if (!await duties.RetryAsync(DutyKind.Publish, slot, policy, TryAsync, cancellationToken))
        {
            LogLate(logger, slot);
        }
        else if (last is Step.Never never)
        {
            LogNever(logger, slot, never.Reason);
        }

        return (last as Step.Done)?.Request;

        async Task<bool> TryAsync(int attempt)
        {
            last = await step();
            if (last is Step.Again again)
            {
                LogAgain(logger, slot, again.Reason);
            }

            return last is not Step.Again;
        }
    }

    private async Task<Step> Pack(CheckpointPublication publication, CancellationToken cancellationToken) => await l1.PackAsync(publication, cancellationToken) switch
    {
        PackingOutcome.Packed packed => new Step.Done(packed.Request),
        PackingOutcome.Early early => new Step.Again(early.Reason),
        PackingOutcome.Refused refused => new Step.Never(refused.Reason),
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    private static async Task<Step> Sign(PublicationRequest packed, Func<PublicationRequest, Task<LedgerOutcome>> sign) => await sign(packed) switch
    {
        LedgerOutcome.Signed { Signature: var signature } => new Step.Done(packed.With(in signature)),
        LedgerOutcome.Failed failed => new Step.Again(failed.Message),
        LedgerOutcome.Refused refused => new Step.Never(refused.Message),
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    private async Task<Step> Queue(CheckpointPublication publication, PublicationRequest signed, CancellationToken cancellationToken)
    {
        Delivery reply = await publisher.Queue(publication.Certificate!, signed.Encode())
            .Within(options.CallTimeout, time, cancellationToken);
        return reply.IsHere ? new Step.Done(signed) : new Step.Again($"{reply.Outcome} {reply.Reason}");
    }

    private abstract record Step
    {
        internal sealed record Done(PublicationRequest Request) : Step;

        internal sealed record Again(string Reason) : Step;

        internal sealed record Never(string Reason) : Step;
    }

    [LoggerMessage(1, LogLevel.Information, "The checkpoint of slot {Slot} is not queued for L1 yet: {Reason}")]
    private static partial void LogAgain(ILogger logger, ulong slot, string reason);

    [LoggerMessage(2, LogLevel.Error, "The checkpoint of slot {Slot} cannot be published: {Reason}")]
    private static partial void LogNever(ILogger logger, ulong slot, string reason);

    [LoggerMessage(4, LogLevel.Warning, "The checkpoint of slot {Slot} was not queued for L1 in time")]
    private static partial void LogLate(ILogger logger, ulong slot);
}
