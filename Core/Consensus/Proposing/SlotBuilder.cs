using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Replica.Feed;
using Cloud.Replica.Node;
using Cloud.Replica.Production;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Proposing;

/// <summary>Has the replica build and store a slot's chunks. Runs in the turns of the validator's grain.</summary>
/// <remarks>Each step returns what the <see cref="ProposerMachine"/> is to hear of it.</remarks>
internal sealed partial class SlotBuilder(
    ulong slot,
    Address self,
    ParentSearch parentSearch,
    ISyncStatus sync,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IBuildingReplica> replica,
    DutyScope scope,
    IListProposer? lists = null)
{
    private readonly List<ChunkProposal> _chunks = [];
    private Hash256 _parent;
    private volatile bool _hasChunks;

    /// <summary>The chunks that are signed and stored.</summary>
    internal IReadOnlyList<ChunkProposal> Chunks => _chunks;

    /// <summary>Whether there are any. Thread-safe.</summary>
    internal bool HasChunks => _hasChunks;

    /// <summary>Whether another activation has shown a flashblock of this one first.</summary>
    internal bool IsOvertaken { get; private set; }

    /// <summary>A slot has one, also if it is resumed by a process with another setting.</summary>
    private Address FeeRecipient =>
        _chunks.Count > 0 ? _chunks[0].Header.Block.FeeRecipient : options.FeeRecipient ?? self;

    /// <summary>Goes on from what the replica has of the slot; null if it has nothing.</summary>
    internal async Task<ProposerInput.Resumed?> ResumeAsync()
    {
        if (await replica.Node.FindResumptionAsync(slot, self) is not { } found)
        {
            return null;
        }

        LogResumed(scope.Logger, slot, found.Chunks.Length, found.IsChunkOpen);
        _parent = found.Block;
        _chunks.AddRange(found.Chunks);
        _hasChunks = _chunks.Count > 0;
        return new(found.Block, found.Chunks, found.IsChunkOpen)
        {
            IsEnded = found.Proposed is not null || replica.Node.View.Views.Newest?.Proposal.Next.Slot > slot,
            IsChunkComplete = replica.Node.FindFlashblocks(slot, (uint)found.Chunks.Length)
                is [.., { Payload.IsLast: true }],
        };
    }

    /// <summary>Waits for a block that the slot can begin on; null if none came while it was wanted.</summary>
    internal async Task<ParentChoice.Chosen?> FindParentAsync(Func<bool> isWanted, CancellationToken ended)
    {
        ParentChoice.Chosen? parent = await parentSearch.FindAsync(buildsNow: false, isWanted, ended);
        _parent = parent?.Block.Hash ?? _parent;
        return parent;
    }

    internal async Task<ProposerInput> BuildAsync(
        ProposerEffect.BuildChunk build, ProposerDuty owner, CancellationToken ended)
    {
        bool begins = build is { Index: 0, IsResumed: false };
        if (begins && !(replica.Node.TryBeginSlot(slot) && await ChooseParentAsync(build, owner, ended)))
        {
            return new ProposerInput.TooFewTransactions();
        }

        ended.ThrowIfCancellationRequested();
        Hash256 parent = _chunks.Count > 0 ? _chunks[^1].Header.Block.ComputeHash() : _parent;
        BuildRequest request = new(
            slot,
            build.Index,
            parent,
            self,
            FeeRecipient,
            build.Deadline,
            build.MinTransactions,
            build.IsLast,
            build.IsResumed,
            Math.Max(1, rollup.Timetable.ChunksPerSlot - build.SubSlot))
        {
            Beginning = build.Index == 0 && FindShownParent() is null
                ? new(rollup.LocksNameBlobs, sync.IsOnlyProcess ? null : parentSearch.ShowsBy)
                : null,
        };
        lists?.Open(build.Deadline, build.IsLast, owner, ended);
        BuildOutcome outcome = await replica.Node.BuildAsync(request, owner, ended);
        lists?.Close();
        switch (outcome)
        {
            case BuildOutcome.Sealed sealedOne:
                return new ProposerInput.ChunkBuilt(sealedOne.Header, sealedOne.BlockHash, sealedOne.IsSlotFull);
            case BuildOutcome.TooFewTransactions:
                return new ProposerInput.TooFewTransactions();
            case BuildOutcome.StorageFailed failed:
                scope.Runner.Failures.Report(DutyKind.Build, slot, failed.Message);
                break;
            case not BuildOutcome.Stopped:
                LogNotBuilt(scope.Logger, slot, build.Index, outcome.ToString());
                break;
            default:
                break;
        }

        // Only a successor can have shown this activation's flashblock before it did.
        IsOvertaken |= outcome is BuildOutcome.Superseded
        {
            Reason: FeedOutcome.Decided { Decision: FlashblockDecision.Duplicate },
        };

        // A replica that has stopped stores nothing either: whoever goes on with the slot completes the chunk, of which
        // parts were shown. Neither may an activation that was taken over end the slot without that chunk.
        return owner.IsTakenOver || outcome is BuildOutcome.StorageFailed or BuildOutcome.Stopped
            ? new ProposerInput.StorageFailed()
            : new ProposerInput.BuildFailed();
    }

    /// <returns>Whether the signed chunk is durable, so that it may go out.</returns>
    internal async Task<bool> StoreAsync(ChunkProposal proposal)
    {
        AdoptOutcome outcome = await replica.Node.AdoptAsync(proposal);
        if (outcome is not AdoptOutcome.Adopted)
        {
            scope.Runner.Failures.Report(
                DutyKind.Store, slot, $"a signed message could not be stored and does not go out: {outcome}");
            return false;
        }

        _chunks.Add(proposal);
        _hasChunks = true;
        return true;
    }

    /// <summary>The chain can move while a slot waits for its first transaction. False if the window is over.</summary>
    private async Task<bool> ChooseParentAsync(
        ProposerEffect.BuildChunk first, ProposerDuty owner, CancellationToken ended)
    {
        ParentChoice.Chosen? parent = await parentSearch.FindAsync(
            buildsNow: true, () => scope.Now < first.Deadline && !owner.IsEnded && FindShownParent() is null, ended);
        Hash256? block = FindShownParent() ?? parent?.Block.Hash;
        _parent = block ?? _parent;
        return block is not null;
    }

    /// <summary>Another activation can begin the slot first. The term then decides which of the two goes on.</summary>
    private Hash256? FindShownParent() =>
        replica.Node.FindFlashblocks(slot, 0).FirstOrDefault()?.Payload.Base?.ParentHash;

    [LoggerMessage(1, LogLevel.Information, "Slot {Slot} resumes with {Chunks} chunks; one is open: {IsOpen}")]
    private static partial void LogResumed(ILogger logger, ulong slot, int chunks, bool isOpen);

    [LoggerMessage(5, LogLevel.Warning, "Chunk {Index} of slot {Slot} was not built: {Outcome}")]
    private static partial void LogNotBuilt(ILogger logger, ulong slot, uint index, string outcome);
}
