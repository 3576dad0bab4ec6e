using Cloud.Bridge.Withdrawals;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.L1.Client;
using Cloud.Settlement.Following;

namespace Cloud.Cli.Funds;

/// <summary>Proves and pays withdrawals against the last state of a chain that has ended, without an L2 node.</summary>
/// <param name="session">The account that pays the fees.</param>
/// <param name="portal">The rollup's portal.</param>
/// <param name="last">The last checkpoint, with its header and state.</param>
internal sealed class ClaimWithdrawals(BridgeSession session, Address portal, FollowedCheckpoint last)
{
    private const string Repeat = "repeat the command, which pays nothing twice";

    private readonly PortalReader _portal = new(session.L1.Client, portal);

    /// <summary>Whether to wait for a payment however long it takes.</summary>
    public bool Waits { get; init; }

    /// <summary>Who gets the account's ether that a receiver rejects; null for nobody.</summary>
    public Address? RedirectTo { get; init; }

    /// <summary>Takes each withdrawal as far as it goes. One that L1 rejects does not hold up the others.</summary>
    /// <returns>What became of those that were not paid before.</returns>
    public async Task<IReadOnlyList<Result>> RunAsync(
        IEnumerable<Withdrawal> withdrawals, CancellationToken cancellationToken)
    {
        List<Result> results = [];
        List<Withdrawal> proven = [];

        // All proofs come first, so that the delays run side by side.
        foreach (Withdrawal withdrawal in withdrawals)
        {
            WithdrawalStage stage = await FindStageAsync(withdrawal, cancellationToken).ConfigureAwait(false);
            if (await ProveAsync(withdrawal, stage, cancellationToken).ConfigureAwait(false) is { } refusal)
            {
                results.Add(new Result(withdrawal, null, refusal));
            }
            else if (stage is not WithdrawalStage.Paid)
            {
                proven.Add(withdrawal);
            }
        }

        foreach (Withdrawal withdrawal in proven)
        {
            results.Add(await PayAsync(withdrawal, cancellationToken).ConfigureAwait(false));
        }

        return results;
    }

    private async Task<Refusal?> ProveAsync(
        Withdrawal withdrawal, WithdrawalStage stage, CancellationToken cancellationToken)
    {
        AccountProof proof = WithdrawalsInFlight.Prove(last.State!, withdrawal.Hash)!;
        if (stage is WithdrawalStage.Waiting)
        {
            Bytes propose =
                PortalCalls.ProposeOutput(last.Posted.Number, last.Posted.Record, last.Header!, proof.Nodes);
            Refusal? refusal = await SendAsync("the last state's output", propose, cancellationToken)
                .ConfigureAwait(false);

            // Another claim may have been first.
            stage = await FindStageAsync(withdrawal, cancellationToken).ConfigureAwait(false);
            if (stage is WithdrawalStage.Waiting)
            {
                return refusal ?? new Refusal("L1 does not show the last state's output yet", Repeat);
            }
        }

        if (stage is not WithdrawalStage.Provable provable)
        {
            return null;
        }

        WithdrawalOutput output =
            new(provable.Output, last.LastBlock.Number, last.LastBlock.StateRoot, proof.StorageRoot, last.BlockHash);
        Bytes prove = PortalCalls.Prove(withdrawal, output, proof.Storage[0].Nodes);
        return await SendAsync("a withdrawal's proof", prove, cancellationToken).ConfigureAwait(false);
    }

    private async Task<Result> PayAsync(Withdrawal withdrawal, CancellationToken cancellationToken)
    {
        WithdrawalStage stage = await FindStageAsync(withdrawal, cancellationToken).ConfigureAwait(false);
        while (stage is WithdrawalStage.Delayed delayed)
        {
            if (!await L1Wait.UntilAsync(session, delayed.PayableAt, Waits, cancellationToken).ConfigureAwait(false))
            {
                return new Result(withdrawal, delayed, null);
            }

            stage = await FindStageAsync(withdrawal, cancellationToken).ConfigureAwait(false);
        }

        if (stage is WithdrawalStage.Paid)
        {
            return new Result(withdrawal, null, null);
        }

        bool mayRedirect = withdrawal.Sender == session.Account;
        L1Call delivery = new(portal, PortalCalls.Deliver(withdrawal), session.Account);
        Address? redirectTo = mayRedirect && RedirectTo is not null
            && (await session.L1.SimulateAsync(delivery, cancellationToken).ConfigureAwait(false)).Failure is not null
                ? RedirectTo
                : null;
        WithdrawalPayment payment = new(session, portal, withdrawal) { RedirectTo = redirectTo, Waits = Waits };
        string remedy =
            mayRedirect ? $"its sender gets the ether with: {Launcher.Cli} claim --redirect ADDRESS" : Repeat;
        Refusal? refusal = await payment.SendAsync(remedy, cancellationToken).ConfigureAwait(false);
        return new Result(withdrawal, null, refusal) { RedirectedTo = redirectTo };
    }

    private async Task<WithdrawalStage> FindStageAsync(Withdrawal withdrawal, CancellationToken cancellationToken) =>
        await _portal.FindStageAsync(withdrawal.Hash, last.LastBlock.Number, cancellationToken)
                .ConfigureAwait(false);

    private async Task<Refusal?> SendAsync(string purpose, Bytes data, CancellationToken cancellationToken) =>
        (await session.On(session.L1).SendAsync(purpose, new L1Call(portal, data), Repeat, cancellationToken)
            .ConfigureAwait(false)).TryGet(out _, out Refusal? refusal) ? null : refusal;

    /// <summary>What became of a withdrawal. It is paid where it neither waits nor was refused.</summary>
    /// <param name="Withdrawal">The withdrawal.</param>
    /// <param name="Delay">What its payment waits for.</param>
    /// <param name="Refusal">Why a step failed.</param>
    internal sealed record Result(Withdrawal Withdrawal, WithdrawalStage.Delayed? Delay, Refusal? Refusal)
    {
        /// <summary>Who gets the ether in place of its receiver.</summary>
        public Address? RedirectedTo { get; init; }
    }
}
