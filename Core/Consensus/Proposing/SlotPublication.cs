using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Node;
using Cloud.Settlement.Publishing;

namespace Cloud.Consensus.Proposing;

/// <summary>A proposer's last duty in its slot: it packs, signs and queues the certified checkpoint.</summary>
internal sealed class SlotPublication(
    ISigningLedger ledger,
    PublicationSender sender,
    L1Follower l1,
    ulong slot,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IReplicaReader> replica,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    DutyScope scope)
{
    /// <inheritdoc cref="L1Follower.FindStanding"/>
    internal Task<ParentStanding?> FindStandingAsync(CheckpointHeader own) => l1.FindStanding(own, scope.Now);

    /// <summary>Publishes the slot, where that is possible in time.</summary>
    /// <param name="publish">What the proposer's machine asks for.</param>
    /// <param name="chunks">The checkpoint's chunks, as far as they are here.</param>
    /// <param name="cancellationToken">Ends it.</param>
    internal async Task SendAsync(
        ProposerEffect.RequestPublish publish, List<ChunkProposal> chunks, CancellationToken cancellationToken)
    {
        if (publish.Expires - scope.Now > options.Stagger * 4)
        {
            await Task.Delay(options.Stagger, scope.Time, cancellationToken);
        }

        // The slot's tally keeps the certificate that goes into the blobs, so a successor packs the same ones.
        CheckpointCertificate? certificate = null;
        RetryPolicy policy = new(publish.Expires) { RetriesExceptions = true };
        if (!await scope.Runner.RetryAsync(DutyKind.Publish, slot, policy, TryAsync, cancellationToken))
        {
            scope.Runner.Failures.Report(
                DutyKind.Publish, slot, "its transactions or certificate were not found in time");
        }

        async Task<bool> TryAsync(int attempt)
        {
            certificate ??= await slotTallies.Keep(slot, publish.Certificate)
                .Within(options.CallTimeout, scope.Time, cancellationToken);
            if (!await Complete(publish.Header, chunks, cancellationToken)
                || certificate?.CheckpointHash != publish.Header.Hash)
            {
                return false;
            }

            ulong? invalidateFirst = (await replica.Node.FindL1TipAsync()).FirstSkipped;
            bool isQueued = await sender.SendAsync(
                new CheckpointPublication(
                    publish.Header, certificate, [.. chunks], publish.NotBefore, publish.Expires, invalidateFirst),
                request => ledger.SignAsync(Duty.CheckpointPublication(slot), request.MessageFor(rollup.Context)),
                cancellationToken);
            if (!isQueued)
            {
                scope.Runner.Failures.Report(DutyKind.Publish, slot, "the checkpoint was not queued for L1");
            }

            return true;
        }
    }

    /// <summary>
    /// Adds what is missing. After a hand-over the replica here may not have executed the chunks yet, or may have the
    /// checkpoint only: then they come from the chunks' grains.
    /// </summary>
    private async Task<bool> Complete(
        CheckpointHeader header, List<ChunkProposal> chunks, CancellationToken cancellationToken)
    {
        while ((uint)chunks.Count < header.Chunks)
        {
            ChunkSnapshot? view = await chunkTallies.Pull(slot, (uint)chunks.Count)
                .Within(options.CallTimeout, scope.Time, cancellationToken);
            if (view is not { Proposals: [var first, ..] })
            {
                return false;
            }

            chunks.Add(first);
        }

        bool isComplete = true;
        for (int i = 0; i < chunks.Count; i++)
        {
            chunks[i] = replica.Node.View.Complete(chunks[i]);
            if (chunks[i].Bodies is null)
            {
                chunks[i] =
                    await chunkTallies.CompleteAsync(chunks[i], options.CallTimeout, scope.Time, cancellationToken);
                isComplete &= chunks[i].Bodies is not null;
            }
        }

        return isComplete;
    }
}
