using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Slashing;

namespace Cloud.Gateway.Status;

/// <summary>Documents about transactions. Reads the stores, and is called where that is safe.</summary>
internal sealed class TransactionDocuments(
    ReplicaNode node,
    CommitteeBook committees,
    SettlementBook settlement,
    SlotStore slots,
    TransactionStore transactions,
    IncidentStore incidents,
    SlotDocuments documents,
    TransactionSteps steps)
{
    private const int MaxHiddenBundles = 256;

    /// <summary>The word for a rung.</summary>
    public static string NameOf(TransactionState rung) => rung.ToString().ToLowerInvariant();

    /// <summary>A transaction's ladder.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Null where it is not known here.</returns>
    public TransactionDocument? Transaction(in Hash256 hash)
    {
        ReplicaView view = node.View;
        TransactionView? found = view.FindTransaction(in hash);
        ImmutableArray<StatusEntry> history = steps.Of(in hash, found);
        if (history.IsEmpty)
        {
            return null;
        }

        // Null where only its hash has outlived a loss of data, or where it came with conditions and has not run.
        Transaction? transaction = found?.Transaction;
        TransactionStore.Sent? sent = transaction is not null || node.Pool.TryGetPublic(in hash, out transaction)
            ? TransactionStore.Sent.Of(transaction, node.Senders.TryGetSender(transaction, out Address from) ? from : default)
            : transactions.Find(in hash) is { IsPrivate: false } known ? known : null;
        StatusEntry present = history[^1];
        if (sent is null && present.Status is not TransactionStatus.Dropped && transactions.Find(in hash) is null
            && !node.Pool.TryGet(in hash, out _))
        {
            return null;
        }

        ChunkRecord? chunk = found is null ? null : slots.At(found.Block.Number);
        ImmutableArray<RungDocument> rungs = RungsOf(hash, history, view);
        return new TransactionDocument(
            hash,
            StatusDocuments.StateOf(present.Status),
            present.At,
            sent?.From,
            sent?.To,
            sent?.Nonce,
            sent?.Value,
            sent?.Type,
            sent?.Gas,
            PositionOf(found, chunk, history),
            found is null ? null : ReceiptOf(found),
            rungs,
            present.Status is TransactionStatus.Dropped dropped ? new DroppedDocument(dropped.Reason, present.At) : null,
            incidents.BrokenOf(hash),
            chunk is null ? null : ShareOf(chunk),
            found is null && sent is not null && node.Pool.FindWait(in hash) is { } wait ? WaitingDocument.Of(wait) : null)
        {
            Committed = found is null ? null : CommitOf(found, chunk, view),
        };
    }

    /// <summary>What an event about a transaction would tell now.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Null where it is not known here.</returns>
    public TransactionEventDocument? PresentOf(in Hash256 hash)
    {
        // Only the node's steps say why a promise has just broken.
        ImmutableArray<StatusEntry> history = node.FindReport(in hash) is { History: [.., { Broken: not null }] } report
            ? report.History
            : steps.Of(in hash, node.View.FindTransaction(in hash));
        return history.IsEmpty
            ? null
            : TransactionEventOf(new StatusChange(hash, history[^1].Status, history[^1].Broken, history[^1].At), history.Length > 1 ? history[^2] : null);
    }

    private static CommitDocument? CommitOf(TransactionView found, ChunkRecord? chunk, ReplicaView view)
    {
        string proof = $"/api/v1/transactions/{found.Transaction.Hash}/proof?rung={TransactionProofs.Committed}";
        return found.Block.Number <= view.Committed?.Number && chunk?.CommittedAt is { } at
            ? new(at) { Proof = chunk.Commit is null ? null : new(proof, "commit-certificate") }
            : null;
    }

    private ImmutableArray<RungDocument> RungsOf(in Hash256 hash, ImmutableArray<StatusEntry> history, ReplicaView view)
    {
        ImmutableArray<RungDocument>.Builder rungs = ImmutableArray.CreateBuilder<RungDocument>();
        StatusEntry? below = null;
        foreach (StatusEntry entry in TransactionSteps.Held(history))
        {
            if (entry.Status is TransactionStatus.Proposed { Place.ChunkHash.IsZero: true })
            {
                // Told with the quorum's word about a part of the chunk; the seal follows below.
                continue;
            }

            // A quorum can sign a transaction before its chunk is sealed; the seal is a rung all the same.
            if (entry.Status is TransactionStatus.Attested { Place: var place } && below?.Status is not TransactionStatus.Proposed && RecordOf(place)?.SealedAt is { } sealedAt)
            {
                StatusEntry sealing = new(new TransactionStatus.Proposed(place), sealedAt, null);
                rungs.Add(RungOf(hash, sealing, below, view));
                below = sealing;
            }

            rungs.Add(RungOf(hash, entry, below, view));
            below = entry;
        }

        return rungs.ToImmutable();
    }

    private RungDocument RungOf(Hash256 hash, StatusEntry entry, StatusEntry? below, ReplicaView view)
    {
        TransactionState rung = StatusDocuments.StateOf(entry.Status);
        (RungDetailDocument detail, bool hasProof) = DetailOf(entry.Status, view);
        return new RungDocument(
            rung,
            entry.At,
            below is { } lower ? (long)Math.Max(0, (entry.At - lower.At).TotalMilliseconds) : null,
            detail,
            hasProof ? new ProofLinkDocument($"/api/v1/transactions/{hash}/proof?rung={NameOf(rung)}", KindOf(rung)) : null);
    }

    private (RungDetailDocument Detail, bool HasProof) DetailOf(TransactionStatus status, ReplicaView view)
    {
        switch (status)
        {
            case TransactionStatus.Stored stored:
                BatchCertificate certificate = (stored as TransactionStatus.Ordered)?.List ?? stored.Certificate;
                BatchHeader batch = certificate.Header;
                return (
                    new RungDetailDocument
                    {
                        Slot = batch.Round.Slot,
                        PayloadHash = batch.Hash,
                        Producer = batch.Producer,
                        Attestations = certificate.Signers().Length,
                        Quorum = committees.OfSlot(batch.Round.Slot)?.Quorum,
                        CommitteeSize = committees.OfSlot(batch.Round.Slot)?.Size,
                    },
                    true);
            case TransactionStatus.Preconfirmed preconfirmed:
                ChunkRecord? opened = slots.Find(preconfirmed.Slot)?.Chunks.FindLast(record => record.Index == preconfirmed.Chunk);
                return (
                    new RungDetailDocument
                    {
                        Slot = preconfirmed.Slot,
                        Chunk = preconfirmed.Chunk,
                        Flashblock = preconfirmed.Flashblock,
                        PayloadHash = preconfirmed.PayloadHash,
                        Producer = opened?.Producer,
                        Slashable = SlashableOf(opened, MessageKind.Flashblock),
                    },
                    opened is not null && slots.BodyOf(opened).HasFlashblock(preconfirmed.PayloadHash));
            case TransactionStatus.Proposed { Place: var place }:
                return (
                    PlaceDetail(place) with { Slashable = SlashableOf(RecordOf(place), MessageKind.ChunkProposal) },
                    RecordOf(place) is { IsSigned: true });
            case TransactionStatus.Attested { Flashblock: { } flashblock, Place: var part }:
                ChunkRecord? building = slots.Find(part.Slot)?.Chunks.FindLast(record => record.Index == part.Chunk);
                return (
                    new RungDetailDocument
                    {
                        Slot = part.Slot,
                        Chunk = part.Chunk,
                        Flashblock = flashblock,
                        Producer = building?.Producer,
                        Quorum = committees.OfSlot(part.Slot)?.Quorum,
                        CommitteeSize = committees.OfSlot(part.Slot)?.Size,
                        Slashable = SlashableOf(building, MessageKind.Flashblock),
                    },
                    building is { Certificate: not null } or { EarlyCertificate: not null });
            case TransactionStatus.Attested { Place: var place }:
                ChunkRecord? chunk = RecordOf(place);
                Committee? committee = committees.OfSlot(place.Slot);
                return (
                    PlaceDetail(place) with
                    {
                        Attestations = chunk?.Certificate?.Signers.Count ?? 0,
                        Quorum = committee?.Quorum,
                        CommitteeSize = committee?.Size,
                        Slashable = SlashableOf(chunk, MessageKind.ChunkProposal),
                    },
                    chunk is { Certificate: not null, IsSigned: true });
            case TransactionStatus.Locked { Place: var place }:
                return LockDetail(place);
            case TransactionStatus.Checkpointed { Place: var place, Proof: var proof }:
                return CheckpointDetail(place, proof, view);
            case TransactionStatus.Proven { Proof: var proof }:
                return (L1Detail(proof), !proof.PayloadHash.IsZero);
            case TransactionStatus.Finalized { Proof: var proof }:
                return (L1Detail(proof), !proof.PayloadHash.IsZero);
            default:
                return (new RungDetailDocument(), false);
        }
    }

    /// <summary>Nothing is taken for a chunk that the committee has sealed in its producer's place.</summary>
    private UInt256? SlashableOf(ChunkRecord? chunk, MessageKind message) =>
        chunk is not null && (chunk.IsSigned || message == MessageKind.Flashblock)
            ? settlement.SlashableOf(new Liability(chunk.Slot, chunk.Producer, message))
            : null;

    private static RungDetailDocument L1Detail(L1Proof proof) =>
        proof.PayloadHash.IsZero ? new RungDetailDocument() : new RungDetailDocument { Checkpoint = proof.Number, L1Block = proof.Block };

    private RungDetailDocument PlaceDetail(TransactionPlace place)
    {
        ChunkRecord? chunk = RecordOf(place);
        return place.ChunkHash.IsZero
            ? new RungDetailDocument { Slot = chunk?.Slot, Chunk = chunk?.Index, ChunkHash = chunk?.Hash, Block = place.Block, Producer = chunk?.Producer }
            : new RungDetailDocument { Slot = place.Slot, Chunk = place.Chunk, ChunkHash = place.ChunkHash, Block = place.Block, Producer = chunk?.Producer };
    }

    private (RungDetailDocument Detail, bool HasProof) LockDetail(TransactionPlace place)
    {
        Committee? committee = committees.OfSlot(place.Slot);
        LockCertificate? votes = slots.Find(place.Slot)?.Checkpoint?.Lock;
        return (
            PlaceDetail(place) with
            {
                PayloadHash = votes?.Checkpoint.Hash,
                Attestations = votes?.Signers.Count,
                Quorum = committee?.Quorum,
                CommitteeSize = committee?.Size,
                Stake = votes is null ? null : settlement.Stakes.SumOf(committee, votes.Signers),
            },
            votes is not null && RecordOf(place) is { IsSigned: true });
    }

    private (RungDetailDocument Detail, bool HasProof) CheckpointDetail(TransactionPlace place, L1Proof proof, ReplicaView view)
    {
        CheckpointRecord? record = steps.CheckpointOf(place.Slot) is { IsOnL1: true } known
            && (proof.PayloadHash.IsZero || proof.PayloadHash == known.Hash) ? known : null;
        L1BlockRef? block = record?.LandedIn ?? (proof.PayloadHash.IsZero ? null : proof.Block);
        return (
            new RungDetailDocument
            {
                Slot = place.Slot,
                Checkpoint = proof.PayloadHash.IsZero ? record?.Number : proof.Number,
                PayloadHash = proof.PayloadHash.IsZero ? record?.Hash : proof.PayloadHash,
                Block = place.Block,
                L1Transaction = record?.Posted?.Transaction,
                L1Block = block,
                Depth = documents.DepthOf(block, view),
                Blobs = record?.Cost?.Blobs,
            },
            record is not null && block is not null);
    }

    private ChunkRecord? RecordOf(TransactionPlace place) => slots.At(place.Block.Number) is { } record && record.BlockHash == place.Block.Hash ? record : null;

    private static PositionDocument? PositionOf(TransactionView? found, ChunkRecord? chunk, ImmutableArray<StatusEntry> history)
    {
        TransactionStatus.Preconfirmed? shown = null;
        foreach (StatusEntry entry in history)
        {
            shown = entry.Status switch
            {
                TransactionStatus.Preconfirmed preconfirmed => preconfirmed,
                TransactionStatus.Pending or TransactionStatus.Dropped => null,
                _ => shown,
            };
        }

        if (found is not null && chunk is not null)
        {
            return new PositionDocument(
                chunk.Slot, chunk.Index, shown?.Flashblock, found.Block.IsPending ? null : new BlockId(found.Block.Number, found.Block.Hash), found.Index);
        }

        return shown is null ? null : new PositionDocument(shown.Slot, shown.Chunk, shown.Flashblock, null, null);
    }

    private static ReceiptDocument ReceiptOf(TransactionView found)
    {
        BlockView block = found.Block;
        ulong before = found.Index == 0 ? 0 : block.Receipts[found.Index - 1].CumulativeGasUsed;
        return new ReceiptDocument(
            UserOperations.HaveSucceeded(found.Receipt, found.Transaction) ? "success" : "reverted",
            found.Receipt.CumulativeGasUsed - before,
            BlockJson.EffectivePrice(found.Transaction, block.Header.BaseFeePerGas),
            found.Transaction.To is null && found.Receipt.Succeeded && found.Transaction.TryGetSender(out Address sender)
                ? VirtualMachine.ContractAddress(in sender, found.Receipt.DepositNonce ?? found.Transaction.Nonce)
                : null,
            found.Receipt.LogCount);
    }

    /// <summary>A transaction's equal share of its checkpoint's cost.</summary>
    private L1CostDocument? ShareOf(ChunkRecord chunk)
    {
        if (SlotDocuments.CostOf(steps.CheckpointOf(chunk.Slot)) is not { } whole)
        {
            return null;
        }

        long transactions = slots.Open(chunk.Slot).Chunks.Where(record => record.IsLive).Sum(record => (long)record.Transactions);
        return transactions == 0
            ? whole
            : new L1CostDocument(
                Math.Round(whole.Gas / transactions, 2), whole.Wei / (UInt256)(ulong)transactions, Math.Round(whole.BlobGas / transactions, 2), whole.BlobWei / (UInt256)(ulong)transactions);
    }

    public TransactionEventDocument TransactionEventOf(StatusChange change, StatusEntry? before)
    {
        StatusEntry entry = new(change.Status, change.At, change.Broken);
        string? dropped = (change.Status as TransactionStatus.Dropped)?.Reason;
        return new TransactionEventDocument(
            change.Transaction,
            StatusDocuments.StateOf(change.Status),
            change.At,
            dropped is null ? RungOf(change.Transaction, entry, before?.Status.IsBelow(change.Status) == true ? before : null, node.View) : null,
            change.Broken is { } reason ? StatusDocuments.Of(reason) : null,
            dropped);
    }

    private static string KindOf(TransactionState rung) => rung switch
    {
        TransactionState.Stored => "batch-certificate",
        TransactionState.Ordered => "list-certificate",
        TransactionState.Preconfirmed => "flashblock-signature",
        TransactionState.Proposed => "chunk-signature",
        TransactionState.Attested => "certificate",
        TransactionState.Locked => "lock",
        TransactionState.Checkpointed => "l1-inclusion",
        TransactionState.Proven => "l1-proof",
        _ => "l1-finality",
    };

    /// <summary>The newest transactions from an account, newest first.</summary>
    public ImmutableArray<AddressTransactionDocument> Of(in Address sender, int limit) =>
    [
        // Failed bundles cost their sender nothing, and each costs a lookup here.
        .. from sent in transactions.SentBy(in sender).Take(limit + MaxHiddenBundles)
               .Where(one => !one.IsPrivate || node.View.FindTransaction(one.Hash) is not null).Take(limit)
           let history = steps.Of(sent.Hash, node.View.FindTransaction(sent.Hash))
           where !history.IsEmpty
           select new AddressTransactionDocument(
               sent.Hash, StatusDocuments.StateOf(history[^1].Status), history[^1].At, sent.Nonce),
    ];
}
