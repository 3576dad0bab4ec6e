using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.Settlement.Rewards;

/// <summary>What a fund has paid for a checkpoint.</summary>
/// <param name="Number">Number of the checkpoint.</param>
/// <param name="Publisher">Who posted it.</param>
/// <param name="To">Who has the money: for a validator, whoever gets its stake back.</param>
/// <param name="Amount">Wei.</param>
public sealed record PublicationReward(ulong Number, Address Publisher, Address To, UInt256 Amount)
{
    /// <summary>Reads the fund's event.</summary>
    /// <param name="log">A log of the fund.</param>
    /// <returns>The payment; null for another event.</returns>
    public static PublicationReward? Read(L1Log log)
    {
        ArgumentNullException.ThrowIfNull(log);
        return PublicationFundAbi.RewardedEvent(log.Topics, log.Data) is var (number, publisher, to, amount)
            ? new PublicationReward(number, publisher, to, amount)
            : null;
    }
}
