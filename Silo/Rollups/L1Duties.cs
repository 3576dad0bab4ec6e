using System.Diagnostics.Metrics;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Settlement.Keeping;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rewards;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Cloud.Settlement.Withdrawals;
using Cloud.Settlement.Work;
using Cloud.Silo.Health;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>What somebody has to do on L1 for a rollup, by what L1 alone shows: draw committees, remove bad checkpoints, prove epochs; bring evidence of contradictory signatures there, and locked checkpoints that their proposers have not posted.</summary>
public sealed partial class L1Duties : BackgroundService
{
    private readonly Prover _prover;
    private readonly Keeper _keeper;
    private readonly EvidenceSender _evidence;
    private readonly LockDuties? _locks;
    private readonly RewardCollector? _rewards;
    private readonly OutputProposer? _outputs;
    private readonly RollupGrains _grains;
    private readonly Counter<long> _steps;
    private readonly Func<bool> _isDuty;
    private readonly PollTimes _polls;
    private readonly ILogger<L1Duties> _logger;
    private readonly AlarmRegistry _alarms;
    private readonly RollupL1 _l1;
    private readonly ProvingAlarms _proving;

    private Hash256 _asked;

    internal L1Duties(
        Prover prover, Keeper keeper, EvidenceSender evidence, LockDuties? locks, RewardCollector? rewards, OutputProposer? outputs, RollupGrains grains, IMeterFactory meters, Func<bool> isDuty, TimeSpan poll, TimeProvider time, ILogger<L1Duties> logger,
        AlarmRegistry alarms,
        RollupL1 l1)
    {
        _prover = prover;
        _keeper = keeper;
        _evidence = evidence;
        _locks = locks;
        _rewards = rewards;
        _outputs = outputs;
        _grains = grains;
        Meter meter = meters.Create(MeterName);
        _steps = meter.CreateCounter<long>("preconf.evidence.sent", "{attempt}", "Evidence brought to L1, by what became of it: punished, delayed or useless");
        meter.CreateObservableGauge("preconf.evidence.waiting", () => _evidence.Waiting, "{fault}", "Faults that the contract can still take stake for");
        _isDuty = isDuty;
        _polls = new PollTimes(poll, time);
        _logger = logger;
        _alarms = alarms;
        _l1 = l1;
        _proving = new ProvingAlarms(alarms);
    }

    private const string MeterName = "PreconfCloud.L1Duties";

    /// <summary>How far the chain is rebuilt from L1 and blobs alone. Its state root is an independent check of the replica's.</summary>
    public FollowerProgress Followed => _prover.Follower.Progress;

    /// <summary>Whether the prover runs also while another silo has the other duties.</summary>
    internal bool ProvesAlways { get; init; }

