using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>Puts together the transactions that post locked checkpoints, at the end of those in flight.</summary>
/// <param name="publisher">Simulates.</param>
/// <param name="checkpoints">Has their data.</param>
/// <param name="packer">Packs batches.</param>
/// <param name="voter">Asks a member to sign a batch.</param>
/// <param name="signer">Signs a single checkpoint's publication, and so earns its reward. It pays nothing.</param>
/// <param name="context">The rollup.</param>
/// <param name="clock">The contract's time.</param>
public sealed class PostingDrafter(
    Publisher publisher,
    ILockedCheckpoints checkpoints,
    BatchPacker packer,
    BatchVoter voter,
    IL1Signer signer,
    SigningContext context,
    RollupClock clock)
{
    internal const string NotOnL1 = "its committee, or messages that it consumes, are not on L1";

    private readonly SigningDomains _domains = new(context);

    /// <summary>The length of a checkpoint's compressed data; null if its data is not here.</summary>
    internal async Task<int?> MeasureAsync(LockCertificate locked, CancellationToken cancellationToken) =>
        await checkpoints.CompleteAsync(locked, cancellationToken).ConfigureAwait(false) is { } complete
        && BlobFrame.Decode(complete.Blobs).TryGet(out BlobFrame? frame, out _)
            ? frame.Body.Length
            : null;

    /// <summary>One checkpoint with its own lock.</summary>
    internal async Task<PostingDraft> DraftAsync(
        LockCertificate locked, PostingChain chain, WatcherView view, CancellationToken token)
    {
        if (await checkpoints.CompleteAsync(locked, token).ConfigureAwait(false) is not { } complete)
        {
            return new PostingDraft.Failed("its data is not here");
        }

        if (LatePublication.Of(complete, view.State, clock) is not { } late)
        {
            return new PostingDraft.Failed(NotOnL1);
        }

        (PostingCall? call, string? delay) = await (late with { ParentBlobsHash = chain.EndBlobsHash })
            .DraftAsync(LatePublication.SignerOf(signer), replaced: null, SimulationAt(view), token)
            .ConfigureAwait(false);
        if (call is null)
        {
            return new PostingDraft.Failed(delay!);
        }

        // A checkpoint can be in memory alone, after a failed write. If this one fails too, the check says so.
        LockedBlobs named = new(call.Hashes);
        BlobArchive store = publisher.Options.Backlog!.Blobs;
        if (await store.FindAsync(named.VersionedHashes, token).ConfigureAwait(false) is null)
        {
            await store.KeepAsync(named.VersionedHashes, complete.Blobs, token).ConfigureAwait(false);
        }

        LockedPosting posting =
            new(call.CalldataOf(0), call.HashesOf(0), chain.EndBlobsHash, locked.Checkpoint.Hash, named.Hash, 1);
        ulong gas = GasLimits.Of(view.Head.Fork).ForLocked(1, late.Committee.Members.Length, call.Parts);
        return await CheckAsync(new(posting, gas, [.. call.Ahead.Select(call.HashesOf)]), chain, view, token)
            .ConfigureAwait(false);
    }

    /// <summary>The checkpoints from one to another, under the signatures of the last one's committee.</summary>
    internal async Task<PostingDraft> DraftAsync(
        CheckpointHeader first,
        CheckpointHeader last,
        PostingChain chain,
        WatcherView view,
        CancellationToken cancellationToken)
    {
        if (!view.State.Committees.TryGetValue(clock.EpochOf(last.Slot), out Committee? committee))
        {
            return new PostingDraft.Failed(NotOnL1);
        }

        BatchPacking packing =
            await packer.PackAsync(first.Hash, last.Hash).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (packing is not BatchPacking.Packed { Batch: { } batch })
        {
            LockedBatchFault fault = ((BatchPacking.Refused)packing).Fault;
            return fault == LockedBatchFault.TooLarge
                ? new PostingDraft.TooLarge()
                : new PostingDraft.Failed($"its batch was not packed: {fault}");
        }

        (Dictionary<int, Signature> votes, List<LockedBatchFault> faults) =
            await CollectAsync(batch, committee, cancellationToken).ConfigureAwait(false);
        if (votes.Count < committee.Quorum)
        {
            IEnumerable<string> counts =
                faults.Order().CountBy(static fault => fault).Select(static each => $"{each.Key} ({each.Value})");
            return new PostingDraft.Failed(
                $"{votes.Count} of the {committee.Quorum} members of a quorum have signed its batch; "
                + $"the others: {string.Join(", ", counts)}");
        }

        CheckpointCertificate quorum = new(context, last.Slot, AttestationKind.Locked, last.Hash, SignerSet.Of(votes));
        LockedPosting posting = new(
            BatchCalls.ProposeBatch(chain.EndBlobsHash, batch, new(committee, BlobAttestations.From(quorum))),
            batch.Blobs.VersionedHashes,
            chain.EndBlobsHash,
            last.Hash,
            batch.Blobs.Hash,
            batch.Checkpoints.Length);
        ulong gas = GasLimits.Of(view.Head.Fork).ForLocked(posting.Checkpoints, committee.Members.Length, parts: 0);
        return await CheckAsync(new(posting, gas, []), chain, view, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Asks all members at once, and returns as soon as a quorum has signed or all have answered.</summary>
    private async Task<(Dictionary<int, Signature> Votes, List<LockedBatchFault> Faults)> CollectAsync(
        LockedBatch batch, Committee committee, CancellationToken cancellationToken)
    {
        Hash256 digest = batch.MessageOf(context).Digest;
        Dictionary<int, Signature> votes = [];
        List<LockedBatchFault> faults = [];
        Task<(int Place, BatchVote Vote)>[] answers =
        [
            .. committee.Members.Select(
                async (member, place) => (place, await voter(member, batch).ConfigureAwait(false))),
        ];
        await foreach (var answer in Task.WhenEach(answers).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            (int place, BatchVote vote) = await answer.ConfigureAwait(false);
            if (vote is BatchVote.Signed { Signature: var signature }
                && _domains.TryRecover(digest, signature, out Address by) && by == committee.Members[place])
            {
                votes.Add(place, signature);
            }
            else
            {
                faults.Add((vote as BatchVote.Refused)?.Fault ?? LockedBatchFault.SignerFailed);
            }

            if (votes.Count == committee.Quorum)
            {
                break;
            }
        }

        return (votes, faults);
    }

    /// <summary>Simulates a posting on L1's tip. One that builds on a posting in flight cannot be simulated.</summary>
    private async Task<PostingDraft> CheckAsync(
        PostingDraft.Ready draft, PostingChain chain, WatcherView view, CancellationToken cancellationToken)
    {
        // The publisher reads the blobs from there when it sends them, and so do readers on an L1 that keeps none.
        foreach (ImmutableArray<Hash256> blobs in draft.Parts.Add(draft.Posting.Blobs))
        {
            if (await publisher.Options.Backlog!.Blobs.FindAsync(blobs, cancellationToken).ConfigureAwait(false)
                is null)
            {
                return new PostingDraft.Failed("the blob store does not have its blobs; check the data folder's disk");
            }
        }

        if (!chain.IsEmpty || !draft.Parts.IsEmpty)
        {
            return draft;
        }

        return await SimulationAt(view)(draft.Posting.Calldata, draft.Posting.Blobs, cancellationToken)
            .ConfigureAwait(false) switch
        {
            ContractCallOutcome.Delayed outage => new PostingDraft.Failed(outage.Reason, IsOutage: true),
            ContractCallOutcome.Refused refused => new PostingDraft.Failed(refused.Reason),
            _ => draft,
        };
    }

    private PostingCall.Simulation SimulationAt(WatcherView view) =>
        (data, blobs, token) => ContractCaller.ObstacleOfAsync(publisher.SimulateAsync(data, blobs, view, token));
}
