using Cloud.Grains.Interfaces.Validators;
using Orleans.Concurrency;

namespace Cloud.Grains.Validators;

/// <summary>Brings the orders of all gateways to one silo.</summary>
[Reentrant]
internal sealed class StakingGrain(IStakingDesk desk) : Grain, IStakingGrain
{
    public Task<StakingReply> Execute(StakingOrder order) => Task.Run(() => desk.ExecuteAsync(order));
}
