using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Settlement.Promises;
using static System.FormattableString;

namespace Cloud.Cli.Challenges;

/// <summary>Tells what a challenge yields: each step when it is done, or all of them in one JSON document.</summary>
internal sealed class ChallengeReport(Terminal terminal, SignedPromise promise, bool isDryRun, bool isJson)
{
    private readonly List<Deed> _deeds = [];
    private readonly List<string> _reasons = [];
    private readonly List<string> _failures = [];
    private string _fate = "";

    /// <summary>Says what has become of the promise.</summary>
    public void Begin(string fate)
    {
        _fate = fate;
        Say(Invariant($"{promise.Proof.Transaction} was {promise.Status} in slot {promise.Slot}"));
        Say(fate);
    }

    /// <summary>Adds a step.</summary>
    public void Add(ChallengeStep step)
    {
        switch (step)
        {
            case ChallengeStep.Slashed slashed:
                Add(
                    new Deed("slash", promise.Slot, slashed.Expense, slashed),
                    $"{slashed.Validator} {(isDryRun ? "would lose" : "loses")} {EtherAmount.Text(slashed.Penalty)}, "
                    + $"of which you get {EtherAmount.Text(slashed.Reward)}: it {slashed.Fault}");
                break;
            case ChallengeStep.Called called:
                Add(
                    new Deed("call", called.Slot, called.Expense, null),
                    Invariant($"{(isDryRun ? "would call" : "called")} for the checkpoint of slot {called.Slot}. ")
                    + "L1 reserves its place; if a proposer takes that place, challenge again");
                break;
            case ChallengeStep.Posted posted:
                Add(
                    new Deed("post", posted.Slot, posted.Expense, null),
                    Invariant($"{(isDryRun ? "would post" : "posted")} the checkpoint of slot {posted.Slot}")
                    + (isDryRun && posted.Slot < promise.Slot ? ", and then those up to the promise's" : "")
                    + "; its blobs cost extra");
                break;
            case ChallengeStep.Fruitless fruitless:
                _reasons.Add(fruitless.Reason);
                Say(fruitless.Reason);
                break;
            case ChallengeStep.Failed failed:
                _failures.Add(failed.Reason);
                terminal.Fail(failed.Reason, "try again; what is on L1 already is never sent twice");
                break;
            default:
                throw new InvalidOperationException("A step of an unknown kind.");
        }
    }

    /// <summary>Gives the sums.</summary>
    /// <returns>The exit code.</returns>
    public int End()
    {
        UInt256 penalty = Sum(static deed => deed.Slashed?.Penalty ?? default);
        UInt256 reward = Sum(static deed => deed.Slashed?.Reward ?? default);
        UInt256 cost = Sum(static deed => deed.Expense.Wei);
        ulong gas = (ulong)Sum(static deed => deed.Expense.Gas);
        Say(_deeds.Count == 0
            ? "the challenge yields nothing"
            : $"in all: {EtherAmount.Text(penalty)} slashed, {EtherAmount.Text(reward)} for you, "
                + Invariant($"{gas} gas for {EtherAmount.Text(cost)}{(isDryRun ? "; nothing was sent" : "")}"));
        if (isJson)
        {
            terminal.Json(new
            {
                transaction = promise.Proof.Transaction.ToString(),
                promise.Status,
                promise.Slot,
                fate = _fate,
                dryRun = isDryRun,
                actions = _deeds.Select(static deed => new
                {
                    deed.Action,
                    deed.Slot,
                    validator = deed.Slashed?.Validator.ToString(),
                    fault = deed.Slashed?.Fault,
                    penaltyWei = deed.Slashed?.Penalty.ToString(),
                    rewardWei = deed.Slashed?.Reward.ToString(),
                    deed.Expense.Gas,
                    costWei = deed.Expense.Wei.ToString(),
                    l1Transaction = deed.Expense.Transaction?.ToString(),
                }),
                penaltyWei = penalty.ToString(),
                rewardWei = reward.ToString(),
                gas,
                costWei = cost.ToString(),
                reasons = _reasons,
                failures = _failures,
            });
        }

        return _failures.Count > 0 ? ExitCode.Unusable : _deeds.Count > 0 ? ExitCode.Right : ExitCode.Wrong;
    }

    private void Add(Deed deed, string text)
    {
        _deeds.Add(deed);
        Say(Invariant($"{text} ({deed.Expense.Gas} gas")
            + (deed.Expense.Transaction is { } sent ? $", L1 transaction {sent})" : ")"));
    }

    private UInt256 Sum(Func<Deed, UInt256> part) => _deeds.Aggregate(UInt256.Zero, (sum, deed) => sum + part(deed));

    private void Say(string line)
    {
        if (!isJson)
        {
            terminal.Say(line);
        }
    }

    private sealed record Deed(string Action, ulong Slot, L1Expense Expense, ChallengeStep.Slashed? Slashed);
}
