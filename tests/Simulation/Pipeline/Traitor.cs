using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Replica.Chains;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Pipeline;

/// <summary>A validator whose key signs anything: it attests whatever is proposed and votes to lock it, contradictions included, and in its own slots it passes the newest checkpoints by.</summary>
internal sealed class Traitor(SimulatedPipeline pipeline, Address self, Action<object>? spread = null)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<ulong, (CheckpointProposal Checkpoint, ChunkProposal Chunk)> _forged = [];
    private readonly HashSet<ulong> _posted = [];

    // Own slots that its grain builds undisturbed, each with the length of the prefix that it publishes past the grain.
    private readonly Dictionary<ulong, int> _prefixes = [];

    internal async Task RunAsync(Func<bool> hasEnded)
    {
        while (!hasEnded())
        {
            await pipeline.Delay(Pause);
            ulong building = pipeline.Timetable.BuildingSlotAt(pipeline.Now) ?? 0;
            if (building > 0 && pipeline.ProposerOf(building) == self && !_forged.ContainsKey(building)
                && !_prefixes.ContainsKey(building))
            {
                if (pipeline.Settings.LocksNameBlobs && pipeline.Context.Random.Next(2) == 0)
                {
                    _prefixes[building] =
                        pipeline.Context.Random.Next(1, pipeline.Settings.Timetable.ChunksPerSlot + 1);
                    if (pipeline.Context.Random.Next(3) == 0)
                    {
                        pipeline.Keys.WithoutCheckpoint.Add(building);
                    }
                }
                else
                {
                    await Forge(building);
                }
            }

            if (pipeline.Setup.Batches is not null && pipeline.Context.Random.Next(6) == 0)
            {
                await SplitRound();
            }

            for (ulong slot = building > 2 ? building - 2 : 0; slot <= building; slot++)
            {
                await PostPrefix(slot);
                await SignAll(slot);
            }
        }
    }

    /// <summary>Builds a slot without deposits, on a block that need not be the newest.</summary>
    private async Task Forge(ulong slot)
    {
        Random random = pipeline.Context.Random;
        int silo = random.Next(pipeline.Setup.Silos);
        if (!pipeline.Context.Silos[silo].IsAlive)
        {
            return;
        }

        ImmutableArray<ExecutedBlock> chain = pipeline.Replica(silo).View.Recent;
        ExecutedBlock[] ends = [.. chain.Where((block, place) => block.Slot < slot && (place + 1 == chain.Length || chain[place + 1].Slot != block.Slot)).TakeLast(3)];
        if (ends.Length == 0)
        {
            return;
        }

        ExecutedBlock parent = ends[random.Next(ends.Length)];
        CheckpointHeader? below = parent.Number == 0 ? null : await FindCheckpoint(parent);
        if (below is null && parent.Number > 0)
        {
            return;
        }

        CheckpointProposal forged = ForgedChunks.SlotOn(parent, below, pipeline, slot);
        _forged[slot] = (forged, forged.LastChunk!);
        pipeline.Invariants.Censoring += pipeline.Chain.FindLeftBehind(forged.Header, below) is null ? 0 : 1;

        // With its own grain it contradicts itself; without it, it looks as honest as any.
        if (random.Next(2) == 0)
        {
            pipeline.Keys.Silent.Add((self, slot));
        }
    }

    /// <summary>The checkpoint that ends with a block: as it was proposed, or as L1 has it.</summary>
    private async Task<CheckpointHeader?> FindCheckpoint(ExecutedBlock block)
    {
        if (pipeline.L1.Blocks.SelectMany(mined => mined.Changes).OfType<RollupChange.CheckpointLanded>().FirstOrDefault(landed => landed.Header.BlockHash == block.Hash) is { } landed)
        {
            return landed.Header;
        }

        SlotView? view = block.Slot is { } slot ? await pipeline.Ask(pipeline.Grains.Slot(slot).View()) : null;
        return view?.Proposal?.Header is { } header && header.BlockHash == block.Hash ? header : null;
    }

    private async Task SignAll(ulong slot)
    {
        if (_forged.TryGetValue(slot, out (CheckpointProposal Checkpoint, ChunkProposal Chunk) forged))
        {
            await pipeline.Ask(pipeline.Grains.Chunk(slot, 0).Propose(forged.Chunk));
            await pipeline.Ask(pipeline.Grains.Slot(slot).Propose(forged.Checkpoint));
            spread?.Invoke(forged.Chunk);
            spread?.Invoke(forged.Checkpoint.WithoutLastChunk());
        }

        if (await pipeline.Ask(pipeline.Grains.Slot(slot).View()) is not { } view)
        {
            return;
        }

        List<CheckpointAttestation> votes = [];
        foreach (CheckpointProposal proposal in new[] { view.Proposal, forged.Checkpoint }.OfType<CheckpointProposal>().DistinctBy(proposal => proposal.Header.Hash))
        {
            foreach (AttestationKind kind in (AttestationKind[])[AttestationKind.Executed, AttestationKind.Locked])
            {
                Statement statement = new(Duty.CheckpointAttestation(slot, kind), proposal.Header.Hash);
                votes.Add(new CheckpointAttestation(pipeline.Genesis.Context, slot, kind, proposal.Header.Hash, pipeline.Sign(self, statement), proposal.Signature));
            }
        }

        if (pipeline.Settings.LocksNameBlobs)
        {
            // It names the blobs that the honest members name, or it could complete no lock.
            votes = [.. votes.Select(WithData)];
        }

        // One kind at a time, as the tally answers for the first.
        foreach (CheckpointAttestation vote in votes)
        {
            spread?.Invoke(vote);
            await pipeline.Ask(pipeline.Grains.Slot(slot).Attest([vote]));
        }

        foreach (ChunkNotice notice in view.Chunks)
        {
            await Attest(notice);
        }

        Post(view, forged);
    }

    private CheckpointAttestation WithData(CheckpointAttestation vote)
    {
        if (vote.Attestation != AttestationKind.Locked || pipeline.L1.FindBlobs(vote.CheckpointHash) is not { } blobs)
        {
            return vote;
        }

        Hash256 digest = blobs.MessageOf(vote.Context, vote.Slot, vote.CheckpointHash).Digest;
        return vote with { Data = new DataVote(blobs, SimulatedSignatures.Sign(self, digest)) };
    }

    private async Task Attest(ChunkNotice notice)
    {
        IChunkGrain grain = pipeline.Grains.Chunk(notice.Slot, notice.Index);
        if (await pipeline.Ask(grain.Pull()) is { } chunk && chunk.Proposals.FirstOrDefault(proposal => proposal.Header.Hash == notice.ChunkHash) is { } proposal)
        {
            ChunkHeader header = proposal.Header;
            Statement statement = new(Duty.ChunkAttestation(header.Slot, header.Producer, header.Index, AttestationKind.Executed), header.Hash);
            ChunkAttestation vote = new(
                pipeline.Genesis.Context, header.Slot, header.Producer, header.Index, AttestationKind.Executed,
                header.Hash, pipeline.Sign(self, statement), proposal.Signature);
            spread?.Invoke(vote);
            await pipeline.Ask(grain.Attest([vote]));
        }
    }

    /// <summary>Races its own checkpoint to L1 with a prefix, now and then with blobs that lack the data.</summary>
    private async Task PostPrefix(ulong slot)
    {
        Random random = pipeline.Context.Random;
        int length = _prefixes.GetValueOrDefault(slot, _forged.ContainsKey(slot) ? 1 : 0);
        if (pipeline.Settings.LocksNameBlobs && length > 0 && !_posted.Contains(slot)
            && pipeline.Now >= pipeline.Timetable.EarliestL1Send(slot) - Pause
            && await CertifiedPrefixes.FindAsync(pipeline, random.Next(pipeline.Setup.Silos), slot, length)
                is { } found)
        {
            _posted.Add(slot);

            // Wrong blobs under a header that gets a certified child can stop the chain, with or without prefixes.
            // Between installations the committee closes the slot, so its prefix can get such a child too.
            bool isReadable = !pipeline.Keys.WithoutCheckpoint.Contains(slot) || random.Next(2) == 0
                || pipeline.Setup.Peers is not null;
            pipeline.L1.SendFromOutside(found, isReadable);
        }
    }

    /// <summary>Puts what a quorum attested of its own on L1, whatever is locked below.</summary>
    private void Post(SlotView view, (CheckpointProposal Checkpoint, ChunkProposal Chunk) forged)
    {
        if (forged.Checkpoint is { } own && view.Certificate is { } certificate && certificate.CheckpointHash == own.Header.Hash && _posted.Add(view.Slot))
        {
            _ = pipeline.L1.PublishAsync(new CheckpointPublication(
                own.Header, certificate, [forged.Chunk], pipeline.Timetable.EarliestL1Send(view.Slot), pipeline.Timetable.AttestationDeadline(view.Slot)));
        }
    }

    /// <summary>Signs two batches for one round.</summary>
    private async Task SplitRound()
    {
        ForgedBatches forged = new(pipeline, self);
        if (await forged.CertifyAsync(forged.Make(forged.Rubbish(0)), forged.Make(forged.Rubbish(1))) is [var first, _])
        {
            pipeline.Invariants.Break($"9: {self} has two certificates in {first.Header.Round}");
        }

        // Two rounds make two lists that are no evidence. Their height is one, so one at most is accepted.
        if (pipeline.Timetable.BuildingSlotAt(pipeline.Now) is { } slot && pipeline.ProposerOf(slot) == self)
        {
            Batch early = forged.List(null);
            await pipeline.Delay(pipeline.Setup.Batches!.Interval);
            if (pipeline.Timetable.BuildingSlotAt(pipeline.Now) == slot
                && await forged.CertifyAsync(early, forged.List(null)) is [_, _])
            {
                pipeline.Invariants.Break($"9: {self} has two first lists in slot {slot}");
            }
        }
    }
}
