using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Settlement.Publishing;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Sends a <see cref="PostingCall"/> with any key, and waits for it.</summary>
/// <remarks>
/// It uses neither the publisher's key, nor its queue, nor the blob store: a repair is often due because one of them
/// has failed, and a watchtower and <c>cloud publish</c> have no publisher.
/// </remarks>
/// <param name="caller">Who pays.</param>
/// <param name="key">Signs header and blobs.</param>
internal sealed class LockedCheckpointPoster(ContractCaller caller, IL1Signer key)
{
    /// <summary>Signs with a validator's key. Only that replaces wrong blobs if the lock names none.</summary>
    public PublicationSigner Validators { get; init; } = LatePublication.SignerOf(key);

    /// <summary>Posts a checkpoint on top of the chain. What is damaged costs nothing.</summary>
    public Task<ContractCallOutcome> PostAsync(LatePublication late, CancellationToken token) =>
        ProposeAsync(late, null, LatePublication.SignerOf(key), token);

    /// <summary>Posts a checkpoint in the place of L1's tip.</summary>
    public Task<ContractCallOutcome> ReplaceAsync(
        LatePublication late, ReplacedCheckpoint replaced, CancellationToken token) =>
        ProposeAsync(
            late with { ParentBlobsHash = replaced.Below.BlobsHash },
            replaced,
            late.Checkpoint.Lock.Data is null ? Validators : LatePublication.SignerOf(key),
            token);

    /// <summary>Posts the data of a checkpoint that L1 has under a number with a wrong body.</summary>
    public async Task<ContractCallOutcome> MendAsync(ulong number, LockedCheckpoint right, CancellationToken token)
    {
        // The contract takes any blobs as a mend.
        if (right.CheckBlobs() is { } other)
        {
            return new ContractCallOutcome.Refused("", other);
        }

        PostingCall call = new(
            right.Blobs, right.HashBlobs().VersionedHashes, PartLayout.Dense, parts => RepairCalls.Mend(number, parts));

        // Nothing is posted ahead for a checkpoint that L1 has removed since.
        return await caller.FindObstacleAsync(call.Encode([]), call.HashesOf(0), token).ConfigureAwait(false)
            ?? await SendAsync(call.SkipPostedAsync(caller.FindObstacleAsync, token), token).ConfigureAwait(false);
    }

    private async Task<ContractCallOutcome> ProposeAsync(
        LatePublication late, ReplacedCheckpoint? replaced, PublicationSigner sign, CancellationToken token) =>
        await late.FindDamageAsync(token).ConfigureAwait(false) is { } damage
            ? new ContractCallOutcome.Refused("", damage)
            : await SendAsync(late.DraftAsync(sign, replaced, ProbeProposalAsync, token), token).ConfigureAwait(false);

    private async Task<ContractCallOutcome> SendAsync(Task<(PostingCall?, string?)> draft, CancellationToken token)
    {
        (PostingCall? call, string? delay) = await draft.ConfigureAwait(false);
        if (call is null)
        {
            return new ContractCallOutcome.Delayed(delay!);
        }

        ContractCallOutcome? outcome = null;
        foreach (int part in call.Ahead.Append(0).TakeWhile(_ => outcome is null or ContractCallOutcome.Mined))
        {
            BlobSidecar blobs = await BlobSidecarBuilder.BuildAsync(call.BlobsOf(part), token).ConfigureAwait(false);
            outcome = await caller.SendAsync(call.CalldataOf(part), blobs, token).ConfigureAwait(false);
        }

        return outcome!;
    }

    /// <remarks>No ledger remembers the parts, so a refusal without a name would buy them at each attempt.</remarks>
    private async Task<ContractCallOutcome?> ProbeProposalAsync(
        Bytes data, ImmutableArray<Hash256> blobs, CancellationToken token)
    {
        ContractCallOutcome? obstacle = await caller.FindObstacleAsync(data, blobs, token).ConfigureAwait(false);
        return obstacle is ContractCallOutcome.Refused { Rule: "" } unnamed
            ? new ContractCallOutcome.Delayed(unnamed.Reason)
            : obstacle;
    }
}
