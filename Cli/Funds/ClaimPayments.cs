using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>Sends the claims of an account after the end of the chain.</summary>
internal static class ClaimPayments
{
    /// <summary>Sends each claim that is not paid yet. One that L1 rejects does not hold up the others.</summary>
    /// <param name="session">The account.</param>
    /// <param name="claims">The portal or the bridge on L1, calldata, and what it pays.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The sum that this run was paid, and the first refusal.</returns>
    public static async Task<(UInt256 Paid, Refusal? Refusal)> SendAsync(
        BridgeSession session,
        IEnumerable<(Address Contract, Bytes Call, UInt256 Amount)> claims,
        CancellationToken cancellationToken)
    {
        const string Remedy = "check --to and repeat the command, which pays nothing twice";
        UInt256 paid = default;
        Refusal? first = null;
        foreach ((Address contract, Bytes data, UInt256 amount) in claims)
        {
            L1Call call = new(contract, data, session.Account);
            Simulation simulation = await session.L1.SimulateAsync(call, cancellationToken).ConfigureAwait(false);
            if (FailureReason.Decode(simulation.Output)?.Name is "AlreadyPaid" or "AlreadyClaimed")
            {
                continue;
            }

            if ((await session.On(session.L1).SendAsync("the claim", call, Remedy, cancellationToken)
                .ConfigureAwait(false)).TryGet(out _, out Refusal? refusal))
            {
                paid += amount;
            }

            first ??= refusal;
        }

        return (paid, first);
    }
}
