using System.Collections.Immutable;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Chain;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Replica.Turns;

namespace Cloud.Replica.Node;

/// <summary>Proposed checkpoints and certified chunks: which checkpoint ends with a block, and whether a proposed one is what its chunks give.</summary>
internal sealed class CheckpointBook(
    BlockTree tree, ConsensusTimetable timetable, GenesisConfig genesis, TurnQueue turns, SecondExecutions second)
{
    private readonly SortedDictionary<ulong, (CheckpointProposal Proposal, DateTimeOffset At)> _proposed = [];
    private readonly Dictionary<Hash256, (ulong Slot, DateTimeOffset At)> _certified = [];
    private readonly List<Waiter> _waiters = [];

    internal void Add(CheckpointProposal proposal, DateTimeOffset now) => _proposed[proposal.Header.Slot] = (proposal, now);

    internal void Add(ChunkCertificate certificate, DateTimeOffset now) => _certified[certificate.ChunkHash] = (certificate.Slot, now);

    internal CheckpointProposal? Find(ulong slot) => _proposed.GetValueOrDefault(slot).Proposal;

    /// <summary>Forgets what is settled.</summary>
    internal void ForgetThrough(ulong slot)
    {
        foreach (Hash256 old in _certified.Where(entry => entry.Value.Slot <= slot).Select(entry => entry.Key).ToArray())
        {
            _certified.Remove(old);
        }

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
            CheckpointCheck? check = Check(waiter.Header)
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

        // A node that has fetched the backlog has no proposals, and the chunks below may be parked.
        if (tree.Tips.FindLockedEndingWith(block.Hash) is { } locked)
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
            : (Expect(proposal.Header.Slot, block, []), true);
    }

    /// <summary>The checkpoint that a slot's proposer will propose if this chunk, which stands on the given block, is its last.</summary>
    internal Hash256 EndingWith(ChunkHeader last, in Hash256 blockHash, ExecutedBlock parent) =>
        Expect(last.Slot, parent, [new CandidateChunk(last, blockHash, ChunkStanding.Expected)]);

    /// <summary>The checkpoints below a block, the nearest one first, down to L1's newest.</summary>
    internal ImmutableArray<LockStep> Below(ExecutedBlock block, ulong slot)
    {
        ImmutableArray<LockStep>.Builder steps = ImmutableArray.CreateBuilder<LockStep>();
        ulong? passed = slot;
        for (ExecutedBlock? at = block; at is not null; at = tree.Find(at.Header.ParentHash))
        {
            if (at.Number <= tree.Tips.Tips.Checkpointed.Number || at.Proposal is null)
            {
                if (!tree.Tips.IsAncestor(at.Hash, tree.Tips.Tips.Checkpointed.Hash))
                {
                    // L1 has another block there.
                    return [];
                }

                // Where the slot itself is on L1, all below it is settled.
                ulong? own = at.Slot ?? tree.Tips.Restart.Slot;
                LockRank rank = own is not { } known ? default : known >= slot ? new LockRank(slot, 0) : new LockRank(known, 1);
                steps.Add(new LockStep(new LockPoint(rank, EndingWith(at).Hash), true)
                {
                    IsReplaceable = own < slot && tree.Tips.ReplaceablePrefix?.BlockHash == at.Hash,
                });
                break;
            }

            if (at.Slot != passed)
            {
                passed = at.Slot;
                Hash256 hash = EndingWith(at).Hash;
                steps.Add(new LockStep(new LockPoint(new LockRank(passed!.Value, 1), hash), tree.Tips.IsHeld(in hash)));
            }
        }

        return steps.ToImmutable();
    }

    /// <summary>The checkpoint that ends with a chunk, if members may attest it now (docs/internals/protocol.md).</summary>
    /// <remarks>It uses only what is known here, because the chunk's attestation waits for it.</remarks>
    internal CheckpointHeader? FindPrefix(ExecutedBlock last)
    {
        // An attested prefix holds up a view change until L1 closes its window, which an absent L1 does not.
        ChainTips tips = tree.Tips;
        if (last.Proposal?.Header is not { Index: < PrefixKinds.MaxChunks, Slot: var slot }
            || slot > tips.LandsFrom + (ulong)timetable.Timing.InclusionWindow + 1
            || !second.IsAgreed(last) || !tips.IsAncestor(last.Hash, tips.Tips.Proposed.Hash)
            || FindChunksUpTo(last) is not (var chunks, { } below))
        {
            return null;
        }

        // Attesting leaves all earlier slots, so none of them may still need a lock vote. A skipped one may have a
        // checkpoint that this node has not heard of. A chunk's certificate shows that no quorum follows that one.
        Hash256 parent = EndingWith(below).Hash;
        ulong skippedFrom = (below.Slot ?? tips.Restart.Slot) + 1 ?? 0;
        if (!tips.IsHeld(in parent) || (skippedFrom < slot && tips.Tips.Attested.Number <= below.Number)
            || _proposed.Keys.Any(
                other => other >= skippedFrom && other < slot && other + ConsensusTimetable.LateSlots >= slot))
        {
            return null;
        }

        CandidateChunk[] all = [.. chunks];
        CheckpointHeader header = CheckpointAssembly.HeaderOf(timetable, in parent, all, Hash256.Zero);
        return CheckpointAssembly.Check(timetable, header, in parent, all, Hash256.Zero, genesis.SlotLimits) is null
            ? header
            : null;
    }

    /// <summary>The chunks of a block's slot up to that block, and the block below them if that is here.</summary>
    private (List<CandidateChunk> Chunks, ExecutedBlock? Below) FindChunksUpTo(ExecutedBlock last)
    {
        List<CandidateChunk> chunks = [];
        ExecutedBlock? below = last;
        while (below?.Proposal is { } proposal && proposal.Header.Slot == last.Slot)
        {
            chunks.Insert(0, new CandidateChunk(proposal.Header, below.Hash, StandingOf(proposal.Header)));
            below = tree.Find(below.Header.ParentHash);
        }

        return (chunks, below);
    }

    /// <summary>The checkpoint of a slot's chunks up to a block, and of some above it; zero where one is missing.</summary>
    private Hash256 Expect(ulong slot, ExecutedBlock top, List<CandidateChunk> above)
    {
        ExecutedBlock below = top;
        while (below.Proposal is { } chunk && chunk.Header.Slot == slot)
        {
            above.Insert(0, new CandidateChunk(chunk.Header, below.Hash, ChunkStanding.Expected));
            if (tree.Find(below.Header.ParentHash) is not { } parent)
            {
                return Hash256.Zero;
            }

            below = parent;
        }

        return CheckpointAssembly.HeaderOf(timetable, EndingWith(below).Hash, above.ToArray(), Hash256.Zero).Hash;
    }

    /// <summary>Compares a checkpoint with the chunks of its slot; null until all are here and re-executed.</summary>
    private CheckpointCheck? Check(CheckpointHeader header)
    {
        if (tree.Find(header.BlockHash) is not { } last || !second.IsAgreed(last))
        {
            return null;
        }

        (List<CandidateChunk> chunks, ExecutedBlock? below) = FindChunksUpTo(last);
        if (below is null)
        {
            return null;
        }

        // Later chunks of the slot that stand on it and have a certificate must not be left out.
        ExecutedBlock top = last;
        while (tree.Blocks.FirstOrDefault(block => block.Header.ParentHash == top.Hash && block.Slot == last.Slot) is { } next)
        {
            chunks.Add(new CandidateChunk(next.Proposal!.Header, next.Hash, StandingOf(next.Proposal.Header)));
            top = next;
        }

        return CheckpointAssembly.Check(timetable, header, EndingWith(below).Hash, chunks.ToArray(), Hash256.Zero, genesis.SlotLimits) is { } fault
            ? new CheckpointCheck.Invalid(fault)
            : CheckpointCheck.Valid.Instance;
    }

    /// <summary>A certificate that came with the proposal, or after it, was not there for the proposer: it does not bind.</summary>
    private ChunkStanding StandingOf(ChunkHeader header) =>
        _certified.TryGetValue(header.Hash, out (ulong Slot, DateTimeOffset At) certified)
        && (!_proposed.TryGetValue(header.Slot, out (CheckpointProposal Proposal, DateTimeOffset At) proposed) || certified.At + ConsensusTimetable.ClockTolerance <= proposed.At)
            ? ChunkStanding.Certified
            : ChunkStanding.Expected;

    private sealed record Waiter(CheckpointHeader Header, TaskCompletionSource<CheckpointCheck> Answer);
}
