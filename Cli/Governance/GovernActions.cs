using Cloud.Cli.Funds;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Governance;
using Cloud.Settlement.L1;
using Cloud.Settlement.Withdrawals;
using static Cloud.Settlement.Governance.GovernanceText;

namespace Cloud.Cli.Governance;

/// <summary>Turns what the user asks for into transactions, or refuses it. It sends nothing.</summary>
internal sealed class GovernActions(Terminal terminal, RollupOnL1 rollup, GovernanceState state)
{
    private const string SeeList = "nothing was sent; cloud govern show lists the scheduled changes";

    private (string, Address) Owner => ("owner", state.Owner);

    private (string, Address) Guardian => ("guardian", state.Guardian);

    public async Task<Checked<GovernAction>> ScheduleAsync(GovernedChange change, CancellationToken cancellationToken)
    {
        if (ChangeRules.Check(change, state) is var (cause, remedy))
        {
            return new Refusal(cause, $"nothing was sent; {remedy}");
        }

        L1Call call = state.Calls.Encode(change);
        if (state.Pending.FirstOrDefault(pending => pending.Call.To == call.To && pending.Call.Data == call.Data)
            is { } same)
        {
            return new Refusal($"this change is scheduled already, as {same.Id}", SeeList);
        }

        L1Call? creation = change is GovernedChange.SetVerifier { Provers: { } provers }
            && !await HasCodeAsync(provers.Verifier, cancellationToken)
                ? new L1Call(TokenBridge.Deployer, provers.Creation)
                : null;
        if (creation is not null && !await HasCodeAsync(creation.To, cancellationToken))
        {
            return new Refusal(
                $"L1 lacks the deterministic deployment proxy at {creation.To}, which creates the verifier",
                "nothing was sent; deploy the proxy first, which anyone can");
        }

        // The owner's change works only from inside the list, and the verifier does not exist yet.
        if ((await rollup.CheckRunsAsync(cancellationToken)
            ?? (creation is not null || change is GovernedChange.SetOwner
                ? null
                : await SimulateAsync(call, cancellationToken))) is { } refusal)
        {
            return refusal;
        }

        // The governor remembers executed changes, so an equal one needs another salt.
        Hash256 salt = new(new Settlement.Contracts.AbiTuple().Add(state.Block).Encode());
        Hash256 id = GovernanceCalls.IdOf(call, salt);
        string result = $"{change.Describe()} After {Period(state.Delay)} anyone can execute this: "
            + $"cloud govern execute {id}{Condition(change)}";
        return new GovernAction("the change", state.Calls.Schedule(call, salt, state.Delay), Owner, result)
        {
            Creation = creation,
            Id = id,
        };
    }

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

    private static Refusal NotScheduled(Hash256 id) => new($"no change {id} is scheduled", SeeList);

    private ScheduledChange? Find(Hash256 id) => state.Scheduled.FirstOrDefault(change => change.Id == id);

    private string Condition(GovernedChange change) => change switch
    {
        GovernedChange.SetFork { Fork: var fork } =>
            $" (by {Time(ChangeRules.LastExecutionOf(fork, state))} at the latest)",
        GovernedChange.SetOwner => " (while no other change is scheduled)",
        _ => "",
    };

    private async Task<bool> HasCodeAsync(Address contract, CancellationToken cancellationToken) =>
        !(await rollup.L1.CodeAsync(contract, cancellationToken)).IsEmpty;

    /// <summary>Runs the change in the governor's name, so that a mistake does not show only after the delay.</summary>
    private async Task<Refusal?> SimulateAsync(L1Call call, CancellationToken cancellationToken)
    {
        Simulation simulation =
            await rollup.L1.SimulateAsync(call with { From = state.Calls.Governor }, cancellationToken);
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
