using System.Collections.Immutable;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Attestation;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Import;
using Cloud.Replica.Production;

namespace Cloud.Replica.Node;

// The node's part in the agreement: it stores certificates, says where its chain stands, and judges content.
public sealed partial class ReplicaNode
{
    private static readonly ChainOutcome Overtaken = new ChainOutcome.Ignored(ChainIgnoreReason.Overtaken);

    Task<ChainOutcome> IVotingReplica.AgreedAsync(ViewCertificate certificate) => _turns.AskAsync(
        now => _running.Refuses(certificate, now) ? Overtaken : _inputs.HandleAgreed(certificate, now),
        OverloadedChain);

    Task IBuildingReplica.GiveUpAsync(Hash256 block) => _turns.AskAsync(now =>
        _tree.Tips.Uncertified is [var first, ..] && first.Block.Hash == block
            ? _inputs.GiveUp(new(now, [block]))
            : null);

    Task IVotingReplica.ReportAsync(Evidence evidence) => _turns.AskAsync(now =>
    {
        _journal.Raise(new ReplicaEvent.EvidenceFound(evidence), now);
        return true;
    });

    Task<ChainStanding> IVotingReplica.FindStandingAsync(bool maySeal) => _turns.AskAsync(now =>
    {
        ulong building = Timetable.Consensus.BuildingSlotAt(now) ?? 0;
        ulong recent = building - Math.Min(building, (ulong)Timetable.Consensus.Timing.InclusionWindow);
        return _tree.Tips.FindStanding(_pending.Above(_tree.Head.Hash).Select(static block => block.Slot), recent) with
        {
            Open = maySeal && _production.FindSealable() is { Header: var open } ? new(open.Slot, open.Index) : null,
            AwaitsDeposit = _engine.NewestInbox is { } inbox ? _inputs.FindAwaitingDeposit(inbox)?.Slot : null,
            IsImporting = _engine.IsImporting,
        };
    });

    Task IVotingReplica.SealAsync(ViewId view) => _turns.AskAsync(now =>
    {
        if (_production.FindSealable() is { } chunk && new ViewId(chunk.Header.Slot, chunk.Header.Index) == view)
        {
            _engine.Begin(chunk, ChunkOrigin.Adoption, now);
        }

        return true;
    });

    Task IVotingReplica.KeepSealAsync(Flashblock flashblock) => _turns.AskAsync(now => _news.KeepSeal(flashblock, now));

    Flashblock? IReplicaReader.FindFlashblock(ulong slot, uint chunk, Hash256 block) =>
        _proofs.FindGiving(slot, chunk, block);

    Task IVotingReplica.ImportAsync(ImmutableArray<ChunkProposal> chunks) => _turns.AskAsync(now =>
    {
        foreach (ChunkProposal chunk in chunks)
        {
            _engine.Begin(chunk, ChunkOrigin.Adoption, now);
        }

        return true;
    });

    Task<ImmutableArray<Hash256>> IVotingReplica.FindValidAsync(
        ImmutableArray<Proposal> proposals, ImmutableArray<CheckpointHeader> closed, ulong overdueBefore) =>
        _turns.AskAsync<ImmutableArray<Hash256>>(_ =>
        [
            .. proposals.Where(proposal => FindFault(proposal, overdueBefore) is null)
                .Select(static proposal => proposal.Hash),
            .. closed.Where(header => _tree.Tips.Checkpoints.FindLastBlock(header.Parent) is { } below
                    && _checkpoints.Check(header, below) is CheckpointCheck.Valid)
                .Select(static header => header.Hash),
        ]);

    Task<string?> IVotingReplica.FindFaultAsync(Proposal proposal, ulong overdueBefore) =>
        _turns.AskAsync(_ => FindFault(proposal, overdueBefore));

    // Rule 3: each chunk leaves its slot a valid checkpoint. Deposits and the backlog are checked with the first.
    private string? FindFault(Proposal proposal, ulong overdueBefore)
    {
        // A verdict stays, so it waits for the proposal whose chunks this one must keep.
        Proposal? previous = proposal.Previous is { } view ? _tree.Tips.Checkpoints.Views.Find(view)?.Proposal : null;
        if (previous is null && proposal.Previous is not null)
        {
            return "the proposal that it extends has no certificate here";
        }

        CheckpointHeader? shorter = previous?.Checkpoints.LastOrDefault();
        Hash256? below = _tree.Tips.Checkpoints.FindLastBlock(proposal.Base);
        foreach (CheckpointHeader header in proposal.Checkpoints)
        {
            if (FindFault(header, below, shorter?.Slot == header.Slot ? shorter : null) is { } fault)
            {
                return fault;
            }

            below = header.BlockHash;
        }

        return Conflicts(proposal, overdueBefore) ? "it leaves out a chunk or a flashblock that is shown here" : null;
    }

    private string? FindFault(CheckpointHeader header, Hash256? below, CheckpointHeader? shorter) =>
        (below is null ? null : _checkpoints.Check(header, below)) switch
        {
            CheckpointCheck.Invalid invalid => $"its checkpoint is wrong ({invalid.Fault})",
            not CheckpointCheck.Valid => "its chunks, or the checkpoint below them, are not executed here",
            _ when _tree.Tips.IsOverForGood(header.Slot) => "it adds to a slot that is over",
            _ when shorter is not null => _tree.Tips.Tree.IsAncestor(shorter.BlockHash, header.BlockHash)
                ? null
                : "it replaces a certified chunk",
            _ when CountUnlockedBefore(header) > ParentFinder.MaxUnlockedSlots => "too many slots below it lack a lock",
            _ => _postable?.CheckProposed(header)?.Cause,
        };

    private int CountUnlockedBefore(CheckpointHeader header) => _tree.Chain
        .Where(block => block.Number > _tree.Tips.Bound.Number && block.Number < header.FirstBlock)
        .Select(static block => block.Slot).Distinct().Count();

    // Rule 4: until a slot's sync deadline, no proposal may leave out what the node shows of that slot.
    private bool Conflicts(Proposal proposal, ulong overdueBefore)
    {
        Hash256 head = _tree.Tips.Checkpoints.FindLastBlock(proposal) ?? default;
        return _tree.Chain.Any(block => block is { Proposal.Header: var chunk }
                && block.Number > _tree.Tips.Bound.Number && IsDecided(chunk.Slot, chunk.Index)
                && !_tree.Tips.Tree.IsAncestor(block.Hash, head))
            || _pending.Above(_tree.Head.Hash).Any(block => IsDecided(block.Slot, block.Chunk));

        bool IsDecided(ulong slot, uint index) =>
            slot >= overdueBefore && new ViewId(slot, index) < proposal.Next && !_tree.Tips.IsOver(slot);
    }
}
