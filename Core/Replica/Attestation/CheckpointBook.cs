using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Head;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Attestation;

/// <summary>Which checkpoint ends with a block, and whether a header is what its chunks give.</summary>
internal sealed class CheckpointBook(
    BlockTree tree, ConsensusTimetable timetable, BlockRules rules, TurnQueue turns, SecondExecutions second)
{
    private readonly SortedDictionary<ulong, CheckpointProposal> _proposed = [];
    private readonly List<Waiter> _waiters = [];

    internal void Add(CheckpointProposal proposal) => _proposed[proposal.Header.Slot] = proposal;

    internal CheckpointProposal? Find(ulong slot) => _proposed.GetValueOrDefault(slot);

    /// <summary>Forgets what is settled.</summary>
    internal void ForgetThrough(ulong slot)
    {
        while (_proposed.Count > 0 && _proposed.First().Key is var oldest && oldest < slot)
        {
            _proposed.Remove(oldest);
        }
    }

    /// <summary>Waits until a checkpoint can be compared with its chunks. Safe for use by several threads.</summary>
    internal async Task<CheckpointCheck> WaitAsync(CheckpointHeader header, CancellationToken cancellationToken)
    {
        TaskCompletionSource<CheckpointCheck> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Waiter waiter = new(header, answer);
        using CancellationTokenRegistration registration = cancellationToken.Register(() => answer.TrySetCanceled(cancellationToken));
        _ = await turns.AskAsync(now =>
        {
            _waiters.Add(waiter);
            Answer(now);
            return true;
        });
        try
        {
            return await answer.Task;
        }
        catch (OperationCanceledException)
        {
            turns.Tell(_ => _waiters.Remove(waiter));
            throw;
        }
    }

    /// <summary>Answers those who wait and can be answered now, after the turn.</summary>
    internal void Answer(DateTimeOffset now)
    {
        for (int i = _waiters.Count - 1; i >= 0; i--)
        {
            Waiter waiter = _waiters[i];
            CheckpointCheck? check = Check(waiter.Header, parent: null)
                ?? (now > timetable.AttestationDeadline(waiter.Header.Slot) ? new CheckpointCheck.Unvalidated() : null);
            if (check is not null)
            {
                _waiters.RemoveAt(i);
                turns.Afterwards(() => waiter.Answer.TrySetResult(check));
            }
        }
    }

    /// <summary>The checkpoint that ends with a block: on L1, proposed, or what the slot's chunks up to the block would give.</summary>
    internal (Hash256 Hash, bool IsExpected) EndingWith(ExecutedBlock block)
    {
        if (tree.Tips.Restart.Block == block.Id)
        {
            return (tree.Tips.Restart.CheckpointHash, false);
        }

        // The chunks below may be parked.
        if (tree.Tips.FindEndingWith(block.Hash) is { } locked)
        {
            return (locked.Hash, false);
        }

        if (block.Proposal is not { } proposal)
        {
            return (tree.GroundCheckpoint, false);
        }

        foreach (LandedCheckpoint landed in tree.Tips.Landed)
        {
            if (landed.LastBlock == block.Id && landed.Skipped != SkipReason.Overruled)
            {
                return (landed.Header.Hash, false);
            }
        }

        return Find(proposal.Header.Slot) is { } proposed && proposed.Header.BlockHash == block.Hash
            ? (proposed.Header.Hash, false)
            : (Expect(proposal.Header.Slot, block), true);
    }

    /// <summary>The chunks of a block's slot up to that block, and the block below them if that is here.</summary>
    private (List<CandidateChunk> Chunks, ExecutedBlock? Below) FindChunksUpTo(ExecutedBlock last)
    {
        List<CandidateChunk> chunks = [];
        ExecutedBlock? below = last;
        while (below?.Proposal is { } proposal && proposal.Header.Slot == last.Slot)
        {
            ChunkHeader header = chunks.Count == 0 ? proposal.Header : proposal.WithLast(false).Header;
            chunks.Insert(0, new CandidateChunk(header, below.Hash));
            below = tree.Find(below.Header.ParentHash);
        }

        return (chunks, below);
    }

    /// <summary>The checkpoint of a slot's chunks up to a block; zero where one is missing.</summary>
    private Hash256 Expect(ulong slot, ExecutedBlock top)
    {
        List<CandidateChunk> above = [];
        ExecutedBlock below = top;
        while (below.Proposal is { } chunk && chunk.Header.Slot == slot)
        {
            above.Insert(0, new CandidateChunk(chunk.Header, below.Hash));
            if (tree.Find(below.Header.ParentHash) is not { } parent)
            {
                return Hash256.Zero;
            }

            below = parent;
        }

        return CheckpointAssembly.HeaderOf(timetable, EndingWith(below).Hash, above.ToArray(), Hash256.Zero).Hash;
    }

    /// <summary>Compares a checkpoint with the chunks of its slot; null until all are here and re-executed.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="parent">The last block of the checkpoint that it names as its parent; null to look for one.</param>
    internal CheckpointCheck? Check(CheckpointHeader header, Hash256? parent)
    {
        if (tree.Find(header.BlockHash) is not { } last || !second.IsAgreed(last)
            || FindChunksUpTo(last) is not ([.., var end] chunks, { } below))
        {
            return null;
        }

        // One block can end a slot as its proposer has sealed it, or as the nodes have, with another flag.
        if (!header.CommitsTo([.. chunks.Select(static chunk => chunk.Header.Hash)]))
        {
            chunks[^1] = end with { Header = end.Header.WithLast(!end.Header.IsLast) };
        }

        Hash256 expected = parent == below.Hash ? header.Parent : EndingWith(below).Hash;
        SlotLimits limits = rules.In(header.Slot).Genesis.SlotLimits;
        return CheckpointAssembly.Check(timetable, header, expected, [.. chunks], Hash256.Zero, limits) is { } fault
            ? new CheckpointCheck.Invalid(fault)
            : parent is null || parent == below.Hash ? CheckpointCheck.Valid.Instance
            : new CheckpointCheck.Invalid(CheckpointFault.WrongParent);
    }

    private sealed record Waiter(CheckpointHeader Header, TaskCompletionSource<CheckpointCheck> Answer);
}
