using System.Collections.Immutable;
using Cloud.Protocol.Batches;
using Cloud.Replica.Attestation;
using Cloud.Replica.Batches;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Options;
using Cloud.Replica.Verdicts;

namespace Cloud.Replica.Node;

// Certified batches, and the lists that order them.
public sealed partial class ReplicaNode
{
    private readonly AcceptedOrder? _order;

    /// <summary>The batches and lists that are kept here; null where the rollup has none.</summary>
    /// <remarks>Store through the node, so that they are durable.</remarks>
    public BatchStore? Batches { get; }

    /// <summary>The lists that the committee has accepted; null where the rollup has no batches.</summary>
    public AcceptedLists? Lists { get; }

    /// <summary>Stores a valid batch or list that members here are to sign.</summary>
    /// <returns>Null when it is durable.</returns>
    public async Task<BatchRefusal?> StoreBatchAsync(Batch batch)
    {
        if (batch.Header.Listing is not null)
        {
            return await AskAsync(_storedBatches!.Admit);
        }

        // The debt comes first, so that it also bounds how many senders a producer can have recovered.
        BatchRefusal? refusal = await AskAsync(_storedBatches!.Charge)
            ?? await _work.RunAsync(() => Task.FromResult(CheckFunds(batch)))
            ?? await AskAsync(_storedBatches.Admit);
        if (refusal is null)
        {
            // If its producer dies before it has a certificate, the transactions are here to be bundled again.
            _work.Post(() => _ingress.SubmitMissing(batch));
        }

        return refusal;

        Task<BatchRefusal?> AskAsync(Func<Batch, DateTimeOffset, BatchRefusal?> step) => _turns.AskAsync(
            now => step(batch, now),
            static () => new BatchRefusal(BatchFault.NotReady, nameof(ReplicaOptions.MaxInbox)));
    }

    /// <summary>Checks that the senders of a batch can pay, in the newest state here.</summary>
    /// <remarks>It recovers unknown senders on the caller's thread.</remarks>
    /// <returns>Null if all can, and for a list.</returns>
    public BatchRefusal? CheckFunds(Batch batch) => batch.Header.Listing is null ? _ingress.CheckFunds(batch) : null;

    /// <summary>Takes a batch or list with a certificate that was checked, whatever its producer's budget.</summary>
    /// <remarks>It recovers unknown senders on the caller's thread.</remarks>
    /// <returns>Completes when both are durable.</returns>
    public Task BatchCertifiedAsync(Batch batch, BatchCertificate certificate)
    {
        if (batch.Header.Listing is null)
        {
            _ingress.SubmitMissing(batch);
            Pool.MarkBundled(batch.Hashes.AsSpan());
        }

        return _turns.AskAsync(now =>
        {
            _storedBatches!.Keep(batch, now);
            _storedBatches.Certify(certificate, now);
            return true;
        });
    }

    /// <summary>Whether an executed block and its slot's blocks below it follow the accepted order.</summary>
    public Task<OrderVerdict> CheckOrderAsync(ulong slot, Hash256 block) => CheckOrderAsync(slot, block, null);

    Task<OrderVerdict> IVotingReplica.CheckOrderAsync(PendingBlock open) =>
        CheckOrderAsync(open.Slot, open.Header.ParentHash, open);

    async Task IVotingReplica.GiveUpOutOfOrderAsync(ulong skipped)
    {
        if (await FindOutOfOrderAsync(await _turns.AskAsync(_ => FindSkipped())) is { Block.Hash: var block } chunk)
        {
            _ = await _turns.AskAsync(now => FindSkipped().Contains(chunk) ? _inputs.GiveUp(new(now, [block])) : null);
        }

        // A quorum has checked what it has attested or voted for. This node may only lack the lists.
        ImmutableArray<ChainChunk> FindSkipped() => _tree.Head.Slot <= skipped
            ? [.. _tree.Tips.Uncertified.Reverse().TakeWhile(one => !IsAttested(one)).Reverse()]
            : [];

        bool IsAttested(ChainChunk one) => one.Block.Number <= _tree.Tips.Tips.Attested.Number
            || _proofs.IsCertified(one.Header.Hash)
            || _attested.Find(one.Slot, one.Index)?.BlockHash == one.Block.Hash;
    }

    /// <summary>The first of some chunks that does not follow the order that is known here; null for none.</summary>
    private async Task<ChainChunk?> FindOutOfOrderAsync(ImmutableArray<ChainChunk> chunks)
    {
        foreach (ChainChunk chunk in chunks)
        {
            if (await CheckOrderAsync(chunk.Slot, chunk.Block.Hash) is not OrderVerdict.Follows)
            {
                return chunk;
            }
        }

        return null;
    }

    private async Task<OrderVerdict> CheckOrderAsync(ulong slot, Hash256 block, PendingBlock? open)
    {
        foreach (Task<OrderVerdict> one in
            _order is null ? [] : await _turns.AskAsync(_ => _order.Judge(slot, block, open)))
        {
            if (await one is not OrderVerdict.Follows and var verdict)
            {
                return verdict;
            }
        }

        return new OrderVerdict.Follows();
    }
}
