using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Committees;
using Cloud.Protocol.Committees;

namespace Cloud.Grains.Committees;

/// <summary>Gives all silos one source's answer. It keeps none, so that a restarted silo sees a new draw.</summary>
internal sealed class CommitteeGrain(ICommitteeSource source, RollupSettings rollup) : Grain, ICommitteeGrain
{
    public async Task<CommitteeView?> Get() =>
        GrainKeys.TryReadNumber(this.GetPrimaryKeyString(), out Address of, out ulong epoch)
        && of == rollup.Context.Rollup && await source.GetAsync(epoch) is Committee committee
            ? CommitteeView.Of(committee)
            : null;
}
