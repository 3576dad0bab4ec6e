using System.Collections.Immutable;
using Cloud.Execution.Evm;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Chain;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Gateway.Status;

/// <summary>Documents about transactions: their ladders, and what proves each rung. Reads the stores, and is called where that is safe.</summary>
internal sealed class TransactionDocuments(
    ReplicaNode node,
    CommitteeBook committees,
    SettlementBook settlement,
    SlotStore slots,
    TransactionStore transactions,
    IncidentStore incidents,
    SlotDocuments documents,
    ArchivedProofs archived,
    TimeProvider time)
{
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();

    /// <summary>The word for a rung.</summary>
    public static string NameOf(TransactionState rung) => rung.ToString().ToLowerInvariant();

    /// <summary>A transaction's ladder.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Null where it is not known here.</returns>
    public TransactionDocument? Transaction(in Hash256 hash)
    {
        ReplicaView view = node.View;
        TransactionView? found = view.FindTransaction(in hash);
        ImmutableArray<StatusEntry> history = FullHistoryOf(in hash, found);
        if (history.IsEmpty)
        {
            return null;
        }

        Transaction? transaction = found?.Transaction;
        if (transaction is null && !node.Pool.TryGet(in hash, out transaction))
        {
            // Null where only its hash has outlived a loss of data.
            transaction = transactions.Find(in hash);
        }

        StatusEntry present = history[^1];
        if (transaction is null && present.Status is not TransactionStatus.Dropped)
        {
            return null;
        }

        Address? from = transaction is null ? null
            : node.Senders.TryGetSender(transaction, out Address sender) ? sender
            : default(Address);
        ChunkRecord? chunk = found is null ? null : slots.At(found.Block.Number);
        ImmutableArray<RungDocument> rungs = RungsOf(hash, history, view);
        return new TransactionDocument(
            hash,
            StatusDocuments.StateOf(present.Status),
            present.At,
            from,
            transaction?.To,
            transaction?.Nonce,
            transaction?.Value,
            (int?)transaction?.Type,
            transaction?.GasLimit,
            PositionOf(found, chunk, history),
            found is null ? null : ReceiptOf(found),
            rungs,
            present.Status is TransactionStatus.Dropped dropped ? new DroppedDocument(dropped.Reason, present.At) : null,
            incidents.BrokenOf(hash),
            chunk is null ? null : ShareOf(chunk),
            found is null && node.Pool.FindWait(in hash) is { } wait ? WaitingDocument.Of(wait) : null)
        {
            Committed = found is null ? null : CommitOf(found, chunk, view),
        };
    }

    /// <summary>The proof that a transaction is committed; null where it cannot be proven.</summary>
    public TransactionProof? CommitProof(in Hash256 hash, out bool isKnown)
    {
        ReplicaView view = node.View;
        TransactionView? found = view.FindTransaction(in hash);
        isKnown = !FullHistoryOf(in hash, found).IsEmpty;
        return found is not null && CommitProofs.Find(slots, view, found) is { } rung
            && committees.OfSlot(rung.Certificate.View.Slot) is { } committee
                ? new TransactionProof(node.Genesis.Context, hash, committee, [rung])
                : null;
    }

    /// <summary>What an event about a transaction would tell now.</summary>
    /// <param name="hash">The transaction.</param>
    /// <returns>Null where it is not known here.</returns>
    public TransactionEventDocument? PresentOf(in Hash256 hash)
    {
        ImmutableArray<StatusEntry> history = FullHistoryOf(in hash, node.View.FindTransaction(in hash));
        return history.IsEmpty
            ? null
            : TransactionEventOf(new StatusChange(hash, history[^1].Status, history[^1].Broken, history[^1].At), history.Length > 1 ? history[^2] : null);
    }

    /// <summary>The proof of a rung, and of all below it.</summary>
    /// <param name="hash">The transaction.</param>
    /// <param name="rung">The rung; null for the highest that can be proven.</param>
    /// <param name="isKnown">Whether the transaction is known.</param>
    /// <returns>Null where it cannot be proven.</returns>
    public TransactionProof? Proof(in Hash256 hash, TransactionState? rung, out bool isKnown)
    {
        ReplicaView view = node.View;
        TransactionView? found = view.FindTransaction(in hash);
        ImmutableArray<StatusEntry> history = FullHistoryOf(in hash, found);
        isKnown = !history.IsEmpty;
        // Released verifiers do not know ordered: it is shown to those who ask for it.
        if (rung == TransactionState.Ordered)
        {
            return OrderedProof(in hash, history);
        }

        if (rung == TransactionState.Stored || (rung is null && history is [.., { Status: TransactionStatus.Stored }]))
        {
            return StoredProof(in hash, history);
        }

        if (history.IsEmpty || history[^1].Status.Level < 2)
        {
            return null;
        }

        TransactionState top = StatusDocuments.StateOf(history[^1].Status);
        if (rung > top)
        {
            return null;
        }

        // The verifiers of format version 1 refuse a rung that they do not know: a lock is shown to those who ask for it.
        TransactionState shown = rung ?? (top == TransactionState.Locked ? TransactionState.Attested : top);
        ImmutableArray<ProofRung> rungs = ProofRungsOf(hash, found, shown, history);
        if (shown <= TransactionState.Locked && found is not null && !Reaches(rungs, shown)
            && ParkedProofs.Find(view, found, shown) is { IsEmpty: false } parked)
        {
            rungs = parked;
        }

        // Blobs carry no signatures, so a chunk that was read from L1 has none.
        rungs = rungs.Any(static item => item is ProofRung.Proposed { Chunk.Signature.R.IsZero: true }) ? [] : rungs;
        if (top >= TransactionState.Checkpointed && found is not null)
        {
            rungs = OrArchived(rungs, found, rung ?? top);
        }

        if (rungs.IsEmpty || (rung is { } wanted && rungs[^1].Status != NameOf(wanted)))
        {
            return null;
        }

        bool needsCommittee = rungs.Any(item => item is ProofRung.Attested or ProofRung.AttestedFlashblock or ProofRung.Locked);
        ulong? slot =
            found is null ? null : slots.At(found.Block.Number)?.Slot ?? view.FindParked(found.Block.Number)?.Slot;
        Committee? committee = slot is null ? null : committees.OfSlot(slot.Value);
        return new TransactionProof(node.Genesis.Context, hash, needsCommittee ? committee : null, rungs);
    }

    public ImmutableArray<StatusEntry> FullHistoryOf(in Hash256 hash, TransactionView? found)
    {
        ImmutableArray<StatusEntry> remembered = transactions.HistoryOf(in hash).ToSteps();
        if (node.FindReport(in hash) is not { } report)
        {
            return remembered.IsEmpty ? LossOf(in hash) : remembered;
        }

        ImmutableArray<StatusEntry> known = report.History.Length >= remembered.Length ? report.History : remembered;
        if (!known.IsEmpty)
        {
            return Completed(known);
        }

        // Settled before this process remembers: the block's own time is the only one that is left.
        DateTimeOffset at = found is null ? time.GetUtcNow() : TimeOf(found.Block);
        return [new StatusEntry(report.Status, at, null)];
    }

    private static DateTimeOffset TimeOf(BlockView block) =>
        DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(block.Header.Timestamp, 253_402_300_799));

    /// <summary>Of a chunk that is not remembered, the block's own time is the only one that is left.</summary>
    private static CommitDocument? CommitOf(TransactionView found, ChunkRecord? chunk, ReplicaView view)
    {
        string proof = $"/api/v1/transactions/{found.Transaction.Hash}/proof?rung={CommitProofs.Rung}";
        return !(found.Block.Number <= view.Committed?.Number) ? null
            : chunk is null ? new(TimeOf(found.Block))
            : chunk.CommittedAt is { } at
                ? new(at) { Proof = CommitProofs.IsKept(chunk) ? new(proof, "commit-certificate") : null }
            : null;
    }

    /// <summary>The last step of a transaction that the node has lost, once only its incident knows it.</summary>
    private ImmutableArray<StatusEntry> LossOf(in Hash256 hash)
    {
        // It may have been sent again since, and be in a block that this node lacks.
        ReplicaView view = node.View;
        return incidents.BrokenOf(hash) is [.., { Now: TransactionState.Dropped } last]
            && view.FindPrunedTransaction(in hash) is null
            && view.CanSearchSince(last.At)
                ? [new StatusEntry(TransactionStatus.Dropped.Lost, last.At, new BreakReason.DataLost())]
                : [];
    }

    /// <summary>Whether rungs end at a status.</summary>
    private static bool Reaches(ImmutableArray<ProofRung> rungs, TransactionState status) =>
        rungs is [.., var highest] && highest.Status == NameOf(status);

    /// <summary>The proof from memory has more rungs, so the archive serves only where that one falls short.</summary>
    private ImmutableArray<ProofRung> OrArchived(
        ImmutableArray<ProofRung> remembered, TransactionView found, TransactionState top)
    {
        bool isUsable = !remembered.IsEmpty;
        return !(isUsable && remembered[^1].Status == NameOf(top))
            && archived.Find(found, top) is [.., var highest] stored
            && (!isUsable || highest.Status == NameOf(top))
                ? stored
                : remembered;
    }

    private TransactionProof? StoredProof(in Hash256 hash, ImmutableArray<StatusEntry> history)
    {
        if (Held(history).Find(static entry => entry.Status is TransactionStatus.Stored) is not { Status: TransactionStatus.Stored stored, At: var at })
        {
            return null;
        }

        ProofRung rung = new ProofRung.Stored(stored.Certificate, stored.Transactions, KeysOf(stored.Certificate)) { At = at };
        return new TransactionProof(node.Genesis.Context, hash, committees.OfSlot(stored.Certificate.Header.Round.Slot), [rung]);
    }

    private TransactionProof? OrderedProof(in Hash256 hash, ImmutableArray<StatusEntry> history)
    {
        if (Held(history).Find(static entry => entry.Status is TransactionStatus.Ordered)
            is not { Status: TransactionStatus.Ordered ordered, At: var at })
        {
            return null;
        }

        ProofRung.Ordered rung =
            new(ordered.List, ordered.Batches, ordered.Certificate, ordered.Transactions, KeysOf(ordered.List)) { At = at };
        return new TransactionProof(node.Genesis.Context, hash, committees.OfSlot(ordered.List.Header.Round.Slot), [rung]);
    }

    private ImmutableArray<BlsKey> KeysOf(BatchCertificate certificate) =>
        certificate.Scheme == BatchScheme.Bls ? node.Genesis.Batches!.BlsKeys : [];

    /// <summary>The node tells no statuses of what it has settled, and none again after a restart of what was reached before: the tips say it, as far as their events have come.</summary>
    private ImmutableArray<StatusEntry> Completed(ImmutableArray<StatusEntry> history)
    {
        TransactionPlace place;
        switch (history[^1].Status)
        {
            case TransactionStatus.Checkpointed checkpointed:
                place = checkpointed.Place;
                break;
            case TransactionStatus.Proven proven:
                place = proven.Place;
                break;
            default:
                return history;
        }

        CheckpointRecord? record = RecordOf(place) is { } chunk ? slots.Find(chunk.Slot)?.Checkpoint : null;
        L1Proof proof = record is null ? new L1Proof(0, default, place.Block.Number, default) : ProofOf(record);
        if (history[^1].Status is TransactionStatus.Checkpointed && place.Block.Number <= Math.Max(slots.ProvenThrough, slots.FinalThrough))
        {
            history = history.Add(new StatusEntry(new TransactionStatus.Proven(place, proof), record?.ProvenAt ?? _startedAt, null));
        }

        return place.Block.Number <= slots.FinalThrough
            ? history.Add(new StatusEntry(new TransactionStatus.Finalized(place, proof), record?.FinalAt ?? _startedAt, null))
            : history;
    }

    /// <summary>The rungs that hold: each reached after the last fall to below it.</summary>
    private static List<StatusEntry> Held(ImmutableArray<StatusEntry> history)
    {
        List<StatusEntry> held = [];
        foreach (StatusEntry entry in history)
        {
            held.RemoveAll(known => !known.Status.IsBelow(entry.Status));
            if (entry.Status.Level > 0)
            {
                held.Add(entry);
            }
        }

        return held;
    }

    private ImmutableArray<RungDocument> RungsOf(in Hash256 hash, ImmutableArray<StatusEntry> history, ReplicaView view)
    {
        ImmutableArray<RungDocument>.Builder rungs = ImmutableArray.CreateBuilder<RungDocument>();
        StatusEntry? below = null;
        foreach (StatusEntry entry in Held(history))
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
        hasProof |= archived.IsAvailable
            && rung is TransactionState.Checkpointed or TransactionState.Proven or TransactionState.Finalized;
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
                        Slashable = SlashableOf(opened, Liability.OfFlashblock),
                    },
                    opened?.Proofs?.HasFlashblock(preconfirmed.PayloadHash) == true);
            case TransactionStatus.Proposed { Place: var place }:
                return (
                    PlaceDetail(place) with { Slashable = SlashableOf(RecordOf(place), Liability.OfChunk) },
                    RecordOf(place) is { Proofs.HasProposal: true, Signature.R.IsZero: false });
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
                        Slashable = SlashableOf(building, Liability.OfFlashblock),
                    },
                    building?.Proofs is { } kept && (kept.Certificate is not null || kept.EarlyCertificate is not null));
            case TransactionStatus.Attested { Place: var place }:
                ChunkRecord? chunk = RecordOf(place);
                Committee? committee = committees.OfSlot(place.Slot);
                return (
                    PlaceDetail(place) with
                    {
                        Attestations = chunk?.Attestations,
                        Quorum = committee?.Quorum,
                        CommitteeSize = committee?.Size,
                        Slashable = chunk?.Signers is { } signers && committee is not null
                            ? SlashableOf(chunk, (slot, by) => Liability.OfCertificate(slot, by, committee, signers))
                            : null,
                    },
                    chunk?.Proofs?.Certificate is not null);
            case TransactionStatus.Locked { Place: var place }:
                return LockDetail(place);
            case TransactionStatus.Checkpointed { Place: var place, Proof: var proof }:
                return CheckpointDetail(place, proof, view);
            case TransactionStatus.Proven { Proof: var proof } proven:
                return (L1Detail(proof), HasChunks(proven.Place) && !proof.PayloadHash.IsZero);
            case TransactionStatus.Finalized { Proof: var proof } final:
                return (L1Detail(proof), HasChunks(final.Place) && !proof.PayloadHash.IsZero);
            default:
                return (new RungDetailDocument(), false);
        }
    }

    private UInt256? SlashableOf(ChunkRecord? chunk, Func<ulong, Address, Liability> liability) =>
        chunk is null ? null : settlement.SlashableOf(liability(chunk.Slot, chunk.Producer));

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
        LockCertificate? parked = ParkedProofs.FindLock(node.View, place.Block.Number);
        LockCertificate? votes = parked ?? slots.Find(place.Slot)?.Checkpoint?.Lock?.Certificate;
        return (
            PlaceDetail(place) with
            {
                PayloadHash = votes?.Checkpoint.Hash,
                Attestations = votes?.Signers.Count,
                Quorum = committee?.Quorum,
                CommitteeSize = committee?.Size,
                Stake = votes is null ? null : settlement.Stakes.SumOf(committee, votes.Signers),
                Slashable = votes is null ? null : documents.SlashableOf(votes),
            },
            parked is not null || (votes is not null && HasChunks(place)));
    }

    private (RungDetailDocument Detail, bool HasProof) CheckpointDetail(TransactionPlace place, L1Proof proof, ReplicaView view)
    {
        ChunkRecord? chunk = RecordOf(place);
        CheckpointRecord? record = proof.PayloadHash.IsZero ? slots.Find(chunk?.Slot ?? place.Slot)?.Checkpoint : slots.FindCheckpoint(proof.PayloadHash);
        PostedCheckpoint? posted = record is null ? null : documents.PostedOf(record);
        L1Posting? posting = posted is null ? null : settlement.Present.Postings.GetValueOrDefault(posted.Transaction);
        L1BlockRef? block = posted?.Block ?? (proof.PayloadHash.IsZero ? record?.LandedIn : proof.Block);
        ulong? head = settlement.Present.View?.Head.Number ?? view.L1Head?.Number;
        return (
            new RungDetailDocument
            {
                Slot = chunk?.Slot ?? (proof.PayloadHash.IsZero ? null : place.Slot),
                Checkpoint = proof.PayloadHash.IsZero ? record?.Number : proof.Number,
                PayloadHash = record?.Header.Hash ?? (proof.PayloadHash.IsZero ? null : proof.PayloadHash),
                Block = place.Block,
                L1Transaction = posted is { Transaction.IsZero: false } ? posted.Transaction : null,
                L1Block = block,
                Depth = block is { } landed && head >= landed.Number ? head - landed.Number + 1 : null,
                Blobs = posting?.Blobs,
            },
            record is not null && block is not null && HasChunks(place));
    }

    private ChunkRecord? RecordOf(TransactionPlace place) => slots.At(place.Block.Number) is { } record && record.BlockHash == place.Block.Hash ? record : null;

    /// <summary>Whether the hashes of all chunks of the slot are here, to which the checkpoint commits.</summary>
    private bool HasChunks(TransactionPlace place) => RecordOf(place) is { Proofs.HasProposal: true };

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
            found.Receipt.Succeeded ? "success" : "reverted",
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
        if (slots.Find(chunk.Slot) is not { Checkpoint: { } checkpoint } slot || documents.PostedOf(checkpoint) is not { } posted
            || !settlement.Present.Postings.TryGetValue(posted.Transaction, out L1Posting? posting))
        {
            return null;
        }

        long transactions = slot.Chunks.Where(record => record.IsLive).Sum(record => (long)record.Transactions);
        L1CostDocument whole = SlotDocuments.CostOf(posting, posted);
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

    private ImmutableArray<ProofRung> ProofRungsOf(Hash256 hash, TransactionView? found, TransactionState top, ImmutableArray<StatusEntry> history)
    {
        ImmutableArray<ProofRung>.Builder rungs = ImmutableArray.CreateBuilder<ProofRung>();
        if (found is null || slots.At(found.Block.Number) is not { } chunk || chunk.Proofs is not { } proofs)
        {
            return [];
        }

        Dictionary<TransactionState, DateTimeOffset> times = [];
        foreach (StatusEntry entry in Held(history))
        {
            if (entry.Status is TransactionStatus.Proposed { Place.ChunkHash.IsZero: true })
            {
                // Told with the quorum's word about a part of the chunk; the seal follows below.
                continue;
            }

            times[StatusDocuments.StateOf(entry.Status)] = entry.At;
        }

        if (proofs.FlashblockWith(found.Block.Transactions, found.Index) is { } flashblock)
        {
            rungs.Add(new ProofRung.Preconfirmed(flashblock) { At = TimeOf(TransactionState.Preconfirmed) });
        }

        if (top < TransactionState.Proposed || found.Block.IsPending || proofs.Proposal(found.Block.Transactions) is not { } proposal)
        {
            AddEarly();
            return rungs.ToImmutable();
        }

        rungs.Add(ArchivedProofs.Proposed(proposal, found) with { At = TimeOf(TransactionState.Proposed) });
        if (top >= TransactionState.Attested && proofs.Certificate is { } certificate)
        {
            rungs.Add(new ProofRung.Attested(certificate) { At = TimeOf(TransactionState.Attested) });
        }
        else
        {
            AddEarly();
        }

        if (top == TransactionState.Locked && slots.Find(chunk.Slot) is { Checkpoint.Lock.Certificate: { } votes } held
            && ChunksOf(held, votes.Checkpoint, proposal.Header) is { } locked)
        {
            rungs.Add(new ProofRung.Locked(votes, locked) { At = TimeOf(TransactionState.Locked) });
        }

        if (top >= TransactionState.Checkpointed && slots.Find(chunk.Slot) is { Checkpoint: { IsOnL1: true } checkpoint } slot && AnchorOf(checkpoint) is { } landed
            && ChunksOf(slot, checkpoint.Header, proposal.Header) is { } posted)
        {
            rungs.Add(new ProofRung.Checkpointed(checkpoint.Header, posted, null, landed) { At = TimeOf(TransactionState.Checkpointed) });
            foreach (StatusEntry entry in history)
            {
                if (entry.Status is TransactionStatus.Proven { Proof: var proven } && top >= TransactionState.Proven && !proven.PayloadHash.IsZero)
                {
                    rungs.Add(new ProofRung.Proven(AnchorOf(proven)) { At = entry.At });
                }
                else if (entry.Status is TransactionStatus.Finalized { Proof: var final } && top >= TransactionState.Finalized && !final.PayloadHash.IsZero)
                {
                    rungs.Add(new ProofRung.Finalized(AnchorOf(final)) { At = entry.At });
                }
            }
        }

        return rungs.ToImmutable();

        void AddEarly()
        {
            if (top >= TransactionState.Attested && proofs.EarlyAttestation(found.Block.Transactions, found.Index) is { } early)
            {
                rungs.Add(early with { At = TimeOf(TransactionState.Attested) });
            }
        }

        DateTimeOffset? TimeOf(TransactionState rung) => times.TryGetValue(rung, out DateTimeOffset at) ? at : null;
    }

    /// <summary>Null if some are missing after a restart, or the one to prove was adopted with another flag.</summary>
    private ImmutableArray<Hash256>? ChunksOf(SlotRecord slot, CheckpointHeader checkpoint, ChunkHeader own)
    {
        ImmutableArray<Hash256> hashes =
        [
            .. slot.Shown().Where(record => record.IsLive && record.Index < checkpoint.Chunks)
                .Select(static record => record.Hash ?? default),
        ];
        if (!checkpoint.CommitsTo(hashes.AsSpan()))
        {
            hashes = [.. (node.View.FindChunks(checkpoint) ?? []).Select(static chunk => chunk.Header.Hash)];
        }

        return hashes.Contains(own.Hash) ? hashes : null;
    }

    private L1Anchor? AnchorOf(CheckpointRecord checkpoint)
    {
        PostedCheckpoint? posted = documents.PostedOf(checkpoint);
        L1Posting? posting = posted is null ? null : settlement.Present.Postings.GetValueOrDefault(posted.Transaction);
        return (posted?.Block ?? checkpoint.LandedIn) is { } block && (posted?.Number ?? checkpoint.Number) is { } number
            ? new L1Anchor(
                number, checkpoint.Header.Hash, block.Number, block.Hash, posted is { Transaction.IsZero: false } ? posted.Transaction : null, posting?.Blobs ?? [])
            : null;
    }

    private static L1Anchor AnchorOf(L1Proof proof) => new(proof.Number, proof.PayloadHash, proof.Block.Number, proof.Block.Hash, null, []);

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

    /// <summary>What a checkpoint's proof stands on; without a payload's hash where this process did not see it on L1.</summary>
    public static L1Proof ProofOf(CheckpointRecord checkpoint) =>
        checkpoint is { ProvenIn: { } provenIn, Number: { } number }
            ? new L1Proof(number, checkpoint.Header.Hash, checkpoint.LastBlock.Number, provenIn)
            : new L1Proof(0, default, checkpoint.LastBlock.Number, default);

    /// <summary>Transactions from an account that are remembered, newest first.</summary>
    public ImmutableArray<AddressTransactionDocument> Of(in Address sender, int limit)
    {
        ImmutableArray<AddressTransactionDocument>.Builder found = ImmutableArray.CreateBuilder<AddressTransactionDocument>();
        foreach (Hash256 hash in transactions.SentBy(in sender).Take(limit))
        {
            if (transactions.HistoryOf(in hash).Last is not null && transactions.Find(in hash) is { } sent)
            {
                StatusEntry present = FullHistoryOf(in hash, node.View.FindTransaction(in hash))[^1];
                found.Add(new AddressTransactionDocument(hash, StatusDocuments.StateOf(present.Status), present.At, sent.Nonce));
            }
        }

        return found.ToImmutable();
    }
}
