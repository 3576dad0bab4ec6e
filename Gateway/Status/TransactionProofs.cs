using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;

namespace Cloud.Gateway.Status;

/// <summary>Puts proofs together from a transaction's block and its slot's record, at any age.</summary>
internal sealed class TransactionProofs(
    ReplicaNode node,
    CommitteeBook committees,
    SettlementBook settlement,
    SlotStore slots,
    ChainRecall recall,
    TransactionSteps steps)
{
    /// <summary>The value of <c>?rung=</c> for a commit. It is no status.</summary>
    public const string Committed = "committed";

    /// <summary>A tip that a lock or L1 has moved can lack its certificate, so blocks below it count too.</summary>
    private const ulong BlocksBelowTip = 8;

    /// <summary>The newest block whose whole chunk has a certificate here; null for none near the tip.</summary>
    public SignedBlockDocument? FindSignedBlock()
    {
        ReplicaView view = node.View;
        ulong tip = view.Tips.Attested.Number;
        for (ulong number = tip; number > tip - Math.Min(tip, BlocksBelowTip); number--)
        {
            if (slots.At(number) is { Certificate: { } certificate } chunk && view.FindBlock(number) is { } block
                && chunk.HeaderOf(block) is var header && header.Hash == chunk.Hash
                && committees.OfSlot(chunk.Slot) is { } committee)
            {
                SigningContext context = node.Genesis.Context;
                return new(
                    context.ChainId,
                    context.Rollup,
                    new(committee.Epoch, committee.Seed, committee.Members),
                    new ChunkProposal(context, header, chunk.Signature).Encode(),
                    certificate.Encode());
            }
        }

        return null;
    }

    /// <summary>The proof of a status, and of all below it; null where it cannot be proven.</summary>
    /// <param name="hash">The transaction.</param>
    /// <param name="rung">The status; null for the highest that can be proven.</param>
    /// <param name="isKnown">Whether the transaction is known.</param>
    public TransactionProof? Find(in Hash256 hash, TransactionState? rung, out bool isKnown)
    {
        TransactionView? found = node.View.FindTransaction(in hash);
        ImmutableArray<StatusEntry> history = steps.Of(in hash, found);
        List<StatusEntry> held = TransactionSteps.Held(history);
        isKnown = !history.IsEmpty;
        TransactionState top = held is [.., var last] ? StatusDocuments.StateOf(last.Status) : TransactionState.Dropped;

        // The verifiers of format version 1 reject a rung that they do not know, so these two come on request.
        TransactionState shown = rung ?? top switch
        {
            TransactionState.Ordered => TransactionState.Stored,
            TransactionState.Locked => TransactionState.Attested,
            _ => top,
        };
        (ulong slot, List<ProofRung> rungs) = shown > top ? (0, [])
            : shown < TransactionState.Preconfirmed ? BatchRungs(held, shown)
            : found is not null && slots.At(found.Block.Number) is { } chunk
            ? (chunk.Slot, RungsOf(chunk, found, shown))
            : (0, []);
        if (rungs is not [.., var highest]
            || (rung is { } wanted && highest.Status != TransactionDocuments.NameOf(wanted)))
        {
            return null;
        }

        return new TransactionProof(
            node.Genesis.Context,
            hash,
            rungs[0] is ProofRung.Checkpointed ? null : committees.OfSlot(slot),
            [.. rungs.Select(one => one with { At = one.At ?? TimeOf(one) })]);

        DateTimeOffset? TimeOf(ProofRung one) => held
            .Where(step => step.Status is not TransactionStatus.Proposed { Place.ChunkHash.IsZero: true }
                && TransactionDocuments.NameOf(StatusDocuments.StateOf(step.Status)) == one.Status)
            .Max(static step => (DateTimeOffset?)step.At);
    }

    /// <summary>The proof that a transaction is committed; null where it cannot be proven.</summary>
    public TransactionProof? FindCommit(in Hash256 hash, out bool isKnown)
    {
        TransactionView? found = node.View.FindTransaction(in hash);
        isKnown = !steps.Of(in hash, found).IsEmpty;
        return found is not null
            && slots.At(found.Block.Number) is { CommittedAt: { } at, Commit: var (commits, headers) } chunk
            && Locate(headers[^1], chunk, found) is var (hashes, own)
            && committees.OfSlot(commits.View.Slot) is { } committee
                ? new(
                    node.Genesis.Context,
                    hash,
                    committee,
                    [new ProofRung.Committed(commits, headers, hashes, Proposed(own, default, found)) { At = at }])
                : null;
    }

    /// <summary>The slot whose blobs the proof of a checkpointed transaction needs; null if it needs none.</summary>
    public ulong? FindLacking(in Hash256 hash)
    {
        if (settlement.L1 is null || node.View.FindTransaction(in hash) is not { } found
            || found.Block.Number > slots.Tips.Checkpointed.Number || slots.At(found.Block.Number) is not { } chunk)
        {
            return null;
        }

        SlotRecord slot = slots.Open(chunk.Slot);
        recall.AddReleased(slot, chunk);
        return slot.Checkpoint is { IsOnL1: true, Header: { } header } && Locate(header, chunk, found) is not null
            ? null
            : chunk.Slot;
    }

    private (ulong Slot, List<ProofRung> Rungs) BatchRungs(List<StatusEntry> held, TransactionState shown)
    {
        StatusEntry step = held.Find(one => shown == TransactionState.Ordered
            ? one.Status is TransactionStatus.Ordered
            : one.Status is TransactionStatus.Stored);
        return step.Status switch
        {
            TransactionStatus.Ordered one when shown == TransactionState.Ordered => (
                one.List.Header.Round.Slot,
                [new ProofRung.Ordered(one.List, one.Batches, one.Certificate, one.Transactions, KeysOf(one.List))]),
            TransactionStatus.Stored one => (
                one.Certificate.Header.Round.Slot,
                [new ProofRung.Stored(one.Certificate, one.Transactions, KeysOf(one.Certificate)) { At = step.At }]),
            _ => (0, []),
        };

        ImmutableArray<BlsKey> KeysOf(BatchCertificate certificate) =>
            certificate.Scheme == BatchScheme.Bls ? node.Genesis.Batches!.BlsKeys : [];
    }

    private List<ProofRung> RungsOf(ChunkRecord chunk, TransactionView found, TransactionState top)
    {
        ChunkBody body = slots.BodyOf(chunk);
        CheckpointRecord? checkpoint = steps.CheckpointOf(chunk.Slot);
        Committee? committee = committees.OfSlot(chunk.Slot);
        List<ProofRung> rungs = body.FlashblockWith(found.Block.Transactions, found.Index) is { } flashblock
            ? [new ProofRung.Preconfirmed(flashblock)]
            : [];
        ChunkHeader? signed = top >= TransactionState.Proposed && chunk.IsSigned && !found.Block.IsPending
            && chunk.HeaderOf(found.Block) is var header && header.Hash == chunk.Hash ? header : null;
        if (signed is not null)
        {
            rungs.Add(Proposed(signed, chunk.Signature, found));
        }

        if (top >= TransactionState.Attested && committee is not null
            && (signed is not null && chunk.Certificate is { } whole ? new ProofRung.Attested(whole)
                : chunk.EarlyCertificate is { } early ? body.Prove(early, found.Block.Transactions, found.Index)
                : (ProofRung?)null) is { } attested)
        {
            rungs.Add(attested);
        }

        if (top < TransactionState.Locked || checkpoint?.Header is not { } closed
            || Locate(closed, chunk, found) is not var (hashes, own))
        {
            return rungs;
        }

        bool isSigned = own.Hash == signed?.Hash;
        if (top == TransactionState.Locked)
        {
            return isSigned && checkpoint.Lock is { } votes && found.Block.Number <= node.View.LastBeforeGap
                ? [.. rungs, new ProofRung.Locked(votes, hashes)]
                : rungs;
        }

        if (checkpoint is not { IsOnL1: true, Number: { } number, LandedIn: { } landedIn })
        {
            return rungs;
        }

        // Blobs and adopted chunks lack the producer's signature. Then the proof starts with what L1 commits to.
        ProofRung.Checkpointed landed = new(closed, hashes, null, AnchorIn(landedIn) with
        {
            Transaction = checkpoint.Posted?.Transaction,
            BlobHashes = checkpoint.Cost?.Blobs ?? settlement.L1?.Watcher.FindCheckpoint(number)?.Blobs ?? [],
        });
        rungs = isSigned ? [.. rungs, landed] : [landed with { UnsignedChunk = Proposed(own, default, found) }];
        if (top >= TransactionState.Proven && checkpoint.ProvenIn is { } provenIn)
        {
            rungs.Add(new ProofRung.Proven(AnchorIn(provenIn)));
            rungs.AddRange(top == TransactionState.Finalized ? [new ProofRung.Finalized(AnchorIn(provenIn))] : []);
        }

        return rungs;

        L1Anchor AnchorIn(L1BlockRef block) => new(number, closed.Hash, block.Number, block.Hash, null, []);
    }

    /// <summary>The hashes to which a checkpoint commits, and a chunk as it has it; null if unknown.</summary>
    private (ImmutableArray<Hash256> Hashes, ChunkHeader Own)? Locate(
        CheckpointHeader checkpoint, ChunkRecord chunk, TransactionView found)
    {
        ChunkRecord?[] all =
            [.. Enumerable.Range(0, (int)checkpoint.Chunks).Select(i => slots.At(checkpoint.FirstBlock + (ulong)i))];
        ImmutableArray<Hash256> hashes = [.. all.Select(static one => one?.Hash ?? default)];
        ChunkHeader own = chunk.HeaderOf(found.Block);

        // An adopted checkpoint can have its last block with another flag than this node has seen.
        if (!checkpoint.CommitsTo(hashes.AsSpan()) && all[^1] is { } last
            && node.View.FindBlock(last.Number) is { } block)
        {
            ChunkHeader end = last.HeaderOf(block).WithLast(!last.IsLast);
            (hashes, own) = (hashes.SetItem(hashes.Length - 1, end.Hash), last == chunk ? end : own);
        }

        return checkpoint.CommitsTo(hashes.AsSpan()) && hashes.Contains(own.Hash) ? (hashes, own) : null;
    }

    /// <summary>The rung that shows a transaction and its receipt in a chunk.</summary>
    private ProofRung.Proposed Proposed(ChunkHeader chunk, Signature signature, TransactionView found) => new(
        new ChunkProposal(node.Genesis.Context, chunk, signature),
        found.Index,
        found.Receipt.Encode(),
        OrderedTrie.Prove(
            found.Block.Receipts, static (receipt, writer) => receipt.WriteEnvelope(writer), found.Index));
}
