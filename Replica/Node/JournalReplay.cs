using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Transactions;
using Cloud.Protocol.Validation;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Events;
using Cloud.Storage;

namespace Cloud.Replica.Node;

/// <summary>Handles the journal's records again when a node is opened, on top of the stored blocks: the same head, the same statuses.</summary>
internal sealed class JournalReplay(ReplicaParts parts, ReplicaDriver driver)
{
    private readonly NodeJournal _journal = parts.Journal;
    private readonly BlockTree _tree = parts.Tree;
    private readonly List<(Transaction, Hash256?)> _submitted = [];

    internal void Run()
    {
        _journal.Replay(Handle, parts.Turns.RunAfterwards);
        driver.Resume(parts.Turns.Now);
        foreach ((Hash256 hash, string reason) in parts.PoolFollower.Refill(_tree, parts.Statuses, _submitted))
        {
            parts.Turns.Tell(now => driver.Drop(in hash, reason, now));
        }

        if (parts.Pending.FindOn(_tree.Head.Hash) is { } open)
        {
            parts.PoolFollower.Commit(open, 0);
        }

        parts.View.Change();
        driver.Show();
    }

    private void Handle(NodeRecord record)
    {
        DateTimeOffset at = record.At;
        switch (record)
        {
            case NodeRecord.Base start:
                RequireStored(start.Start.Block);
                driver.Engine.Restart(start.Start);
                _journal.Record(record);
                break;
            case NodeRecord.Submitted transaction:
                if (Transaction.Decode(transaction.Raw.Span, PendingChunks.BodyRules) is TransactionDecoding.Decoded decoded
                    && parts.Senders.TryGetSender(decoded.Transaction, out Address sender))
                {
                    _submitted.Add((decoded.Transaction, transaction.Anchor));
                    _journal.Record(record);
                    _journal.Raise(new ReplicaEvent.TransactionAccepted(decoded.Transaction, sender, transaction.IsOwn, transaction.Anchor), at);
                    _journal.Raise(parts.Statuses.Accepted(decoded.Transaction.Hash, at).Changes, at);
                }

                break;
            case NodeRecord.Intended intended:
                driver.Intend(intended.Payload, at);
                break;
            case NodeRecord.Shown { Flashblock: var shown }:
                parts.Own.Shown(shown.Payload.Slot, shown.Payload.Chunk);
                if (shown.Payload.BlockNumber <= _tree.Chain[0].Number)
                {
                    _journal.Record(record);
                    _journal.Raise(parts.Statuses.Preconfirmed(shown.Payload, at), at);
                }
                else
                {
                    driver.Engine.HandleFlashblock(new Validated<Protocol.Flashblocks.Flashblock>(shown, new Validity.Accepted(shown.Payload.Producer)), at);
                }

                break;
            case NodeRecord.Executed executed:
                Handle(executed.Proposal, at);
                break;
            case NodeRecord.Certified certified:
                driver.HandleCertificate(certified.Certificate, at);
                break;
            case NodeRecord.FlashblockCertified certified:
                driver.Engine.News.Certify(certified.Certificate, at);
                break;
            case NodeRecord.CheckpointProposed proposed:
                driver.HandleCheckpoint(new Validated<CheckpointProposal>(proposed.Proposal, new Validity.Accepted(default)), at);
                break;
            case NodeRecord.Locked locked:
                driver.HandleLock(locked.Certificate, null, at);
                break;
            case NodeRecord.BatchStored stored:
                driver.Batches?.Keep(stored.Batch, at);
                break;
            case NodeRecord.BatchCertified certified:
                driver.Batches?.Certify(certified.Certificate, at);
                break;
            case NodeRecord.BatchesExpired:
                driver.Batches?.Expire(at);
                break;
            case NodeRecord.L1Moved moved:
                driver.HandleL1(moved.Update, at);
                break;
            case NodeRecord.GaveUp:
                _journal.Record(record);
                driver.Engine.Apply(_tree.Tips.Tick(at).Effects, at);
                break;
            case NodeRecord.Dropped dropped:
                _journal.Record(record);
                _journal.Raise(parts.Statuses.Dropped(dropped.Transaction, dropped.Reason, at).Changes, at);
                break;
            default:
                break;
        }
    }

    private void RequireStored(BlockId start)
    {
        if (start.Number > parts.Storage.Head!.Number)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                parts.Options.DataFolder,
                $"The journal starts at block {start.Number}, which is not stored.",
                StorageRemedy.Rebuild);
        }
    }

    private void Handle(ChunkProposal proposal, DateTimeOffset at)
    {
        Hash256 hash = proposal.Header.Block.ComputeHash();
        ulong number = proposal.Header.Block.Number;
        if (number > _tree.Chain[0].Number)
        {
            driver.Engine.Begin(proposal, isFromL1: true, at);
            return;
        }

        // It is stored, with its state: nothing is executed. Its place in memory is for the machines only; readers ask the storage.
        // A pruned block has no transactions any more, and no header either where an earlier release pruned it.
        if (_tree.Find(in hash) is null && (parts.Storage.TryGetHeader(number)?.ComputeHash() ?? hash) == hash)
        {
            ExecutedBlock block = new()
            {
                Header = proposal.Header.Block,
                Hash = hash,
                Proposal = proposal,
                Transactions = parts.Storage.TryGetBlock(number)?.Transactions ?? [],
                Receipts = parts.Storage.TryGetReceipts(number) is { IsDefault: false } receipts ? receipts : [],
                State = _tree.Chain[0].State,
            };
            driver.Engine.Add(block, at);
        }
    }
}
