using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Flashblocks;

/// <summary>Makes the frames of one stream from the flashblocks of a node. Its state is guarded by the stream's gate.</summary>
internal sealed class FlashblockFramer
{
    private readonly ReplicaNode _node;
    private readonly FlashblockStream _stream;
    private readonly FlashblockMerger _merger;
    private readonly bool _needsReaders;
    private FrameContents _contents;
    private bool _isFilled;

    /// <summary>Makes a framer.</summary>
    /// <param name="node">Whose flashblocks.</param>
    /// <param name="stream">Where to.</param>
    /// <param name="interval">Time between frames; zero for one for each flashblock.</param>
    /// <param name="needsReaders">Whether nothing is written while nobody reads.</param>
    public FlashblockFramer(ReplicaNode node, FlashblockStream stream, TimeSpan interval, bool needsReaders)
    {
        (_node, _stream, _needsReaders) = (node, stream, needsReaders);
        _merger = new FlashblockMerger(interval);
        _contents = new FrameContents(false);
        stream.Filling = Fill;
    }

    /// <summary>Takes what the node shows.</summary>
    public void Handle(ReplicaEvent nodeEvent)
    {
        switch (nodeEvent)
        {
            case ReplicaEvent.FlashblockShown shown:
                lock (_stream.Gate)
                {
                    if (!RestsUnread())
                    {
                        Fill();
                        Add(shown.Flashblock, shown.Pending.Transactions, shown.Pending.Receipts, shown.Pending);
                    }
                }

                break;
            case ReplicaEvent.FlashblocksWithdrawn withdrawn:
                _stream.End(FlashblockPayload.PayloadIdOf(withdrawn.Slot, withdrawn.Chunk));
                break;
            default:
                break;
        }
    }

    /// <summary>Something that the node showed was missed.</summary>
    public void HandleGap()
    {
        lock (_stream.Gate)
        {
            if (RestsUnread())
            {
                return;
            }

            // What the node still has fills the gap where it goes back far enough; where it does not, readers must know.
            StreamedFlashblock? before = _stream.Newest;
            TakeKept();
            if (before is not null && !ReferenceEquals(before, _stream.Newest))
            {
                _stream.Break();
            }
        }
    }

    /// <summary>Leaves out what nobody reads; the next reader gets what the node then has.</summary>
    private bool RestsUnread()
    {
        if (!_needsReaders || _stream.Count > 0)
        {
            return false;
        }

        _isFilled = false;
        return true;
    }

    /// <summary>Takes what the node has in memory, so that readers can resume over a restart of the gateway.</summary>
    private void Fill()
    {
        if (!_isFilled)
        {
            _isFilled = true;
            if (_needsReaders)
            {
                // What came while nobody read is not between its frames.
                _stream.Clear();
            }

            TakeKept();
        }
    }

    private void TakeKept()
    {
        ReplicaView view = _node.View;
        foreach (ExecutedBlock block in view.Recent)
        {
            if (block.Proposal is { } proposal)
            {
                foreach (Flashblock flashblock in _node.FindFlashblocks(proposal.Header.Slot, proposal.Header.Index).Where(flashblock => flashblock.Payload.BlockNumber == block.Number))
                {
                    Add(flashblock, block.Transactions, block.Receipts, null);
                }
            }
        }

        foreach (PendingBlock block in view.PendingBlocks)
        {
            foreach (Flashblock flashblock in block.Flashblocks)
            {
                Add(flashblock, block.Transactions, block.Receipts, null);
            }
        }
    }

    private void Add(Flashblock flashblock, ImmutableArray<Transaction> transactions, ImmutableArray<Receipt> receipts, PendingBlock? pending)
    {
        FlashblockPayload payload = flashblock.Payload;
        if (_stream.Has(payload.Hash) || _contents.Has(payload.Hash))
        {
            return;
        }

        if (payload.Index == 0 || _contents.IsEmpty)
        {
            // Those of a chunk that was given up may be shown again.
            _contents = new FrameContents(_stream.WantsDetails);
        }

        _contents.Add(payload, transactions, receipts, pending is { Changes: [.., var changes] } ? changes : null);
        if (_merger.Add(flashblock) is { } merged)
        {
            _stream.Publish(_contents.ToFrame(merged, _stream.Newest));
            _contents = new FrameContents(false);
        }
    }
}
