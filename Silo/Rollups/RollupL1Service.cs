using Cloud.Duties;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Rollups;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Rollups;

/// <summary>Keeps <see cref="RollupL1"/> running, and writes down what a person should look at.</summary>
internal sealed partial class RollupL1Service(RollupL1 l1, TimeProvider time, ILogger<RollupL1Service> logger) : IDutyService
{
    private static readonly TimeSpan Repeat = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _said = [];

    public IEnumerable<DutyLoop> Loops()
    {
        l1.Alarmed += OnAlarm;
        l1.Failed += OnFailure;
        l1.Published += OnPublished;
        return l1.Loops();
    }

    private void OnAlarm(LaneAlarm alarm)
    {
        if (IsNews(alarm.Message))
        {
            LogAlarm(alarm.Message);
        }
    }

    private void OnPublished(PublicationOutcome outcome) => LogPublished(outcome.Job.Slot, outcome.GetType().Name);

    private void OnFailure(L1Failure failure)
    {
        if (IsNews(failure.Message))
        {
            LogFailure(failure.Message);
        }
    }

    /// <summary>L1 is asked several times a second: the same sentence is written once a minute.</summary>
    private bool IsNews(string sentence)
    {
        lock (_gate)
        {
            foreach (string old in _said.Where(said => time.GetElapsedTime(said.Value) >= Repeat).Select(said => said.Key).ToArray())
            {
                _said.Remove(old);
            }

            return _said.TryAdd(sentence, time.GetTimestamp());
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "The publisher needs attention: {Alarm}")]
    private partial void LogAlarm(string alarm);

    [LoggerMessage(3, LogLevel.Warning, "L1: {Failure}")]
    private partial void LogFailure(string failure);

    [LoggerMessage(4, LogLevel.Information, "The checkpoint of slot {Slot}: {Outcome}")]
    private partial void LogPublished(ulong slot, string outcome);
}
