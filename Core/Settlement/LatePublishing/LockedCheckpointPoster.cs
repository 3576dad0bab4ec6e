using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Keys;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Posts a locked checkpoint with any key. What is damaged, or not the contract's any more, costs nothing.</summary>
/// <param name="caller">Who pays.</param>
/// <param name="signer">Signs header and blobs. On version 2 a validator's key answers for them with its stake.</param>
/// <param name="context">The rollup.</param>
public sealed class LockedCheckpointPoster(ContractCaller caller, IL1Signer signer, SigningContext context)
{
    private readonly SigningDomains _domains = new(context);

    /// <summary>Posts a checkpoint, and waits for its transaction.</summary>
    /// <param name="publication">The checkpoint.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public Task<ContractCallOutcome> PostAsync(
        LatePublication publication, CancellationToken cancellationToken = default) =>
        PostAsync(publication, null, null, cancellationToken);

    /// <summary>Posts a checkpoint on top of the chain, or in place of the tip, signed by any key or its own.</summary>
    internal async Task<ContractCallOutcome> PostAsync(
        LatePublication publication,
        ReplacedCheckpoint? replaced,
        PublicationSigner? sign,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(publication);
        LockedCheckpoint checkpoint = publication.Checkpoint;
        CheckpointHeader header = checkpoint.Header;
        if (await BackgroundWork.RunAsync(() => checkpoint.Check(_domains, publication.Committee), cancellationToken).ConfigureAwait(false) is { } damage)
        {
            return new ContractCallOutcome.Refused("", damage);
        }

        // What does not fit into the transaction goes before it, and stands behind the transaction's own blobs.
        ImmutableArray<BlobSidecar>.Builder parts = ImmutableArray.CreateBuilder<BlobSidecar>();
        foreach (Bytes[] part in checkpoint.Blobs.Chunk(BlobSidecar.MaxBlobs))
        {
            parts.Add(await BlobSidecarBuilder.BuildAsync(part, cancellationToken).ConfigureAwait(false));
        }

        Hash256 blobsHash = CheckpointRecord.HashOfBlobs([.. parts.SelectMany(part => part.VersionedHashes)]);
        if (await (sign ?? SignAsync)(publication, blobsHash, cancellationToken).ConfigureAwait(false)
            is not { } signature)
        {
            return new ContractCallOutcome.Delayed(
                sign is null ? $"the key {signer.Address} does not sign" : "no member of its committee signs here");
        }

        Bytes data = RollupCalls.ProposeWith(
            publication.ParentBlobsHash,
            CompactSignature.From(signature),
            header.Encode(),
            publication.DepositCount,
            new CommitteeTree(publication.Committee).ProposerProof(header.Slot),
            [.. parts.Skip(1).Select(part => part.VersionedHashes)],
            CheckpointLock.Of(checkpoint.Lock, publication.Committee) with { Replaced = replaced });
        int missing = 1;

        // The contract names the first part that it lacks, so that an earlier attempt's parts are not paid for again.
        // It does not check the parts of slot 0.
        if (parts.Count > 1 && header.Slot > 0)
        {
            ContractCallOutcome? obstacle = await caller.FindObstacleAsync(data, parts[0], cancellationToken).ConfigureAwait(false);
            if (obstacle is not (null or ContractCallOutcome.Refused { Rule: "BlobsNotPosted" }))
            {
                return obstacle;
            }

            while (missing < parts.Count && !Names(obstacle, parts[missing]))
            {
                missing++;
            }
        }

        foreach (BlobSidecar part in parts.Skip(missing))
        {
            if (await caller.SendAsync(RollupCalls.PostBlobs(), part, cancellationToken).ConfigureAwait(false) is var outcome and not ContractCallOutcome.Mined)
            {
                return outcome;
            }
        }

        return await caller.SendAsync(data, parts[0], cancellationToken).ConfigureAwait(false);
    }

    private async Task<Signature?> SignAsync(
        LatePublication publication, Hash256 blobsHash, CancellationToken cancellationToken)
    {
        CheckpointHeader header = publication.Checkpoint.Header;
        byte[] message =
            RollupDigests.Publication(context.ChainId, context.Rollup, header.Slot, header.Hash, blobsHash);
        SigningOutcome outcome = await signer.SignAsync(message, cancellationToken).ConfigureAwait(false);
        return (outcome as SigningOutcome.Signed)?.Signature;
    }

    private static bool Names(ContractCallOutcome? obstacle, BlobSidecar part) =>
        obstacle is ContractCallOutcome.Refused refused
        && refused.Reason.Contains(CheckpointRecord.HashOfBlobs([.. part.VersionedHashes]).ToString(), StringComparison.Ordinal);
}
