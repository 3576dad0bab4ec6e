using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Deployment.Validators;

/// <summary>Asks <see cref="PublicGate"/> about a rollup as L1 has it now.</summary>
internal static class RunningGate
{
    /// <summary>The open points, each with a command that works for this rollup if there is one.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal static async Task<OpenPoint[]> ReadAsync(
        IL1Client l1, GovernanceState state, OwnKeys own, CancellationToken token)
    {
        Address rollup = state.Calls.Rollup;
        GovernanceDetails details =
            await new GovernanceReader(l1, rollup).ReadDetailsAsync(state.Block, token).ConfigureAwait(false);
        (Address payer, bool canPayerStop) = state.Contract.HasRemedies
            ? await ReadPayerAsync(l1, state, token).ConfigureAwait(false)
            : default;
        GuardingParties parties = state.IsSwapped
            ? new(state.Owner, details.StandbyProvers, details.Provers, state.Council)
            : new(state.Owner, details.Provers, details.StandbyProvers, state.Council);
        own = payer.IsZero ? own : own with { Others = [.. own.Others, payer] };
        string first = state.Contract.HasRemedies ? "" : "cloud govern upgrade, and then ";
        return
        [
            .. state.Contract.JudgesVetoes
                ? await ReadNoticeAsync(l1, state, details, token).ConfigureAwait(false)
                : [new(
                    "contracts",
                    $"The contracts have version {state.Contract.Version}, on which one key can end the chain.",
                    "Deploy with this release.",
                    "cloud govern upgrade")],
            .. PublicGate.CheckParties(parties, own, isRenounced: state.Owner.IsZero)
                .Concat(PublicGate.CheckSeats(!details.Terms[RollupTerm.OpenRegistration].IsZero, canPayerStop))
                .Select(point => point with { Command = point.Command is null ? null : first + point.Command }),
        ];
    }

    /// <summary>The point of a rollup whose income still goes to the owner that its data folder knows.</summary>
    internal static OpenPoint[] CheckIncome(GovernanceState state, RollupDeployment rollup) =>
        rollup is { FeeRecipient: null, Owner: { } former } && state.Treasury?.Recipient == former
        && !state.Owner.IsZero && state.Owner != former
            ? [new(
                "former-owner",
                $"The treasury's surplus goes to the former owner {former}.",
                "Give --fee-recipient.",
                "cloud govern schedule recipient ADDRESS. If that account is to keep the income, put the new owner "
                    + "into the field owner of rollup.json, and restart the node")]
            : [];

    /// <summary>The point of a set at its floor that a validator is about to leave.</summary>
    private static async Task<OpenPoint[]> ReadNoticeAsync(
        IL1Client l1, GovernanceState state, GovernanceDetails details, CancellationToken token)
    {
        PinnedViews views = new(l1, state.Calls.Rollup, BlockTag.Of(state.Block), token);
        UInt256 floor = details.Terms[RollupTerm.MinCommittee];
        bool isAtFloor = await views.ReadAsync(RollupAbi.ActiveCount).ConfigureAwait(false) <= floor;
        ulong count = isAtFloor ? await views.ReadAsync(RollupAbi.ValidatorCount).ConfigureAwait(false) : 0;
        for (ulong index = 0; index < count; index++)
        {
            Address validator = await views.ReadAsync(RollupAbi.ValidatorAt(index)).ConfigureAwait(false);
            if (await views.ReadAsync(RollupAbi.NoticeOf(validator)).ConfigureAwait(false) is > 0 and var end)
            {
                return [new(
                    "exit-notice",
                    $"The validator {validator} may leave from {GovernanceText.Time(end)} on, although the set is at "
                        + "its floor.",
                    "Name more validators.",
                    "cloud govern schedule seats ADDRESS N, and then cloud validator register")];
            }
        }

        return [];
    }

    /// <summary>The payer is zero once the code has been upgraded.</summary>
    private static async Task<(Address Payer, bool CanStop)> ReadPayerAsync(
        IL1Client l1, GovernanceState state, CancellationToken token)
    {
        PinnedViews views = new(l1, state.Calls.Rollup, BlockTag.Of(state.Block), token);
        (Address payer, bool isAdmitted, UInt256 seats) =
            await views.ReadAsync(RollupAbi.Registrar).ConfigureAwait(false);
        if (payer.IsZero || isAdmitted)
        {
            return (payer, !payer.IsZero);
        }

        SeatShare share =
            await SeatShare.ReadOfPayerAsync(l1, state.Calls.Rollup, payer, seats, token).ConfigureAwait(false);
        return (payer, share.Seats > 0 && !share.IsTolerated);
    }
}
