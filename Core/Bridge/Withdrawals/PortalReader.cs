using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Asks the portal on L1 where a withdrawal stands.</summary>
public sealed class PortalReader
{
    private readonly IL1Client _l1;
    private readonly Address _portal;

    /// <summary>Makes a reader.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="portal">The portal of the rollup.</param>
    public PortalReader(IL1Client l1, in Address portal)
    {
        ArgumentNullException.ThrowIfNull(l1);
        _l1 = l1;
        _portal = portal;
    }

    /// <summary>Where a withdrawal stands.</summary>
    /// <param name="withdrawal">Its hash.</param>
    /// <param name="block">Its L2 block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The stage.</returns>
    public async Task<WithdrawalStage> FindStageAsync(
        Hash256 withdrawal, ulong block, CancellationToken cancellationToken = default)
    {
        if (await AskAsync(PortalAbi.FinalizedWithdrawals(withdrawal), cancellationToken).ConfigureAwait(false) == true)
        {
            return new WithdrawalStage.Paid();
        }

        Waits waits = await FindWaitsAsync(withdrawal, cancellationToken).ConfigureAwait(false);
        if (waits.DelayedUntil == 0 || waits.IsVetoed)
        {
            return await AskAsync(PortalAbi.GetL2OutputIndexAfter(block), cancellationToken).ConfigureAwait(false)
                is { } index
                ? new WithdrawalStage.Provable(index)
                : new WithdrawalStage.Waiting { IsVetoed = waits.IsVetoed };
        }

        return waits.StageAt((await _l1.GetHeadAsync(cancellationToken).ConfigureAwait(false)).Timestamp);
    }

    /// <summary>An output as the portal keeps it.</summary>
    /// <param name="output">Its place.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its root, and the last L2 block that it has; null where there is none.</returns>
    public async Task<(Hash256 Root, ulong Block)?> FindOutputAsync(
        ulong output, CancellationToken cancellationToken = default)
    {
        Solidity.Output? found = await AskAsync(PortalAbi.GetL2Output(output), cancellationToken).ConfigureAwait(false);
        return found is { } kept ? (kept.OutputRoot, kept.L2BlockNumber) : null;
    }

    /// <summary>The newest output below every veto, as <see cref="FindOutputAsync"/> gives it; null for none.</summary>
    internal async Task<(Hash256 Root, ulong Block)?> FindNewestOutputAsync(CancellationToken token)
    {
        ulong count = await CountOutputsAsync(token).ConfigureAwait(false);
        return count == 0 ? null
            : await FindOutputAsync(count - 1, token).ConfigureAwait(false);
    }

    /// <summary>How many outputs the portal has.</summary>
    internal async Task<ulong> CountOutputsAsync(CancellationToken cancellationToken) =>
        await AskAsync(PortalAbi.NextOutputIndex, cancellationToken).ConfigureAwait(false) ?? 0;

    private async Task<Waits> FindWaitsAsync(Hash256 withdrawal, CancellationToken token)
    {
        if (await AskAsync(PortalAbi.WaitsOf(withdrawal), token).ConfigureAwait(false) is { } waits)
        {
            return new Waits(waits.DelayedUntil, waits.ChallengedUntil, waits.PausedUntil, waits.IsVetoed);
        }

        // A portal without vetoes lacks the function, and has only the delay.
        if (await AskAsync(PortalAbi.ProvenWithdrawals(withdrawal), token).ConfigureAwait(false)
            is not { Timestamp: > 0 and var time })
        {
            return new Waits(0);
        }

        return new Waits(time + (await AskAsync(PortalAbi.FinalizationPeriodSeconds, token)
            .ConfigureAwait(false) ?? 0));
    }

    /// <summary>What a view of the portal returns; null where it reverts.</summary>
    private async Task<T?> AskAsync<T>(ContractView<T> view, CancellationToken token)
        where T : struct =>
        await _l1.CallAsync(new L1Call(_portal, view.Data), BlockTag.Latest, token).ConfigureAwait(false)
            is CallOutcome.Returned returned
            ? view.Read(returned.Data)
                ?? throw new L1Exception(new L1Failure.BadReply(_l1.Endpoint, "eth_call", $"{_portal} is no portal"))
            : null;

    /// <summary>The portal's struct of this name. Times are Unix seconds, and the first is 0 before a proof.</summary>
    private sealed record Waits(
        ulong DelayedUntil, ulong ChallengedUntil = 0, ulong PausedUntil = 0, bool IsVetoed = false)
    {
        public WithdrawalStage StageAt(ulong now)
        {
            ulong end = Math.Max(DelayedUntil, Math.Max(ChallengedUntil, PausedUntil));
            WithdrawalHold hold = end == DelayedUntil ? WithdrawalHold.Delay
                : end == ChallengedUntil ? WithdrawalHold.Challenge
                : WithdrawalHold.Pause;
            return now >= end
                ? new WithdrawalStage.Payable()
                : new WithdrawalStage.Delayed(DateTimeOffset.FromUnixTimeSeconds((long)end)) { Hold = hold };
        }
    }
}