    /// <inheritdoc/>
    /// <remarks>Locked checkpoints have a loop of their own: the chain waits for them, and not for a proof.</remarks>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        RepeatAsync("Proving, committee selection or evidence", "", StepAsync, AwaitL1Async, stoppingToken),
        RepeatAsync("Late publication", "late publication", PostLockedAsync, _polls.NextAsync, stoppingToken));

    /// <summary>The next step must see the transactions that this one sent, or it would send them again.</summary>
    private Task AwaitL1Async(CancellationToken cancellationToken) => _l1.Watcher.WaitForPollAsync(cancellationToken);

    private async Task RepeatAsync(
        string duty,
        string subject,
        Func<CancellationToken, Task> step,
        Func<CancellationToken, Task> pause,
        CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await step(stoppingToken).ConfigureAwait(false);
                _alarms.Clear(NodeAlarms.L1DutiesFailed, subject);
            }
            catch (Exception exception) when (exception is not OperationCanceledException)
            {
                string cause = $"{duty} failed with {exception.GetType().Name}.";
                _alarms.Raise(NodeAlarms.L1DutiesFailed, cause, subject, exception: exception);
            }

            await pause(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task PostLockedAsync(CancellationToken cancellationToken) => _locks is not null && _isDuty() && _l1.View is { } view
        ? _locks.StepAsync(view, cancellationToken)
        : Task.CompletedTask;

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        // Somebody does it once; the others follow, so that they know what there is to do when it is their turn.
        bool isDuty = _isDuty();
        ProverStep step = isDuty || ProvesAlways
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
        if (isDuty && _prover.Follower.View is { } view)
        {
            foreach (KeeperAction action in await _keeper.TickAsync(view, cancellationToken).ConfigureAwait(false))
            {
                if (action.Outcome is SenderOutcome.Mined)
                {
                    LogDuty(action.Duty);
                }
                else
                {
                    LogDutyFailed(action.Duty, action.Outcome.ToString());
                }
            }

            if (_outputs is not null && await _outputs.TickAsync(_prover.Follower, cancellationToken).ConfigureAwait(false) is var (number, outcome))
            {
                LogOutput(number, outcome.GetType().Name);
            }

            await PunishAsync(view, cancellationToken).ConfigureAwait(false);
            await CollectAsync(view, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task CollectAsync(WatcherView view, CancellationToken cancellationToken)
    {
        if (_rewards is null || await _rewards.TickAsync(view, cancellationToken).ConfigureAwait(false) is not var (paid, problem))
        {
            return;
        }

        foreach (PublicationReward reward in paid)
        {
            LogRewarded(reward.Number, reward.Amount, reward.To);
        }

        if (problem is not null)
        {
            LogNotRewarded(problem);
        }
    }

    /// <summary>The slasher's evidence is asked for once in each block of L1.</summary>
    private async Task PunishAsync(WatcherView view, CancellationToken cancellationToken)
    {
        if (view.Head.Hash != _asked)
        {
            foreach (FaultView fault in await _grains.Slasher().Faults().WaitAsync(cancellationToken).ConfigureAwait(false))
            {
                if (Evidence.Decode(fault.Evidence) is Decoded<Evidence>.Ok { Value: { } evidence })
                {
                    _evidence.Learn(fault.Offender, evidence);
                }
            }

            _asked = view.Head.Hash;
        }

        EvidenceStep? step = await _evidence.TickAsync(view, cancellationToken).ConfigureAwait(false);
        switch (step)
        {
            case EvidenceStep.Punished punished:
                LogPunished(punished.Offender, punished.Amount, punished.Position.ToString(), punished.Transaction);
                break;
            case EvidenceStep.Delayed delayed:
                LogEvidenceDelayed(delayed.Position.ToString(), delayed.Offender, delayed.Reason, delayed.Wait);
                break;
            case EvidenceStep.Useless useless:
                LogEvidenceUseless(useless.Position.ToString(), useless.Offender, useless.Reason);
                break;
            default:
                return;
        }

        _steps.Add(1, new KeyValuePair<string, object?>("outcome", step.GetType().Name.ToLowerInvariant()));
    }

    [LoggerMessage(2, LogLevel.Information, "The follower of L1 found: {Found}")]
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

    [LoggerMessage(7, LogLevel.Warning, "{Offender} lost {Amount} wei of its stake for two signatures ({Position}), in L1 transaction {Transaction}")]
    private partial void LogPunished(Address offender, UInt256 amount, string position, Hash256 transaction);

    [LoggerMessage(8, LogLevel.Warning, "The evidence about {Position} of {Offender} is not on L1 yet: {Reason}. Next attempt in {Wait}")]
    private partial void LogEvidenceDelayed(string position, Address offender, string reason, TimeSpan wait);

    [LoggerMessage(9, LogLevel.Information, "The evidence about {Position} costs {Offender} nothing: {Reason}")]
    private partial void LogEvidenceUseless(string position, Address offender, string reason);

    [LoggerMessage(10, LogLevel.Information, "The withdrawals up to checkpoint {Number}, for the portal: {Outcome}")]
    private partial void LogOutput(ulong number, string outcome);

    [LoggerMessage(11, LogLevel.Information, "The fund has paid {Amount} wei for checkpoint {Number} to {To}")]
    private partial void LogRewarded(ulong number, UInt256 amount, Address to);

    [LoggerMessage(12, LogLevel.Warning, "The fund has not paid for all checkpoints of this installation: {Problem}")]
    private partial void LogNotRewarded(string problem);
}
