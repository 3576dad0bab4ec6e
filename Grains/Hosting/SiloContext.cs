using Cloud.Grains.Committees;
using Cloud.Grains.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Settlement.Alarms;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Hosting;

/// <summary>What the parts of a silo share: the rollup, the replica, the clock, and turns that run one at a time. Safe for several threads.</summary>
internal sealed class SiloContext(
    string name,
    RollupSettings rollup,
    PipelineOptions options,
    RollupGrains grains,
    CommitteeCache committees,
    DutyRunner duties,
    TimeProvider time,
    ILogger logger) : IDisposable
{
    private readonly CancellationTokenSource _stopped = new();
    private TaskScheduler _turns = TaskScheduler.Default;
    private ReplicaNode? _replica;

    /// <summary>Name of the silo, the same after a restart.</summary>
    internal string Name => name;

    internal RollupSettings Rollup => rollup;

    internal PipelineOptions Options => options;

    internal RollupGrains Grains => grains;

    internal CommitteeCache Committees => committees;

    internal TimeProvider Time { get; } = time;

    internal ILogger Logger => logger;

    internal AlarmRegistry Alarms { get; init; } = new(time);

    internal DutyRunner Duties => duties;

    internal DateTimeOffset Now => Time.GetUtcNow();

    internal ConsensusTimetable Consensus => rollup.Timetable.Consensus;

    /// <summary>The process's replica.</summary>
    /// <exception cref="InvalidOperationException">The silo has not started.</exception>
    internal ReplicaNode Replica => _replica ?? throw new InvalidOperationException("The silo has not started.");

    /// <summary>The same for grains, which can be called earlier; null until then.</summary>
    internal ReplicaNode? StartedReplica => _replica;

    /// <summary>Whether the silo may act; null where nobody could go on with its work.</summary>
    internal Standstill? Standstill { get; private set; }

    /// <summary>Ends with the silo, and still says so when the context is disposed: what ends late asks then.</summary>
    internal CancellationToken Stopped { get; private set; }

    public void Dispose() => _stopped.Dispose();

    /// <summary>From here on there is a replica, and turns run on a scheduler that runs one at a time.</summary>
    /// <param name="replica">The process's replica.</param>
    /// <param name="turns">The scheduler.</param>
    /// <param name="departures">Who declares silos dead; null where nobody does.</param>
    internal void Open(ReplicaNode replica, TaskScheduler turns, IDepartures? departures)
    {
        (_replica, _turns, Stopped) = (replica, turns, _stopped.Token);
        duties.Failures.PublishZeros();
        Standstill = departures is null ? null : new Standstill(options.PeerPatience, Time, departures.IsMemberAsync);
    }

    internal async Task StopAsync()
    {
        if (!_stopped.IsCancellationRequested)
        {
            duties.BeginShutdown();
            await _stopped.CancelAsync();
        }
    }

    /// <summary>Runs a duty after the turns before it. From any thread.</summary>
    internal void InTurn(DutyKind kind, ulong? slot, Action turn)
    {
        if (!_stopped.IsCancellationRequested)
        {
            duties.Post(_turns, kind, slot, turn);
        }
    }

    /// <summary>Starts a duty after the turns before it. From any thread.</summary>
    internal void StartInTurn(DutyKind kind, ulong? slot, Func<Task> work)
    {
        if (!_stopped.IsCancellationRequested)
        {
            duties.Post(_turns, kind, slot, work);
        }
    }

    /// <summary>Runs something in the silo's turns, and gives its result. From any thread.</summary>
    internal Task<T> InTurn<T>(Func<Task<T>> turn)
    {
        // Task.Unwrap may go through the thread pool, which would leave a simulation.
        TaskCompletionSource<T> result = new();
        StartInTurn(DutyKind.Request, null, RunAsync);
        return result.Task;

        async Task RunAsync()
        {
            Task<T> running = turn();
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            result.SetFromTask(running);
        }
    }

    /// <summary>An answer, or null where none came in time: then it is asked for again.</summary>
    internal async Task<T?> Ask<T>(Task<T> call)
        where T : class
    {
        try
        {
            return await call.Within(options.CallTimeout, Time, Stopped);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !Stopped.IsCancellationRequested)
        {
            duties.Failures.Report(DutyKind.Request, null, exception);
            return null;
        }
    }

    /// <summary>The committee of a slot; null where it is not known, and for slots far ahead, which nobody has to ask for.</summary>
    internal ValueTask<Committee?> CommitteeOf(ulong slot) => rollup.IsNear(slot, Now) ? committees.OfSlot(slot) : default;
}
