using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Tests.Support;

/// <summary>The messages that a slot's tally counts.</summary>
internal static class CountedMessages
{
    /// <summary>What a request brings to a slot's tally; nothing for other requests.</summary>
    internal static ImmutableArray<VotingMessage> ToCount(this SimulatedMessage message) =>
        message is { Interface: nameof(ISlotGrain), Method: nameof(ISlotGrain.Count) }
        && message.Argument(0) is ImmutableArray<VotingMessage> messages
            ? messages
            : [];

    /// <summary>A slot's proposer builds and sends its chunks, but proposes none of them.</summary>
    internal static void ProposeNothingIn(this SimulatedPipeline pipeline, ulong slot) =>
        pipeline.RefuseToSign = (validator, duty) =>
            duty.Slot == slot && duty.Attestation == AttestationKind.Vote && validator == duty.Producer;

    /// <summary>Votes for a proposal as its slot's proposer, past the ledger.</summary>
    internal static Task OfferAsync(this SimulatedPipeline pipeline, Proposal proposal)
    {
        Address proposer = pipeline.ProposerOf(proposal.View.Slot);
        pipeline.Invariants.Misbehaving.Add(proposer);
        return pipeline.Grains.Slot(proposal.View.Slot).Count([pipeline.BallotOf(proposer, proposal)], null);
    }
}
