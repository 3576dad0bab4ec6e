using Cloud.Consensus.Attesting;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Consensus.Voting;
using Cloud.Protocol.Proposing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Consensus.Node;

/// <summary>Makes what a validator's grain runs, in a turn of that grain, whose scheduler each keeps.</summary>
/// <remarks>The arguments are what belongs to the validator or the slot. The silo's services supply the rest.</remarks>
internal sealed class MemberDuties(
    IServiceProvider services, RollupSettings rollup, PipelineOptions options, IBatchDuties? batches = null)
{
    internal Member NewMember(Address self, ISigningLedger ledger) => New<Member>(self, ledger);

    internal Voter NewVoter(Address self, ISigningLedger ledger) => New<Voter>(self, ledger);

    internal ProposerDuty NewProposer(Address self, ISigningLedger ledger, ulong slot)
    {
        ParentSearch parents = New<ParentSearch>(slot, self, ledger);
        SlotBuilder builder = batches is null
            ? New<SlotBuilder>(slot, self, parents)
            : New<SlotBuilder>(slot, self, parents, batches.NewProposer(self, ledger, slot));
        return New<ProposerDuty>(
            new ProposerMachine(rollup.Context, rollup.Timetable, slot, options.Proposer), builder,
            New<ProposerSigning>(slot, self, ledger), New<ProposerMessages>(slot), New<SlotPublication>(slot, ledger));
    }

    private T New<T>(params object[] own) => ActivatorUtilities.CreateInstance<T>(services, own);
}
