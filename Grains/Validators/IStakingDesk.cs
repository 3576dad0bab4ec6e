using Cloud.Grains.Interfaces.Validators;

namespace Cloud.Grains.Validators;

/// <summary>What a silo of a cluster has to pay for hosted validators with.</summary>
public interface IStakingDesk
{
    /// <summary>Carries an order out. Orders take turns.</summary>
    /// <param name="order">What to do.</param>
    /// <returns>What became of it.</returns>
    Task<StakingReply> ExecuteAsync(StakingOrder order);
}
