using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Import;
using Cloud.Replica.Journaling;
using Cloud.Replica.Production;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Storage;

namespace Cloud.Replica.Node;

/// <summary>Replays the journal's records about flashblocks and chunks, on top of the stored blocks.</summary>
internal sealed class BlockReplay(
    string folder,
    IChainStorage storage,
    NodeJournal journal,
    BlockTree tree,
    TransactionStatuses statuses,
    ChainEngine engine,
    FlashblockNews news,
    IntendedFlashblocks intents,
    OwnTerms ownTerms,
    ProductionHandler production)
{
    private bool _hasBase;
    private int _keptLeft;

    /// <summary>Handles a record again, if it is about a block.</summary>
    internal void Replay(NodeRecord record)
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
            case NodeRecord.Intended intended:
                production.Intend(intended.Payload, at);
                break;
            case NodeRecord.Term term:
                ownTerms.Begin(term);
                break;
            case NodeRecord.Shown { Flashblock: var shown }:
                ownTerms.Note(shown.Payload);
                intents.Remove(shown.Payload.Slot, shown.Payload.Chunk);
                if (shown.Payload.BlockNumber <= tree.Chain[0].Number)
                {
                    journal.Record(record);
                    journal.Raise(statuses.Preconfirmed(shown.Payload, at), at);
                }
                else
                {
                    engine.HandleFlashblock(new(shown, new Validity.Accepted(shown.Payload.Producer)), at);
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
            case NodeRecord.FlashblockCertified certified:
                news.Certify(certified.Certificate, at);
                break;
            default:
                break;
        }
    }

    /// <summary>Follows each record of any kind, to find the last one that a compaction has kept.</summary>
    internal void Count(NodeRecord record)
    {
        if (tree.Tips.IsReplayingKept && _keptLeft-- == 0)
        {
            engine.Apply(tree.Tips.EndReplayOfKept().Effects, record.At);
        }
    }

    /// <summary>Throws unless the replayed records account for every stored block.</summary>
    internal void RequireWhole()
    {
        // Blocks are stored after the records that settle or park them, so only damage leaves the journal behind.
        ulong covered = Math.Max(tree.Tips.Tips.Checkpointed.Number, tree.Tips.Tree.Ground.Block.Number);
        if (!(_hasBase && covered >= tree.Chain[0].Number))
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                folder,
                $"The journal has lost records of the stored blocks, which end with block {tree.Chain[0].Number}.",
                StorageRemedy.Rebuild);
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

        // It is stored, with its state: nothing is executed. Its place in memory is for the machines only; readers ask
        // the storage. A pruned block has no transactions any more, and no header if an earlier release pruned it.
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
