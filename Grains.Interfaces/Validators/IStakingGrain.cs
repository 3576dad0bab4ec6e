namespace Cloud.Grains.Interfaces.Validators;

/// <summary>Pays for the hosted validators of a cluster. There is one, so that one silo picks the nonces.</summary>
[Alias("IStakingGrain")]
public interface IStakingGrain : IGrainWithStringKey
{
    /// <summary>Registers a validator, begins its exit or withdraws its stake, and waits for L1.</summary>
    /// <param name="order">What to do.</param>
    /// <returns>What became of it.</returns>
    [Alias("Execute")]
    [ResponseTimeout("00:15:00")]
    Task<StakingReply> Execute(StakingOrder order);
}
