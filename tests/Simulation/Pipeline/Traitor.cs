using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.Views;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Pipeline;

/// <summary>A member that signs everything, beside its honest grain.</summary>
/// <remarks>
/// It votes for and commits every proposal, skips every view, and signs off and locks every header that it hears of. In
/// its own slots it proposes rivals on old parents, and shows each message to some installations only.
/// </remarks>
/// <param name="pipeline">The rollup.</param>
/// <param name="self">Its key.</param>
/// <param name="spread">Sends a message to some other installation; null where there is none.</param>
internal sealed class Traitor(SimulatedPipeline pipeline, Address self, Action<IMessage>? spread = null)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<ulong, (Proposal Proposal, ChunkProposal? Chunk)> _forged = [];
    private readonly HashSet<ulong> _posted = [];

    private Random Random => pipeline.Context.Random;

    private SigningContext Context => pipeline.Genesis.Context;

    internal async Task RunAsync(Func<bool> hasEnded)
    {
        while (!hasEnded())
        {
            await pipeline.Delay(Pause);
            ulong building = pipeline.Timetable.BuildingSlotAt(pipeline.Now) ?? 0;
            if (building > 0 && pipeline.ProposerOf(building) == self && !_forged.ContainsKey(building)
                && Random.Next(3) == 0)
            {
                Forge(building);
            }

            if (pipeline.Setup.Batches is not null && Random.Next(6) == 0)
            {
                await SplitRound();
            }

            await SkipAll(building);
            for (ulong slot = building > 2 ? building - 2 : 0; slot <= building; slot++)
            {
                await SignAll(slot);
            }
        }
    }

    /// <summary>Makes a rival for its slot: a false seal, a chunk on one of the last slots, or an early end.</summary>
    private void Forge(ulong slot)
    {
        int silo = Random.Next(pipeline.Setup.Silos);
        if (!pipeline.Context.Silos[silo].IsAlive)
        {
            return;
        }

        ReplicaView view = pipeline.Replica(silo).View;
        Proposal[] known = [.. view.Views.All.Select(static one => one.Proposal).TakeLast(8)];
        if (known.Length == 0)
        {
            return;
        }

        Proposal previous = Random.Next(2) == 0 ? known[^1] : known[Random.Next(known.Length)];
        CheckpointHeader? below = view.Views.FindHeader(previous.Head);
        if (previous.View.Slot < slot && view.PendingBlocks is [{ Chunk: 0 } shown] && shown.Slot == slot
            && shown.Header.ParentHash == below?.BlockHash && Random.Next(2) == 0)
        {
            (CheckpointHeader header, ChunkProposal chunk) = ForgedChunks.Misdescribing(shown, below, pipeline);
            _forged[slot] = (Proposal.Of(new ViewId(slot, 0), previous.View, [header], isLast: true), chunk);
            pipeline.Invariants.Misdescribed.Add(header.Hash);
        }
        else if (previous.View.Slot < slot && below is not null && view.FindRecent(below.BlockHash) is { } parent
            && Random.Next(4) > 0)
        {
            (CheckpointHeader header, ChunkProposal chunk) = ForgedChunks.SlotOn(parent, below, pipeline, slot);
            _forged[slot] = (Proposal.Of(new ViewId(slot, 0), previous.View, [header], isLast: true), chunk);
            pipeline.Invariants.Censoring += pipeline.Chain.FindLeftBehind(header, below) is null ? 0 : 1;
        }
        else if (ViewId.Max(previous.Next, new ViewId(slot, 0)) is var next && next.Slot == slot)
        {
            _forged[slot] = (Proposal.Empty(next, previous.View, previous.Head), null);
        }

        // With its own grain it contradicts itself; without it, it looks as honest as any.
        if (Random.Next(2) == 0)
        {
            pipeline.Keys.Silent.Add((self, slot));
        }
    }

    private async Task SkipAll(ulong building)
    {
        SkipRange range = new(
            default, building + (ulong)Random.Next(2), Random.Next(2) == 0 ? SkipKind.StandIn : SkipKind.Bonded);
        Skip skip = new(Context, range, SimulatedSignatures.Sign(self, range.MessageOf(Context).Digest));
        spread?.Invoke(skip);
        if (await pipeline.Ask(pipeline.Grains.Slot(building).View()) is { Silos: [_, ..] silos })
        {
            _ = silos[Random.Next(silos.Length)].Feed.Take(FeedStreams.Skips, new FeedItem("", 0, [skip.Encode()]))
                .ContinueWith(static done => done.Exception, TaskScheduler.Current);
        }
    }

    private async Task SignAll(ulong slot)
    {
        (Proposal? forged, ChunkProposal? chunk) = _forged.GetValueOrDefault(slot);
        if (chunk is not null)
        {
            await pipeline.Ask(pipeline.Grains.Chunk(slot, 0).Propose(chunk));
            spread?.Invoke(chunk);
        }

        if (await pipeline.Ask(pipeline.Grains.Slot(slot).View()) is not { } view)
        {
            return;
        }

        Proposal[] proposals =
        [
            .. view.Votes
                .Where(static known => known is not ViewCertificate { IsCommit: true, Proposal.IsLast: false })
                .Select(static known => (known as Ballot)?.Proposal ?? (known as ViewCertificate)?.Proposal)
                .Append(forged).OfType<Proposal>(),
        ];
        List<VotingMessage> signed = [];
        foreach (Proposal proposal in proposals)
        {
            signed.AddRange([BallotFor(proposal, AttestationKind.Vote), BallotFor(proposal, AttestationKind.Commit)]);
        }

        foreach (CheckpointHeader header in proposals.SelectMany(static proposal => proposal.Checkpoints)
            .Append(view.Proposal?.Header).OfType<CheckpointHeader>().Where(one => one.Slot == slot).Distinct().Reverse())
        {
            signed.AddRange([AttestationOf(header, AttestationKind.Executed), AttestationOf(header, AttestationKind.Locked)]);
        }

        signed.ForEach(message => spread?.Invoke(message));
        await pipeline.Ask(pipeline.Grains.Slot(slot).Count([.. signed], null));
        foreach (ChunkNotice notice in view.Chunks)
        {
            await Attest(notice);
        }

        if (forged is { Checkpoints: [var own] } && view.Certificate is { } certificate
            && certificate.CheckpointHash == own.Hash && _posted.Add(slot))
        {
            _ = pipeline.L1.PublishAsync(new CheckpointPublication(
                own, certificate, [chunk!], pipeline.Timetable.EarliestL1Send(slot),
                pipeline.Timetable.AttestationDeadline(slot)));
        }
    }

    private Ballot BallotFor(Proposal proposal, AttestationKind kind) => new(
        Context,
        kind == AttestationKind.Commit,
        proposal,
        pipeline.Sign(self, proposal.StatementOf(kind, pipeline.ProposerOf(proposal.View.Slot))));

    private CheckpointAttestation AttestationOf(CheckpointHeader header, AttestationKind kind)
    {
        Statement statement = new(Duty.CheckpointAttestation(header.Slot, kind), header.Hash);
        CheckpointAttestation vote = new(Context, header.Slot, kind, header.Hash, pipeline.Sign(self, statement), default);

        // It names the blobs that the honest members name, or it could complete no lock.
        return pipeline.Settings.LocksNameBlobs ? WithData(vote) : vote;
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

        // An attestation carries the proposer's signature, which an adopted chunk may lack.
        if ((await pipeline.Ask(grain.Pull()))?.Proposals
            .FirstOrDefault(one => one.Header.Hash == notice.ChunkHash && one.Signature != default) is { } proposal)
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

    /// <summary>Signs two batches for one round.</summary>
    private async Task SplitRound()
    {
        ForgedBatches forged = new(pipeline, self);
        if (await CertifyAsync(forged.Make(forged.Rubbish(0)), forged.Make(forged.Rubbish(1))) is [var first, _])
        {
            pipeline.Invariants.Break($"9: {self} has two certificates in {first.Header.Round}");
        }

        // Two rounds make two lists that are no evidence. Their height is one, so one at most is accepted.
        if (pipeline.Timetable.BuildingSlotAt(pipeline.Now) is { } slot && pipeline.ProposerOf(slot) == self)
        {
            Batch early = forged.List(null);
            await pipeline.Delay(pipeline.Setup.Batches!.Interval);
            if (pipeline.Timetable.BuildingSlotAt(pipeline.Now) == slot
                && await CertifyAsync(early, forged.List(null)) is [_, _])
            {
                pipeline.Invariants.Break($"9: {self} has two first lists in slot {slot}");
            }
        }

        Task<BatchCertificate[]> CertifyAsync(params Batch[] rivals)
        {
            Array.ForEach(rivals, rival => spread?.Invoke(forged.Offer(rival)));
            return forged.CertifyAsync(rivals);
        }
    }
}
