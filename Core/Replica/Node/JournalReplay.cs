using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Import;
using Cloud.Replica.Ingress;
using Cloud.Replica.Journaling;
using Cloud.Replica.Production;
using Cloud.Replica.Recovery;
using Cloud.Replica.Statuses;
using Cloud.Replica.Turns;
using Cloud.Replica.Views;
using Cloud.Storage;

namespace Cloud.Replica.Node;

/// <summary>Handles the journal's records again when a node is opened, on top of the stored blocks: the same head, the same statuses.</summary>
internal sealed class JournalReplay(
    string folder,
    IChainStorage storage,
    TurnQueue turns,
    NodeJournal journal,
    BlockTree tree,
    PendingChunks pending,
    CurrentView view,
    PoolFollower poolFollower,
    TransactionStatuses statuses,
    SenderCache senders,
    ChainEngine engine,
    FlashblockNews news,
    OwnChunks own,
    OwnTerms ownTerms,
    ProductionHandler production,
    TransactionIngress ingress,
    StoredBatches? batches,
    LostPromises promises,
    ReplicaDriver driver,
    TransactionTerms terms)
{
    private readonly List<Transaction> _submitted = [];
    private bool _hasBase;
    private int _keptLeft;

    /// <param name="isWhole">Whether the journal must account for every stored block.</param>
    internal void Run(bool isWhole)
    {
        journal.Replay(Handle, turns.RunAfterwards);

        // Blocks are stored after the records that settle or park them, so only damage leaves the journal behind.
        ulong covered = Math.Max(tree.Tips.Tips.Checkpointed.Number, tree.Tips.Tree.Ground.Block.Number);
        if (isWhole && !(_hasBase && covered >= tree.Chain[0].Number))
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                folder,
                $"The journal has lost records of the stored blocks, which end with block {tree.Chain[0].Number}.",
                StorageRemedy.Rebuild);
        }

        driver.Resume(turns.Now);
        foreach ((Hash256 hash, string reason) in poolFollower.Refill(tree, statuses, _submitted))
        {
            turns.Tell(now => ingress.Drop(in hash, reason, now));
        }

        if (pending.FindOn(tree.Head.Hash) is { } open)
        {
            poolFollower.Commit(open, 0);
        }

        view.Change();
        driver.Show();
    }

    private void Handle(NodeRecord record)
    {
        DateTimeOffset at = record.At;
        switch (record)
        {
            case NodeRecord.Base start:
                RequireStored(start.Start.Block.Number);
                _hasBase = true;
                engine.Restart(start.Start);
                _keptLeft = (start as NodeRecord.Rebase)?.Kept.Sum(static run => run.Count) ?? 0;
                tree.Tips.IsReplayingKept = _keptLeft > 0;
                journal.Record(record);
                break;
            case NodeRecord.Submitted transaction:
                if (Transaction.Decode(transaction.Raw.Span, PendingChunks.BodyRules) is TransactionDecoding.Decoded decoded
                    && senders.TryGetSender(decoded.Transaction, out Address sender))
                {
                    _submitted.Add(decoded.Transaction);
                    terms.Set(decoded.Transaction.Hash, transaction.Terms);
                    journal.Record(record);
                    journal.Raise(TransactionIngress.EventOf(decoded.Transaction, sender, transaction), at);
                    journal.Raise(statuses.Accepted(decoded.Transaction.Hash, at).Changes, at);
                }

                break;
            case NodeRecord.Intended intended:
                production.Intend(intended.Payload, at);
                break;
            case NodeRecord.Term term:
                ownTerms.Begin(term);
                break;
            case NodeRecord.Shown { Flashblock: var shown }:
                ownTerms.Note(shown.Payload);
                own.Shown(shown.Payload.Slot, shown.Payload.Chunk);
                if (shown.Payload.BlockNumber <= tree.Chain[0].Number)
                {
                    journal.Record(record);
                    journal.Raise(statuses.Preconfirmed(shown.Payload, at), at);
                }
                else
                {
                    engine.HandleFlashblock(new Validated<Protocol.Flashblocks.Flashblock>(shown, new Validity.Accepted(shown.Payload.Producer)), at);
                }

                break;
            case NodeRecord.Seal seal:
                news.KeepSeal(seal.Flashblock, at);
                break;
            case NodeRecord.Executed executed:
                Handle(executed.Proposal, at);
                break;
            case NodeRecord.Outlined outlined:
                Handle(outlined);
                break;
            case NodeRecord.Parked parked:
                engine.Park(parked.Slot, at);
                break;
            case NodeRecord.Abandoned abandoned:
                journal.Record(record);
                tree.KeepAbandoned(abandoned.Proposal);
                break;
            case NodeRecord.Certified certified:
                driver.HandleCertificate(certified.Certificate, at);
                break;
            case NodeRecord.FlashblockCertified certified:
                news.Certify(certified.Certificate, at);
                break;
            case NodeRecord.CheckpointProposed proposed:
                driver.HandleCheckpoint(new Validated<CheckpointProposal>(proposed.Proposal, new Validity.Accepted(default)), at);
                break;
            case NodeRecord.Agreed agreed:
                driver.HandleAgreed(agreed.Certificate, at);
                break;
            case NodeRecord.Locked locked:
                driver.HandleLock(locked.Certificate, null, at);
                break;
            case NodeRecord.Displaced displaced:
                driver.HandleDisplaced(displaced.Reason, at);
                break;
            case NodeRecord.Voided voided:
                driver.HandleVoided(voided);
                break;
            case NodeRecord.BatchStored stored:
                batches?.Keep(stored.Batch, at);
                break;
            case NodeRecord.BatchCertified certified:
                batches?.Certify(certified.Certificate, at);
                break;
            case NodeRecord.BatchReleased released:
                batches?.Release(released.Batch, released.Slot, at);
                break;
            case NodeRecord.BatchesExpired expired:
                batches?.Expire(expired.ChainTime, expired.Unlocked, at);
                break;
            case NodeRecord.L1Moved moved:
                driver.HandleL1(moved);
                break;
            case NodeRecord.GaveUp gaveUp:
                driver.GiveUp(gaveUp);
                break;
            case NodeRecord.PromiseLost lost:
                promises.Break(lost.Transaction, at);
                break;
            case NodeRecord.Dropped dropped when statuses.Find(dropped.Transaction) is null:
                promises.Recall(dropped.Transaction, dropped.Reason, at);
                break;
            case NodeRecord.Dropped dropped:
                journal.Record(record);
                journal.Raise(statuses.Dropped(dropped.Transaction, dropped.Reason, at).Changes, at);
                break;
            default:
                break;
        }

        if (tree.Tips.IsReplayingKept && _keptLeft-- == 0)
        {
            engine.Apply(tree.Tips.EndReplayOfKept().Effects, at);
        }
    }

    private void RequireStored(ulong number)
    {
        if (number > storage.Head!.Number)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                folder,
                $"The journal starts at block {number}, which is not stored.",
                StorageRemedy.Rebuild);
        }
    }

    private void Handle(NodeRecord.Outlined outlined)
    {
        ulong number = outlined.Outline.Header.Block.Number;
        RequireStored(number);
        ChunkProposal whole = ParkedChunk.Listing(outlined.Outline, storage.TryGetBlock(number)?.Transactions ?? []);
        Handle(whole, outlined.At, outlined);
    }

    /// <param name="proposal">The chunk.</param>
    /// <param name="at">When it was executed.</param>
    /// <param name="record">What the journal keeps for it, if not the chunk itself.</param>
    private void Handle(ChunkProposal proposal, DateTimeOffset at, NodeRecord? record = null)
    {
        Hash256 hash = proposal.Header.Block.ComputeHash();
        ulong number = proposal.Header.Block.Number;
        if (number > tree.Chain[0].Number)
        {
            engine.Begin(proposal, ChunkOrigin.Agreed, at);
            return;
        }

        // It is stored, with its state: nothing is executed. Its place in memory is for the machines only; readers ask the storage.
        // A pruned block has no transactions any more, and no header either where an earlier release pruned it.
        if (tree.Find(in hash) is null && (storage.TryGetHeader(number)?.ComputeHash() ?? hash) == hash)
        {
            ExecutedBlock block = new()
            {
                Header = proposal.Header.Block,
                Hash = hash,
                Proposal = proposal,
                Transactions = storage.TryGetBlock(number)?.Transactions ?? [],
                State = tree.Chain[0].State,
            };
            engine.Add(block, at, record: record);
        }
    }
}
