using System.Collections.Immutable;
using Cloud.Cli.Funds;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Upgrades;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Governance;

/// <summary>Turns a wish for this release's code into transactions, or refuses it. It sends nothing.</summary>
internal sealed class UpgradeActions(RollupOnL1 rollup, GovernanceState state, GovernActions actions)
{
    /// <summary>Plans the upgrade.</summary>
    /// <param name="typed">What was asked for.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task<Checked<GovernAction>> PlanAsync(Request typed, CancellationToken token)
    {
        if (((typed.ByCouncil ? actions.CheckCouncil() : null) ?? Check(typed)) is { } refused)
        {
            return refused;
        }

        Chain l1 = rollup.L1;
        GovernanceDetails details =
            await new GovernanceReader(l1.Client, rollup.Address).ReadDetailsAsync(state.Block, token);
        RunningCode running =
            await RunningCode.ReadAsync(l1.Client, rollup.L1ChainId, state, details, token);
        CodeUpgrade upgrade = new(running, state, details, WishesOf(typed));
        if (upgrade.Check() is var (cause, remedy))
        {
            return new Refusal(cause, $"nothing was sent; {remedy}");
        }

        if (upgrade.Parameters.ProofWindow == state.ProofWindow && await IsCurrentAsync(running, token))
        {
            return new Refusal(
                "the rollup has this release's code and this proof window already",
                "nothing was sent; cloud govern schedule changes the standby and the council");
        }

        (ImmutableArray<FixedCreation> code, GovernedChange.Together change) = upgrade.Plan();

        // The council cannot change a term, and the code runs without this one.
        change = typed.ByCouncil ? new([.. change.Changes.Where(ReplacesCode)]) : change;
        if (!typed.ByCouncil && FindRival(change) is { } rival)
        {
            return new Refusal(
                $"the scheduled change {rival.Id} replaces the code or the provers too, and one would undo the other",
                "nothing was sent; execute or cancel it first");
        }

        Checked<GovernAction> planned = typed.IsCodeOnly
            ? await DeployOnlyAsync(code, change, token)
            : await actions.ChangeAsync(change, typed.ByCouncil, code, token);
        return planned.TryGet(out GovernAction? action, out _) ? action with { Risks = [.. upgrade.Risks()] } : planned;
    }

    private static bool ReplacesCode(GovernedChange change) =>
        change is GovernedChange.UpgradeCore or GovernedChange.UpgradePortal;

    private Refusal? Check(Request typed) =>
        (typed.ChainId ?? rollup.ChainId) is null ? new Refusal(
            "the new code needs the L2's chain id, which L1 does not tell",
            "nothing was sent; give --chain-id, or the rollup's folder with --data")
        : typed.Remedies is { StandbyProvers.IsEmpty: true, StandbyThreshold: not null } ? new Refusal(
            "--standby-threshold needs --standby-provers", "nothing was sent; name the provers")
        : null;

    private UpgradeWishes WishesOf(Request typed) => new((typed.ChainId ?? rollup.ChainId)!.Value)
    {
        ProofWindow = typed.ProofWindow,
        KeepsRing = typed.ByCouncil,
        Standby = typed.Remedies.Standby is { Provers.IsEmpty: false } provers ? provers : null,
        StandbyDelay = (ulong?)typed.Remedies.StandbyDelay?.TotalSeconds,
        Council = typed.Remedies.Council,
    };

    /// <summary>Anybody can execute two changes in either order.</summary>
    private ScheduledChange? FindRival(GovernedChange change) => state.Pending.FirstOrDefault(pending =>
        pending.Call.Data != state.Calls.Encode(change).Data
        && pending.Changes.Any(part =>
            ReplacesCode(part) || (part is GovernedChange.SetVerifier && !state.Contract.HasRemedies)));

    /// <summary>
    /// Whether all code is this release's. An artifact has zeros for the values that a constructor
    /// sets, so this saves an owner a needless upgrade, and proves nothing to a user.
    /// </summary>
    private async Task<bool> IsCurrentAsync(RunningCode running, CancellationToken token)
    {
        ImmutableDictionary<RollupPart, Address> addresses = running.Contracts.Addresses
            .Add(RollupPart.Core, await CodeBehindAsync(rollup.Address, token))
            .Add(RollupPart.PortalCode, await CodeBehindAsync(running.Contracts.Addresses[RollupPart.Portal], token));
        foreach (RollupPart part in RunningCode.Replaced)
        {
            byte[] own = ContractArtifact.Of(part).Code.Span.ToArray();
            Bytes found = await rollup.L1.CodeAsync(addresses[part], token);
            if (found.Length != own.Length || own.Where((value, at) => value != 0 && value != found.Span[at]).Any())
            {
                return false;
            }
        }

        return state.Contract.Version == RollupCalls.Version;
    }

    private async Task<Address> CodeBehindAsync(Address proxy, CancellationToken token) => ContractWord.ToAddress(
        await rollup.L1.Client.GetStorageAsync(proxy, RunningCode.CodeSlot, BlockTag.Latest, token));

    private async Task<Checked<GovernAction>> DeployOnlyAsync(
        ImmutableArray<FixedCreation> code, GovernedChange change, CancellationToken token)
    {
        const string Next = "repeat the command without --code-only for the change";
        if (await actions.CheckAsync(change, token) is { } wrong)
        {
            return wrong;
        }

        return !(await actions.FindMissingAsync([.. code, .. GovernActions.VerifiersOf(change)], token))
                .TryGet(out FixedCreation[]? missing, out Refusal? refusal) ? refusal
            : missing.Length == 0 ? new Refusal("the code is deployed already", $"nothing was sent; {Next}")
            : new GovernAction("the code", null, null, $"The code is deployed; {Next}.") { Creations = missing };
    }

    /// <summary>The options of <c>cloud govern upgrade</c>.</summary>
    internal sealed record Request(
        ulong? ChainId, uint? ProofWindow, RollupSafeguards Remedies, bool ByCouncil, bool IsCodeOnly);
}
