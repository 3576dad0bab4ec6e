using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Primitives;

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
        if (log.Topics.Length != 4 || log.Topics[0] != ContractArtifact.PublicationFund.Topic("Rewarded") || log.Data.Length != Hash256.Length)
        {
            return null;
        }

        Hash256 number = log.Topics[1];
        return new PublicationReward((ulong)UInt256.FromBigEndian(Hash256.AsSpan(in number)), ContractWord.ToAddress(log.Topics[2]), ContractWord.ToAddress(log.Topics[3]), UInt256.FromBigEndian(log.Data.Span));
    }
}
