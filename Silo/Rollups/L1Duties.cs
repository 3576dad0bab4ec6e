using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Work;
using Cloud.Replica.Node;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rewards;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Silo.Health;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>What somebody has to do on L1 for a rollup, by what L1 alone shows: draw committees, remove bad checkpoints, prove epochs; bring evidence of contradictory signatures there, and locked checkpoints that their proposers have not posted.</summary>
public sealed partial class L1Duties : HostedDuties
{
    private readonly Prover _prover;
    private readonly Keeper _keeper;
    private readonly ReplicaNode _replica;
    private readonly EvidenceDuty _evidence;
    private readonly LockDuties? _locks;
    private readonly RewardCollector? _rewards;
    private readonly OutputProposer? _outputs;
    private readonly Func<bool> _isDuty;
    private readonly PollTimes _polls;
    private readonly ILogger<L1Duties> _logger;
    private readonly RollupL1 _l1;
    private readonly ProvingAlarms _proving;

    internal L1Duties(
        Prover prover,
        Keeper keeper,
        ReplicaNode replica,
        EvidenceDuty evidence,
        LockDuties? locks,
        RewardCollector? rewards,
        OutputProposer? outputs,
        Func<bool> isDuty,
        TimeSpan poll,
        TimeProvider time,
        ILogger<L1Duties> logger,
        AlarmRegistry alarms,
        RollupL1 l1,
        DutyRunner runner)
        : base(runner)
    {
        _prover = prover;
        _keeper = keeper;
        _replica = replica;
        _evidence = evidence;
        _locks = locks;
        _rewards = rewards;
        _outputs = outputs;
        _isDuty = isDuty;
        _polls = new PollTimes(poll, time);
        _logger = logger;
        _l1 = l1;
        _proving = new ProvingAlarms(alarms);
    }

    /// <summary>How far the prover has held the chain against L1 and its blobs.</summary>
    public FollowerProgress Followed => _prover.Follower.Progress;

    /// <summary>Whether the prover runs also while another silo has the other duties.</summary>
    internal bool ProvesAlways { get; init; }

    /// <summary>Whether this installation now sends what others could send too, see <see cref="UpkeepTurn"/>.</summary>
    internal Func<WatcherView, bool> HasUpkeepTurn { get; init; } = static _ => true;

    /// <summary>Knows whether a veto stands; null where the contract has none.</summary>
    internal ProvingMonitor? Monitor { get; init; }

    /// <inheritdoc/>
    /// <remarks>Each duty has a loop of its own, so a prover that waits for blobs holds up no committee.</remarks>
    private protected override IEnumerable<DutyLoop> Loops() =>
    [
        new(new DutyKind("prove"), ProveAsync, _l1.Watcher.WaitForPollAsync) { Alarm = NodeAlarms.L1DutiesFailed },
        OnDuty("upkeep", KeepUpAsync),
        L1Loops.AfterEachPoll("post-outputs", _l1, PostOutputAsync),

        // These wait for no turn: a member that is not drawn has none, and may be the only one with the evidence.
        OnDuty("send-evidence", _evidence.StepAsync),
        OnDuty("collect-rewards", CollectAsync),
        OnDuty("post-late", PostLockedAsync) with { Pause = _polls.NextAsync },
    ];

    private DutyLoop OnDuty(string name, Func<WatcherView, CancellationToken, Task> step) =>
        L1Loops.AfterEachPoll(name, _l1, (view, token) => _isDuty() ? step(view, token) : Task.CompletedTask);

    private Task PostLockedAsync(WatcherView view, CancellationToken cancellationToken) =>
        _locks?.StepAsync(view, cancellationToken) ?? Task.CompletedTask;

    private async Task ProveAsync(CancellationToken cancellationToken)
    {
        // Somebody does it once; the others follow, so that they know what there is to do when it is their turn.
        ProverStep step = _isDuty() || ProvesAlways
            ? await _prover.StepAsync(cancellationToken).ConfigureAwait(false)
            : new ProverStep(await _prover.Follower.StepAsync(cancellationToken).ConfigureAwait(false), null, 0, null, null);
        foreach (FollowerEvent found in step.Events)
        {
            if (found is not (FollowerEvent.Followed or FollowerEvent.Finalized))
            {
                LogFound(found.ToString());
            }
        }

        if (step.Submitted is { } submitted)
        {
            LogProof(step.Statement!.To, submitted.GetType().Name);
        }

        foreach (ProverTransaction sent in step.Sent)
        {
            LogSent(sent.Action == ProverAction.Veto ? LogLevel.Error : LogLevel.Information, sent);
        }

        if (step.Problem is { } problem)
        {
            LogProblem(problem);
        }

        _proving.Observe(step, Followed.L1Block, _prover.Follower.View?.State.Pending.Number);
        _keeper.Learn(step.Events);
        _outputs?.Learn(_prover.Follower, step.Events);
    }

