using System.Diagnostics.Metrics;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Rollups;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace Cloud.Silo.Health;

/// <summary>Polls provers and vetoes for alarms, metrics and the status API.</summary>
/// <param name="monitor">What it refreshes.</param>
/// <param name="roster">Reads what each prover has done.</param>
/// <param name="reports">What the provers have told this node.</param>
/// <param name="rules">Judges both.</param>
/// <param name="expectsToProve">Whether a setting names the key, so that it is a fault if L1 does not know it.</param>
/// <param name="interval">L1's block time.</param>
/// <param name="l1">L1.</param>
/// <param name="alarms">The rollup's alarms.</param>
/// <param name="meters">The host's meters.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class ChallengeWatch(
    ProvingMonitor monitor,
    ProverRoster roster,
    ReportBook reports,
    ProverRules rules,
    bool expectsToProve,
    TimeSpan interval,
    RollupL1 l1,
    AlarmRegistry alarms,
    IMeterFactory meters,
    TimeProvider time,
    ILogger<ChallengeWatch> logger) : IDutyService
{
    private string? _role;

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        AddInstruments(meters.Create("PreconfCloud.Node"));
        return [DutyLoop.Every("watch-proofs", interval, time, StepAsync)];
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (l1.View is { } view)
            {
                // First, because a report needs no answer from L1.
                rules.Observe(roster.All, reports, view.Head.Timestamp);
                await monitor.RefreshAsync(view, cancellationToken).ConfigureAwait(false);
                Report(monitor.Present!);
                await roster.RefreshAsync(view, monitor.Present!, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (IOException exception)
        {
            LogPollFailed(exception.Message);
        }
    }

    private void Report(ProvingStatus status)
    {
        alarms.Update(
            NodeAlarms.ProofVetoed,
            status.Vetoes is [var first, ..]
                ? Invariant($"Prover {first.Prover} has vetoed the proof of checkpoint {first.From}. ")
                    + (status.Newest is { IsVetoed: false }
                        ? "The standby has found all proofs true, so the portal pays. "
                        : "The portal pays nothing under a proof that is held. ")
                    + Invariant($"Vetoes: {status.Vetoes.Length}.")
                : null);
        string role = monitor.Describe();
        alarms.Update(NodeAlarms.StandbyTookOver, status.Terms.TakeOver);
        alarms.Update(
            NodeAlarms.ProverNotRegistered,
            expectsToProve && monitor is { IsRegistered: false, IsInStandby: false } ? role : null);
        if (role != _role)
        {
            _role = role;
            LogRole(role);
        }
    }

    private void AddInstruments(Meter meter)
    {
        Gauge("preconf.proof.vetoes", "{veto}", "Vetoes that stand", static status => status.Vetoes.Length);
        Gauge(
            "preconf.proof.challenge",
            "s",
            "Time left in the challenge period of the newest proof",
            status => Math.Max(0, (double)(status.Newest?.PayableAt ?? 0) - time.GetUtcNow().ToUnixTimeSeconds()));
        Gauge(
            "preconf.prover.registered",
            "{key}",
            "1 if this process holds the key of a registered prover",
            _ => monitor.IsRegistered == true ? 1 : 0);

        void Gauge(string name, string unit, string description, Func<ProvingStatus, double> read) =>
            meter.CreateObservableGauge(
                name,
                IEnumerable<Measurement<double>> () => monitor.Present is { } status ? [new(read(status))] : [],
                unit,
                description);
    }

    // The check of L1 reports an endpoint that is down.
    [LoggerMessage(1, LogLevel.Debug, "Reading provers and vetoes failed; retrying: {Reason}")]
    private partial void LogPollFailed(string reason);

    [LoggerMessage(2, LogLevel.Information, "{Role}")]
    private partial void LogRole(string role);
}
