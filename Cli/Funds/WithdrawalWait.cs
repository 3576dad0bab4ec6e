using Cloud.Bridge.Withdrawals;
using Cloud.Cli.CommandLine;

namespace Cloud.Cli.Funds;

/// <summary>Decides when waiting for a withdrawal's next step is of no more use.</summary>
/// <param name="session">Both chains and the clock.</param>
internal sealed class WithdrawalWait(BridgeSession session)
{
    private readonly L1Wait _l1 = new(session);
    private readonly Standstill _step = Standstill.OfChain(session.Terminal.Time, session.Rollup.Deployed.Clock);

    /// <summary>Call it at each poll of a withdrawal that waits.</summary>
    /// <exception cref="ChainException">The wait is over, with the cause.</exception>
    public async Task CheckAsync(WithdrawalWay way, CancellationToken cancellationToken)
    {
        _ = await _l1.ReadTimeAsync(cancellationToken).ConfigureAwait(false);
        if (way.Reached < WithdrawalStep.Proven
            && await session.Rollup.CheckRunsAsync(cancellationToken).ConfigureAwait(false) is { } ended)
        {
            throw new ChainException(
                ended with { Remedy = $"its block is never proven; get the funds with {Launcher.Cli} claim" });
        }

        // Every hold but a veto ends at a time on L1's clock.
        if (_step.IsOver((way.Reached, way.Hold)) && way.Hold is null or WithdrawalHold.Veto)
        {
            throw new ChainException(new Refusal(
                $"the withdrawal has not moved for {_step.Minutes} minutes: {way.Next}",
                "it stays valid; check the rollup with cloud doctor, and repeat the command"));
        }
    }
}