    private async Task KeepUpAsync(WatcherView view, CancellationToken cancellationToken)
    {
        if (!HasUpkeepTurn(view))
        {
            return;
        }

        List<KeeperAction> actions = [.. await _keeper.TickAsync(view, cancellationToken).ConfigureAwait(false)];
        if (await _replica.FindAwaitingDepositAsync(view.State.Inbox).ConfigureAwait(false) is { } waiting
            && await _keeper.DisplaceAsync(view, waiting.Hash, cancellationToken).ConfigureAwait(false) is { } deposit)
        {
            actions.Add(deposit);
        }

        if (Monitor?.Present is { Terms.Contract.HasRemedies: true, Newest.IsVetoed: true }
            && await _keeper.RevokeAsync(FindRecord, view, cancellationToken).ConfigureAwait(false) is { } revocation)
        {
            actions.Add(revocation);
        }

        foreach (KeeperAction action in actions)
        {
            if (action.Outcome is SenderOutcome.Mined)
            {
                LogDuty(action.Duty);
            }
            else
            {
                LogDutyFailed(action.Duty, action.Outcome.Describe());
            }
        }
    }

    private CheckpointRecord FindRecord(ulong number) =>
        (number == 0 ? _l1.Watcher.Genesis : _l1.Watcher.FindCheckpoint(number)?.Posted)?.Record
        ?? throw new IOException($"The node has not read the event of checkpoint {number}, the last below a veto.");

    private async Task PostOutputAsync(WatcherView view, CancellationToken cancellationToken)
    {
        if (_outputs is not null && _isDuty() && HasUpkeepTurn(view)
            && await _outputs.TickAsync(view, cancellationToken).ConfigureAwait(false) is var (number, outcome))
        {
            LogOutput(number, outcome.GetType().Name);
        }

        // Off duty nothing ticks, so the alarm is left to the process that has the duty.
        _proving.ObserveOutput(_isDuty() ? _outputs?.FindMissed(view) : null);
    }

    private async Task CollectAsync(WatcherView view, CancellationToken cancellationToken)
    {
        if (_rewards is null || await _rewards.TickAsync(view, cancellationToken).ConfigureAwait(false) is not var (paid, problem))
        {
            return;
        }

        foreach (PublicationReward reward in paid)
        {
            string amount = EtherAmount.Text(reward.Amount);
            LogRewarded(reward.Number, amount, reward.To);
        }

        if (problem is not null)
        {
            LogNotRewarded(problem);
        }
    }

    [LoggerMessage(2, LogLevel.Information, "Derivation from L1 found: {Found}")]
    private partial void LogFound(string found);

    [LoggerMessage(3, LogLevel.Information, "The proof up to checkpoint {To}: {Outcome}")]
    private partial void LogProof(ulong to, string outcome);

    [LoggerMessage(4, LogLevel.Warning, "The prover failed: {Problem}")]
    private partial void LogProblem(string problem);

    [LoggerMessage(EventId = 30, Message = "{Sent}")]
    private partial void LogSent(LogLevel level, ProverTransaction sent);

    [LoggerMessage(5, LogLevel.Debug, "Done on L1: {Duty}")]
    private partial void LogDuty(string duty);

    [LoggerMessage(6, LogLevel.Warning, "Not done on L1: {Duty}: {Outcome}")]
    private partial void LogDutyFailed(string duty, string outcome);

    [LoggerMessage(10, LogLevel.Information, "The withdrawals up to checkpoint {Number}, for the portal: {Outcome}")]
    private partial void LogOutput(ulong number, string outcome);

    [LoggerMessage(11, LogLevel.Information, "The fund has paid {Amount} for checkpoint {Number} to {To}")]
    private partial void LogRewarded(ulong number, string amount, Address to);

    [LoggerMessage(12, LogLevel.Warning, "The fund has not paid for all checkpoints of this installation: {Problem}")]
    private partial void LogNotRewarded(string problem);
}
