using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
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
    public PublicationSigner Validators { get; init; } = PostingCall.SignerOf(key);

    /// <summary>Posts a checkpoint on top of the chain. What is damaged costs nothing.</summary>
    public Task<ContractCallOutcome> PostAsync(LatePublication late, CancellationToken token) =>
        ProposeAsync(late, null, PostingCall.SignerOf(key), token);

    /// <summary>Posts a checkpoint in the place of L1's tip.</summary>
    public Task<ContractCallOutcome> ReplaceAsync(
        LatePublication late, ReplacedCheckpoint replaced, CancellationToken token) =>
        ProposeAsync(
            late with { ParentBlobsHash = replaced.Below.BlobsHash },
            replaced,
            late.Checkpoint.Lock.Data is null ? Validators : PostingCall.SignerOf(key),
            token);

    /// <summary>Posts the data of a checkpoint that L1 has under a number with a wrong body.</summary>
    public async Task<ContractCallOutcome> MendAsync(ulong number, LockedCheckpoint right, CancellationToken token)
    {
        // The contract takes any blobs as a mend.
        if (right.CheckBlobs() is { } other)
        {
            return new ContractCallOutcome.Refused("", other);
        }

        PostingCall call = new(right, parts => RepairCalls.Mend(number, parts));

        // Nothing is posted ahead for a checkpoint that L1 has removed since.
        return await caller
            .FindObstacleAsync(RepairCalls.Mend(number, []), call.BlobsOf(0), token).ConfigureAwait(false)
            ?? await SendAsync(call, right, caller.FindObstacleAsync, token).ConfigureAwait(false);
    }

    private async Task<ContractCallOutcome> ProposeAsync(
        LatePublication late, ReplacedCheckpoint? replaced, PublicationSigner sign, CancellationToken token)
    {
        if (await late.FindDamageAsync(token).ConfigureAwait(false) is { } damage)
        {
            return new ContractCallOutcome.Refused("", damage);
        }

        SigningOutcome signing = await sign(late, late.Checkpoint.HashBlobs().Hash, token).ConfigureAwait(false);
        return signing is SigningOutcome.Signed signed
            ? await SendAsync(
                PostingCall.Propose(late, signed.Signature, replaced), late.Checkpoint, ProbeProposalAsync, token)
                .ConfigureAwait(false)
            : new ContractCallOutcome.Delayed(((SigningOutcome.Failed)signing).Message);
    }

    private async Task<ContractCallOutcome> SendAsync(
        PostingCall call,
        LockedCheckpoint checkpoint,
        Func<Bytes, ImmutableArray<Hash256>, CancellationToken, Task<ContractCallOutcome?>> probe,
        CancellationToken token)
    {
        (List<int> missing, ContractCallOutcome? outcome) =
            await call.FindMissingAsync((data, blobs) => probe(data, blobs, token)).ConfigureAwait(false);
        foreach (int part in missing.Append(0).TakeWhile(_ => outcome is null or ContractCallOutcome.Mined))
        {
            BlobSidecar blobs = await BlobSidecarBuilder
                .BuildAsync(PartLayout.Dense.Of(checkpoint.Blobs, part), token).ConfigureAwait(false);
            outcome = await caller.SendAsync(part > 0 ? RollupAbi.PostBlobs : call.Calldata, blobs, token)
                .ConfigureAwait(false);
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
