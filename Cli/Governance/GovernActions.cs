using Cloud.Bridge.Tokens;
using Cloud.Cli.Funds;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Upgrades;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Silo.Rollups;
using static Cloud.Deployment.Governance.GovernanceText;

namespace Cloud.Cli.Governance;

/// <summary>Turns what the user asks for into transactions, or refuses it. It sends nothing.</summary>
internal sealed class GovernActions(Terminal terminal, RollupOnL1 rollup, GovernanceState state)
{
    private const string SeeList = "nothing was sent; cloud govern show lists the scheduled changes";

    private (string, Address) Owner => ("owner", state.Owner);

    private (string, Address) Guardian => ("guardian", state.Guardian);

    private (string, Address) Council => ("council", state.Council);

    /// <summary>Plans upgrades of this rollup.</summary>
    public UpgradeActions Upgrades => new(rollup, state, this);

    /// <summary>Schedules a change, or makes it at once in the council's name.</summary>
    /// <param name="change">The change.</param>
    /// <param name="byCouncil">Whether the council makes it.</param>
    /// <param name="code">Contracts that it needs beside the verifiers that it names.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<Checked<GovernAction>> ChangeAsync(
        GovernedChange change, bool byCouncil, IEnumerable<FixedCreation> code, CancellationToken cancellationToken)
    {
        if (((byCouncil ? CheckCouncil() : null) ?? await CheckAsync(change, cancellationToken)) is { } wrong)
        {
            return wrong;
        }

        L1Call call = state.Calls.Encode(change);
        if (!byCouncil
            && state.Pending.FirstOrDefault(pending => pending.Call.To == call.To && pending.Call.Data == call.Data)
                is { } same)
        {
            return new Refusal($"this change is scheduled already, as {same.Id}", SeeList);
        }

        // Anybody can execute two changes in either order.
        if (!byCouncil && change is GovernedChange.SetVerifier && state.Pending.FirstOrDefault(static pending =>
            pending.Changes.OfType<GovernedChange.UpgradeCore>().Any()
            && pending.Changes.OfType<GovernedChange.SetVerifier>().Any()) is { } upgrade)
        {
            return new Refusal(
                $"the scheduled upgrade {upgrade.Id} names the present provers, and could bring them back",
                "nothing was sent; cancel the upgrade, and schedule it again after this change");
        }

        if (!(await FindMissingAsync([.. code, .. VerifiersOf(change)], cancellationToken))
            .TryGet(out FixedCreation[]? missing, out Refusal? refusal))
        {
            return refusal;
        }

        // The owner's change works only from inside the list, and missing code cannot be simulated yet.
        L1Call asRun = call with { From = byCouncil ? state.Council : state.Calls.Governor };
        if ((await rollup.CheckRunsAsync(cancellationToken)
            ?? (missing.Length > 0 || change is GovernedChange.SetOwner
                ? null
                : await SimulateAsync(asRun, cancellationToken))) is { } failure)
        {
            return failure;
        }

        GovernAction action = byCouncil
            ? new GovernAction("the change", call, Council, change.Describe()) { NeedsCreations = missing.Length > 0 }
            : Schedule(change, call);
        return action with
        {
            Creations = missing,
            Risks = RisksOf(change),
            Rehearse = missing.Length > 0 ? token => SimulateAsync(asRun, token) : null,
        };
    }

    /// <summary>Refuses where the council cannot act.</summary>
    public Refusal? CheckCouncil() =>
        !state.Contract.HasRemedies ? new Refusal(
            $"contracts of version {state.Contract.Version} have no council",
            "nothing was sent; the owner adds one with cloud govern upgrade --council")
        : state.Council.IsZero ? new Refusal(
            "the rollup has no council", "nothing was sent; the owner names one with cloud govern schedule council")
        : !state.CouncilMayAct ? new Refusal(
            "the council acts only while a veto stands or the chain is stalled, and has not ended",
            "nothing was sent; on a chain that is well, the owner schedules a change")
        : null;

    public Checked<GovernAction> Hold() => CheckCouncil() is { } refusal ? refusal : new GovernAction(
        "the pause", state.Calls.Pause(), Council, $"Payouts are paused for {Period(state.MaxPause)}.");

    /// <summary>The council can end its pause also after the chain is well again.</summary>
    public Checked<GovernAction> Release() => state.Council.IsZero
        ? CheckCouncil()!
        : new GovernAction("the end of the pause", state.Calls.Unpause(), Council, "Payouts go on.");

    /// <summary>Those of the contracts that L1 lacks.</summary>
    public async Task<Checked<FixedCreation[]>> FindMissingAsync(FixedCreation[] all, CancellationToken token)
    {
        List<FixedCreation> missing = [];
        foreach (FixedCreation creation in all.Distinct())
        {
            if (!await HasCodeAsync(creation.Address, token))
            {
                missing.Add(creation);
            }
        }

        return missing.Count == 0 || await HasCodeAsync(TokenBridge.Deployer, token) ? missing.ToArray() : new Refusal(
            $"L1 lacks the deterministic deployment proxy at {TokenBridge.Deployer}, which creates {missing[0].Name}",
            "nothing was sent; deploy the proxy first, which anyone can");
    }

    /// <summary>Finds what the contracts would refuse, or would take although it defeats a safeguard.</summary>
    public async Task<Refusal?> CheckAsync(GovernedChange change, CancellationToken token)
    {
        if (ChangeRules.Check(change, state) is var (cause, remedy))
        {
            return new Refusal(cause, $"nothing was sent; {remedy}");
        }

        // The contract lets a mistyped address pass.
        foreach (Address validator in change.Parts().OfType<GovernedChange.Eject>().Select(static one => one.Validator))
        {
            if (!await IsStakedAsync(validator, token))
            {
                return new Refusal(
                    $"{validator} is no active validator", "nothing was sent; cloud inspect lists the validators");
            }
        }

        if (!PartyRules.Concern(change))
        {
            return null;
        }

        IL1Client client = rollup.L1.Client;
        GovernanceDetails details =
            await new GovernanceReader(client, rollup.Address).ReadDetailsAsync(state.Block, token);
        (string? fault, string[] risks) =
            PartyRules.Check(change, state, details, !RollupPlan.IsDevelopmentChain(rollup.L1ChainId));
        Address council = change.Parts().OfType<GovernedChange.SetCouncil>().LastOrDefault()?.Council ?? default;
        try
        {
            fault ??= await GuardingParties.IsKeyAsync(client, rollup.L1ChainId, council, token)
                ? $"The council {council} is no contract on this L1, so one key could take all funds."
                : null;
        }
        catch (IOException unanswered)
        {
            return new Refusal(unanswered.Message, "nothing was sent; check --l1");
        }

        if (fault is { } found)
        {
            return new Refusal(found, "nothing was sent; name another party");
        }

        Array.ForEach(risks, terminal.Warn);
        if (!rollup.WeighsProverGas && PartyRules.FindUnweighed(change, state, details) is { } unweighed)
        {
            terminal.Warn(unweighed);
        }

        return null;
    }

    /// <summary>The verifiers that a change names with their provers.</summary>
    public static IEnumerable<FixedCreation> VerifiersOf(GovernedChange change) => change.Parts()
        .Select(static part => part switch
        {
            GovernedChange.SetVerifier { Provers: { } provers } => provers.CreationOf(),
            GovernedChange.SetStandby { Provers: { } provers } =>
                provers.CreationOf() with { Name = "the standby's verifier" },
            _ => null,
        })
        .OfType<FixedCreation>();

    public Checked<GovernAction> Cancel(Hash256 id) => Find(id) is { } change
        ? new GovernAction("the cancellation", state.Calls.Cancel(id), Owner, $"Cancelled: {change.Description}")
        {
            Id = id,
        }
        : NotScheduled(id);

    public Checked<GovernAction> Execute(Hash256 id) => Find(id) switch
    {
        null => NotScheduled(id),
        { } early when state.Time < early.ReadyAt => new Refusal(
            $"the change's delay is not over: it can be executed from {Time(early.ReadyAt)}",
            "nothing was sent; try again then"),
        { } late when state.Time >= late.ExpiresAt => new Refusal(
            $"the change expired at {Time(late.ExpiresAt)}", "nothing was sent; cancel it, and schedule it again"),
        { } change => new GovernAction(
            "the execution", state.Calls.Execute(change.Call, change.Salt), null, $"Executed: {change.Description}")
        {
            Id = id,
        },
    };

    public Checked<GovernAction> Pause() => new GovernAction(
        "the pause", state.Calls.Pause(), Guardian, $"Payouts are paused for {Period(state.MaxPause)}.");

    public Checked<GovernAction> Unpause() =>
        new GovernAction("the end of the pause", state.Calls.Unpause(), Guardian, "Payouts go on.");

    /// <summary>Lowers the seats of the sending key, which needs no owner and no delay.</summary>
    public Checked<GovernAction> LimitSeats(ulong seats) => !state.Contract.HasRemedies
        ? new Refusal(
            $"contracts of version {state.Contract.Version} have no seats",
            "nothing was sent; run cloud govern upgrade first")
        : new GovernAction(
            "the limit", state.Calls.LimitSeats(seats), null, $"The sender can register {seats} more validators.")
        {
            DependsOnSender = true,
            Risks = state.Owner.IsZero ? ["the rollup has no owner, so nobody can give these seats back"] : [],
        };

    private static string[] RisksOf(GovernedChange change) => change switch
    {
        GovernedChange.UpgradeCore or GovernedChange.UpgradePortal =>
        [
            "the storage layout of this code is not checked, and another layout can pay a withdrawal twice; cloud "
            + "govern upgrade installs code whose layout the build has checked",
        ],
        _ => [],
    };

    private static Refusal NotScheduled(Hash256 id) => new($"no change {id} is scheduled", SeeList);

    private GovernAction Schedule(GovernedChange change, L1Call call)
    {
        // The governor remembers executed changes, so an equal one needs another salt.
        Hash256 salt = new(new AbiTuple().Add(state.Block).Encode());
        Hash256 id = GovernanceCalls.IdOf(call, salt);
        string result = $"{change.Describe()} After {Period(state.Delay)} anyone can execute this: "
            + $"cloud govern execute {id}{Condition(change)}";
        return new GovernAction("the change", state.Calls.Schedule(call, salt, state.Delay), Owner, result) { Id = id };
    }

    private ScheduledChange? Find(Hash256 id) => state.Scheduled.FirstOrDefault(change => change.Id == id);

    private string Condition(GovernedChange change) => change switch
    {
        GovernedChange.SetFork { Fork: var fork } =>
            $" (by {Time(ChangeRules.LastExecutionOf(fork, state))} at the latest)",
        GovernedChange.SetOwner => " (while no other change is scheduled)",
        _ => "",
    };

    private async Task<bool> IsStakedAsync(Address validator, CancellationToken token) =>
        (await RegisteredValidator.ReadAsync(rollup.L1.Client, rollup.Address, validator, token))
            .Status is RegistrationStatus.Queued or RegistrationStatus.Active;

    private async Task<bool> HasCodeAsync(Address contract, CancellationToken cancellationToken) =>
        !(await rollup.L1.CodeAsync(contract, cancellationToken)).IsEmpty;

    /// <summary>Runs the change as it will run, so that a mistake does not show only after the delay.</summary>
    private async Task<Refusal?> SimulateAsync(L1Call call, CancellationToken cancellationToken)
    {
        Simulation simulation = await rollup.L1.SimulateAsync(call, cancellationToken);
        if (simulation.Failure is null)
        {
            return null;
        }

        Refusal refusal = GovernRefusals.Of("the change", simulation);
        if (!GovernRefusals.MayPass(simulation))
        {
            return refusal;
        }

        terminal.Warn($"the change could not be checked fully: {refusal.Cause}");
        return null;
    }
}
