using System.Diagnostics.Metrics;
using Cloud.Ethereum.Inputs;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Brings the slasher's evidence to L1, for a keeper or a watchtower. Not thread-safe.</summary>
internal sealed partial class EvidenceDuty
{
    private const string MeterName = "PreconfCloud.L1Duties";

    private readonly EvidenceSender _sender;
    private readonly RollupGrains _grains;
    private readonly Counter<long> _steps;
    private readonly ILogger _logger;
    private Hash256 _asked;

    internal EvidenceDuty(EvidenceSender sender, RollupGrains grains, IMeterFactory meters, ILogger logger)
    {
        (_sender, _grains, _logger) = (sender, grains, logger);
        Meter meter = meters.Create(MeterName);
        _steps = meter.CreateCounter<long>(
            "preconf.evidence.sent",
            "{attempt}",
            "Evidence brought to L1, by what became of it: punished, delayed or useless");
        meter.CreateObservableGauge(
            "preconf.evidence.waiting",
            () => sender.Waiting,
            "{fault}",
            "Faults that the contract can still take stake for");
    }

    /// <summary>Sends the next evidence that is due. It asks the slasher once in each L1 block.</summary>
    internal async Task StepAsync(WatcherView view, CancellationToken cancellationToken)
    {
        if (view.Head.Hash != _asked)
        {
            List<(Address, Evidence)> offences = [];
            foreach (FaultView fault
                in await _grains.Slasher().Faults().WaitAsync(cancellationToken).ConfigureAwait(false))
            {
                if (Evidence.Decode(fault.Evidence) is Decoded<Evidence>.Ok { Value: { } evidence })
                {
                    offences.Add((fault.Offender, evidence));
                }
            }

            _sender.LearnOnly(offences);
            _asked = view.Head.Hash;
        }

        EvidenceStep? step = await _sender.TickAsync(view, cancellationToken).ConfigureAwait(false);
        switch (step)
        {
            case EvidenceStep.Punished punished:
                string lost = EtherAmount.Text(punished.Amount);
                LogPunished(punished.Offender, lost, punished.Position.ToString(), punished.Transaction);
                break;
            case EvidenceStep.Delayed delayed:
                LogDelayed(delayed.Position.ToString(), delayed.Offender, delayed.Reason.TrimEnd('.'), delayed.Wait);
                break;
            case EvidenceStep.Useless useless:
                LogUseless(useless.Position.ToString(), useless.Offender, useless.Reason);
                break;
            default:
                return;
        }

        _steps.Add(1, new KeyValuePair<string, object?>("outcome", step.GetType().Name.ToLowerInvariant()));
    }

    [LoggerMessage(
        7,
        LogLevel.Warning,
        "{Offender} lost {Amount} of its stake for two signatures ({Position}), in L1 transaction {Transaction}")]
    private partial void LogPunished(Address offender, string amount, string position, Hash256 transaction);

    [LoggerMessage(
        8,
        LogLevel.Warning,
        "The evidence about {Position} of {Offender} is not on L1 yet: {Reason}. Next attempt in {Wait}")]
    private partial void LogDelayed(string position, Address offender, string reason, TimeSpan wait);

    [LoggerMessage(9, LogLevel.Information, "The evidence about {Position} costs {Offender} nothing: {Reason}")]
    private partial void LogUseless(string position, Address offender, string reason);
}
