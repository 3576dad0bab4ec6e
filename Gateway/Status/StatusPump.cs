using Cloud.Duties;
using Cloud.Gateway.Events;
using Cloud.Gateway.Http;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Work;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Status;

/// <summary>Feeds the book: every event that the node still has, those of before the gateway's start too, then those to come; and what time alone changes.</summary>
internal sealed partial class StatusPump(
    ReplicaNode node, StatusBook book, SettlementBook settlement, StatusHealth health, PositionHeaders positions, DrainState drain, TimeProvider time, IServiceProvider services, ILogger<StatusPump> logger) : IDutyService
{
    /// <summary>How often time alone may change something, and how many seconds lie between two looks at L1, silos and health. Where the chain may rest there are many of its kind in the process.</summary>
    private readonly (int BeatsPerSecond, int Seconds) _pace = node.Options.LongestRest > TimeSpan.Zero ? (1, 5) : (4, 1);

    // A report can be replaced by a surer one for some slots.
    private const ulong NewestReports = 16;

    private readonly IAttendanceSource? _attendance = services.GetService<IAttendanceSource>();
    private readonly IFaultSource? _faults = services.GetService<IFaultSource>();
    private HashSet<string> _seenFaults = [];
    private readonly IndexGate _index = services.GetRequiredService<IndexGate>();
    private CancellationTokenRegistration _closing;
    private long _beats;
    private bool _hasRead;
    private bool _hasChecked;

    /// <inheritdoc/>
    /// <remarks>Saving, health, attendance and faults have loops of their own, because L1 or a silo may not answer.</remarks>
    public IEnumerable<DutyLoop> Loops()
    {
        _closing = drain.Token.UnsafeRegister(static state => ((StatusBook)state!).Log.Close("shutdown"), book);
        PollTimes beats = new(TimeSpan.FromSeconds(1) / _pace.BeatsPerSecond, time);
        PollTimes polls = new(TimeSpan.FromSeconds(_pace.Seconds), time);
        PollTimes saves = new(TimeSpan.FromSeconds(1), time);
        PollTimes checks = new(TimeSpan.FromSeconds(_pace.Seconds), time);
        PollTimes blocks = new(node.Genesis.Timing.L1Slot, time);
        TimeSpan first = TimeSpan.FromSeconds(1) / _pace.BeatsPerSecond;
        Task NextCheckAsync(CancellationToken token) =>
            _hasChecked ? checks.NextAsync(token) : Task.Delay(first, time, token);
        return
        [
            new EventCursor(node, time, Handle, Skip) { After = 0 }.Loop("index-statuses"),
            new(new DutyKind("status-beat"), BeatAsync, beats.NextAsync) { WaitsFirst = true },
            new(new DutyKind("store-statuses"), SaveAsync, saves.NextAsync) { WaitsFirst = true },
            new(new DutyKind("check-health"), CheckHealthAsync, NextCheckAsync) { WaitsFirst = true },
            new(new DutyKind("read-attendance"), ReadAttendanceAsync, polls.NextAsync) { WaitsFirst = true },
            new(new DutyKind("read-faults"), ReadFaultsAsync, blocks.NextAsync) { WaitsFirst = true },
        ];
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => _closing.DisposeAsync().AsTask();

    private long? Skip(EventCursor cursor, long oldest)
    {
        if (cursor.HasBegun)
        {
            book.HandleGap();
        }
        else
        {
            book.SkipThrough(oldest);
        }

        _index.Reach(oldest);
        return oldest;
    }

    private void Handle(ReplicaEvent nodeEvent)
    {
        try
        {
            book.Handle(nodeEvent);
        }
        catch (Exception exception)
        {
            // One event that the book does not understand must not blind it for all others.
            LogDefect(nodeEvent.GetType().Name, exception);
        }

        _index.Reach(nodeEvent.Sequence);
    }

    private async Task BeatAsync(CancellationToken stoppingToken)
    {
        long beat = _beats++;
        if (beat % _pace.BeatsPerSecond == 0)
        {
            book.Log.Tell(EventNames.Heartbeat, book.Heartbeat(positions.Present));
        }

        if (beat % (_pace.BeatsPerSecond * _pace.Seconds) == 0)
        {
            await settlement.RefreshAsync(stoppingToken).ConfigureAwait(false);
            await settlement.Stakes.RefreshAsync(node.Genesis.Rollup, book.Members, stoppingToken).ConfigureAwait(false);
            await book.ReadCostAsync(null, stoppingToken).ConfigureAwait(false);
            TellPublishers();
        }

        book.Tick();
    }

    private Task SaveAsync(CancellationToken stoppingToken)
    {
        book.Save(time.GetUtcNow());
        return Task.CompletedTask;
    }

    private async Task CheckHealthAsync(CancellationToken stoppingToken)
    {
        _hasChecked = true;
        if (await health.RefreshAsync(stoppingToken).ConfigureAwait(false) is { } changed)
        {
            book.Log.Add(EventNames.Health, changed);
        }
    }

    private async Task ReadAttendanceAsync(CancellationToken stoppingToken)
    {
        if (_attendance is not null)
        {
            ulong newest = book.BuildingSlot(time.GetUtcNow()) ?? 0;
            book.Note(await _attendance.ReadAsync(_hasRead && newest > NewestReports ? newest - NewestReports : 0, newest, stoppingToken).ConfigureAwait(false));
            _hasRead = true;
        }
    }

    /// <remarks>A fault goes through the node's events, because their order decides the ids of incidents.</remarks>
    private async Task ReadFaultsAsync(CancellationToken stoppingToken)
    {
        HashSet<string> seen = [];
        foreach (byte[] encoded in
            _faults is null ? [] : await _faults.ReadFaultsAsync(stoppingToken).ConfigureAwait(false))
        {
            string id = StatusDocuments.IdOfEvidence(encoded);
            if (!_seenFaults.Contains(id) && !book.HasEvidence(id)
                && Evidence.Decode(encoded) is Decoded<Evidence>.Ok { Value: { } evidence })
            {
                await ((IVotingReplica)node).ReportAsync(evidence).ConfigureAwait(false);
            }

            seen.Add(id);
        }

        _seenFaults = seen;
    }

    private void TellPublishers()
    {
        if (settlement.TakeChanged())
        {
            foreach (PublisherDocument publisher in book.Publishers(settlement.Alarms))
            {
                book.Log.Add(EventNames.Publisher, publisher);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The status index failed on {Event}.")]
    private partial void LogDefect(string @event, Exception exception);
}
