using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Sync;
using Cloud.Replica.Views;

namespace Cloud.Consensus.Voting;

/// <summary>Readies the chain for an adoption (rule 3), and provides the chunks that others have missed.</summary>
/// <remarks>It runs in the silo's turns.</remarks>
internal sealed class Adoptions(
    Residents residents,
    AgreementPulse pulse,
    IFeedSource source,
    IHandover handover,
    IChunkTallies chunkTallies,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    DutyScope scope)
{
    private readonly HashSet<Hash256> _running = [];
    private readonly HashSet<Hash256> _begun = [];
    private readonly HashSet<Hash256> _kept = [];

    // A tally may never announce a chunk first, so each is repeated only once while a slot is built.
    private readonly HashSet<Hash256> _repeated = [];
    private ulong _building;

    internal void Step(Situation now, ImmutableHashSet<Hash256> valid, bool isBeat)
    {
        if (now.Building != _building)
        {
            _building = now.Building;
            _repeated.Clear();
        }

        if (now.Chain.Open is { } open && VotingRules.IsOpenSkipped(now))
        {
            scope.Runner.Start(DutyKind.Import, open.Slot, () => replica.Node.SealAsync(open));
        }

        // Nobody would vote for their adoption, so the next proposer builds below them. A node that lacks a
        // certified chunk or a listed batch cannot judge yet.
        if (rollup.Batches is not null && now.Begun.Max(static slot => (ulong?)slot) is { } newest
            && (now.Head == now.Chain.Top.Hash || now.Chain.RuledOut.Contains(now.Head))
            && VotingRules.AreSkippedBefore(now, newest + 1) && replica.Node.Lists!.FindMissing().Count == 0)
        {
            scope.Runner.Start(DutyKind.Import, newest, () => replica.Node.GiveUpOutOfOrderAsync(newest));
        }

        // The feed follows only the newest slots.
        foreach (ChunkCertificate missed in now.Missed.Take(Proposal.MaxAdopted * rollup.Timetable.ChunksPerSlot))
        {
            if ((_repeated.Add(missed.ChunkHash) || isBeat) && _running.Add(missed.ChunkHash))
            {
                scope.Runner.Start(DutyKind.Import, missed.Slot, () => FetchAsync(missed));
            }
        }

        // Votes that are skipped after all can have taken back the certified chunks below a proposal.
        Proposal[] offers = [.. now.Offers.Where(offer => VotingRules.AreSkippedBefore(now, offer.View.Slot))];
        foreach (Proposal offer in offers.Where(one => one.Previous < now.Tip?.View && !valid.Contains(one.Hash)))
        {
            if ((_repeated.Add(offer.Base) || isBeat) && _running.Add(offer.Base))
            {
                scope.Runner.Start(DutyKind.Import, offer.View.Slot, () => FetchBelowAsync(now.Chain, offer.Base));
            }
        }

        // A process with a quorum of keys has the certificate before it has looked at the proposal.
        Proposal[] adopting =
        [
            .. offers.Concat(now.Chain.Views.All.Select(static known => known.Proposal))
                .Where(static one => one.Checkpoints.Any(header => header.Slot < one.View.Slot)),
        ];
        _begun.IntersectWith(adopting.Select(static one => one.Hash));
        _kept.IntersectWith(_begun);
        foreach (Proposal proposal in adopting.Where(one => _begun.Add(one.Hash) || isBeat))
        {
            bool isOwn = now.CommitteeOf(proposal.View.Slot) is { } committee
                && residents.Validators.ContainsKey(committee.ProposerAt(proposal.View.Slot));
            bool isWanted = isOwn
                ? !_kept.Contains(proposal.Hash)
                : now.Offers.Contains(proposal) && !valid.Contains(proposal.Hash) && !residents.Validators.IsEmpty;
            if (isWanted && _running.Add(proposal.Hash))
            {
                scope.Runner.Start(DutyKind.Import, proposal.View.Slot, () => ProvideAsync(now, proposal, isOwn));
            }
        }
    }

    /// <summary>Rule 8: gives the tallies the certified chunks that they lack. Other silos ask only them.</summary>
    /// <param name="slot">The slot. Until its receive deadline the proposer sends its chunks itself.</param>
    /// <param name="tallied">The chunks that the slot's tally knows of.</param>
    internal async Task RepeatAsync(ulong slot, ImmutableArray<ChunkAnnouncement> tallied)
    {
        ReplicaView view = replica.Node.View;
        if (scope.Now > rollup.Timetable.Consensus.ReceiveDeadline(slot)
            && view.Views.All.SelectMany(static known => known.Proposal.Checkpoints)
                .LastOrDefault(header => header.Slot == slot) is { } certified
            && view.Recent.Select(static block => block.Proposal?.Header).Any(chunk => chunk?.Slot == slot
                && chunk.Index < certified.Chunks
                && tallied.FirstOrDefault(notice => notice.Index == chunk.Index)?.ChunkHash != chunk.Hash)
            && _repeated.Add(certified.Hash))
        {
            await KeepAsync(certified).Within(options.CallTimeout * (certified.Chunks + 1), scope);
        }
    }

    private async Task ProvideAsync(Situation now, Proposal proposal, bool isOwn)
    {
        try
        {
            foreach (CheckpointHeader header in proposal.Checkpoints.Where(one => one.Slot < proposal.View.Slot))
            {
                await (isOwn ? KeepAsync(header) : FetchAsync(header, now.CommitteeOf(header.Slot)))
                    .Within(options.CallTimeout * (header.Chunks + 1), scope);
            }

            _kept.Add(proposal.Hash);
        }
        finally
        {
            _running.Remove(proposal.Hash);
        }
    }

    /// <summary>
    /// The tallies may have refused these chunks as late, and never saw one that the nodes have sealed.
    /// </summary>
    private async Task KeepAsync(CheckpointHeader header)
    {
        foreach (ChunkProposal chunk in replica.Node.View.FindChunks(header) ?? [])
        {
            await chunkTallies.Keep(handover.ForTally(chunk));
        }
    }

    /// <summary>Rule 8: a node that was away gets an attested chunk at any age, so that it can adopt it.</summary>
    private async Task FetchAsync(ChunkCertificate attested)
    {
        try
        {
            ChunkSnapshot? found =
                await chunkTallies.Pull(attested.Slot, attested.Index).Within(options.CallTimeout, scope);
            if (found?.Proposals.FirstOrDefault(one => one.Header.Hash == attested.ChunkHash) is { } chunk
                && pulse.Now!.Missed.Contains(attested))
            {
                await replica.Node.ImportAsync([chunk]);
            }
        }
        finally
        {
            _running.Remove(attested.ChunkHash);
        }
    }

    private async Task FetchBelowAsync(ChainStanding chain, Hash256 head)
    {
        try
        {
            // Each waits in the replica for its parent.
            for (CheckpointHeader? header = chain.Views.FindHeader(head);
                header?.Slot >= chain.Ground.NextSlot && replica.Node.View.FindRecent(header.BlockHash) is null;
                header = chain.Views.FindHeader(header.Parent))
            {
                await replica.Node.ImportAsync(await source.ReadCheckpointAsync(null, header, scope.Stopped)
                    .Within(options.CallTimeout * (header.Chunks + 1), scope) ?? []);
            }
        }
        finally
        {
            _running.Remove(head);
        }
    }

    /// <summary>No quorum vouches for the header yet, so the slot's proposer must have signed each new block.</summary>
    private async Task FetchAsync(CheckpointHeader header, Committee? committee)
    {
        if (committee is null || replica.Node.View.FindRecent(header.BlockHash) is not null
            || await source.ReadCheckpointAsync(null, header, scope.Stopped) is not { } chunks)
        {
            return;
        }

        foreach (ChunkProposal chunk in chunks)
        {
            if (!await IsSignedAsync(chunk, committee.ProposerAt(header.Slot)))
            {
                return;
            }
        }

        await replica.Node.ImportAsync(chunks);
    }

    private async Task<bool> IsSignedAsync(ChunkProposal chunk, Address proposer)
    {
        ChunkHeader header = chunk.Header;
        Hash256 block = header.Block.ComputeHash();
        if (header.Producer != proposer || chunk.Signature != default)
        {
            return header.Producer == proposer && IsBy(header.Statement, chunk.Signature);
        }

        if (replica.Node.View.FindRecent(block) is not null || !rollup.LocksNameBlobs)
        {
            return replica.Node.View.FindRecent(block) is not null;
        }

        if ((replica.Node.FindFlashblock(header.Slot, header.Index, block)
            ?? await chunkTallies.PullFlashblock(header.Slot, header.Index, block)) is not { } end || !EndsThere(end))
        {
            return false;
        }

        // If this node proposes next, its voters ask for the same.
        await replica.Node.KeepSealAsync(end);
        return true;

        bool EndsThere(Flashblock shown) => shown.Payload.Diff.BlockHash == block
            && (shown.Payload.Slot, shown.Payload.Chunk) == (header.Slot, header.Index)
            && IsBy(shown.Payload.Statement, shown.Signature);

        bool IsBy(Statement statement, Signature signature) =>
            rollup.Domains.TryRecover(statement, signature, out Address signer) && signer == proposer;
    }
}
