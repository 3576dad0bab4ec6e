using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Support;

/// <summary>Members in whose place a test signs.</summary>
internal static class Withholding
{
    /// <summary>A slot's proposer proposes nothing of its own accord: the test proposes in its place.</summary>
    internal static Address Withhold(this SimulatedPipeline pipeline, ulong slot)
    {
        Address proposer = pipeline.ProposerOf(slot);

        // What the test signs is not in its ledger: signing itself again later, it contradicts that.
        pipeline.Invariants.Misbehaving.Add(proposer);
        pipeline.RefuseToSign = (validator, duty) => validator == proposer && duty.Slot == slot
            && (duty.Kind is MessageKind.Flashblock or MessageKind.ChunkProposal
                || duty.Attestation == AttestationKind.Vote);
        return proposer;
    }

    /// <summary>A key's vote or commit, signed past its ledger.</summary>
    internal static Ballot BallotOf(
        this SimulatedPipeline pipeline, Address key, Proposal proposal, bool isCommit = false)
    {
        AttestationKind kind = isCommit ? AttestationKind.Commit : AttestationKind.Vote;
        Statement statement = proposal.StatementOf(kind, pipeline.ProposerOf(proposal.View.Slot));
        return new Ballot(pipeline.Genesis.Context, isCommit, proposal, pipeline.Sign(key, statement));
    }

    /// <summary>Gives the tallies a slot of one chunk, with its proposer's vote.</summary>
    internal static async Task ProposeAsync(
        this SimulatedPipeline pipeline, CheckpointHeader header, ChunkProposal chunk, ViewId? previous)
    {
        Proposal proposal = Proposal.Of(new ViewId(header.Slot, 0), previous, [header], isLast: true);
        await pipeline.Grains.Chunk(header.Slot, 0).Propose(chunk);
        await pipeline.Grains.Slot(header.Slot)
            .Count([pipeline.BallotOf(pipeline.ProposerOf(header.Slot), proposal)], null);
    }
}
