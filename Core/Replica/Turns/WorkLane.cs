using Cloud.Duties;
using Cloud.Replica.Work;
using Cloud.Storage;

namespace Cloud.Replica.Turns;

/// <summary>Heavy work beside the turns, one piece at a time on each track. Its result is an input.</summary>
internal sealed class WorkLane(IWorkRunner work, TurnQueue turns)
{
    private readonly List<Piece> _waiting = [];
    private readonly HashSet<ulong> _busyTracks = [];
    private bool _isPaused;
    private int _running;

    /// <summary>Whether work runs, also such that was only counted.</summary>
    internal bool IsRunning => Volatile.Read(ref _running) > 0;

    /// <summary>Where the spans of its work go; null for nowhere.</summary>
    internal Spans? Spans { get; set; }

    /// <summary>Runs work at once, on no track. It counts for <see cref="IsRunning"/>. Thread-safe.</summary>
    internal Task<T> RunBesideAsync<T>(Func<Task<T>> run)
    {
        Enter();
        return work.RunAsync(async () =>
        {
            try
            {
                return await run();
            }
            finally
            {
                Leave();
            }
        });
    }

    /// <summary>Runs work when its turn comes. Called in turns only.</summary>
    /// <param name="run">The work; an exception is its result too.</param>
    /// <param name="done">Takes the result, in a turn.</param>
    /// <param name="track">Work waits only for earlier work with the same number.</param>
    internal void Enqueue(Func<object> run, Action<object, DateTimeOffset> done, ulong track = 0)
    {
        _waiting.Add(new Piece(run, done, track));
        StartDue();
    }

    /// <summary>Starts no more work until <see cref="Resume"/>. Called in turns only.</summary>
    internal void Pause() => _isPaused = true;

    internal void Resume()
    {
        _isPaused = false;
        StartDue();
    }

    private void Enter() => Interlocked.Increment(ref _running);

    private void Leave() => Interlocked.Decrement(ref _running);

    private void StartDue()
    {
        while (!_isPaused && _waiting.FindIndex(one => !_busyTracks.Contains(one.Track)) is >= 0 and int place)
        {
            Piece next = _waiting[place];
            _waiting.RemoveAt(place);
            Start(next);
        }
    }

    private void Start(Piece item)
    {
        _busyTracks.Add(item.Track);
        Enter();
        work.Post(() =>
        {
            object result;
            try
            {
                result = item.Run();
            }
            catch (Exception exception)
            {
                result = exception;
            }
            finally
            {
                Leave();
            }

            turns.Tell(now =>
            {
                _busyTracks.Remove(item.Track);
                if (result is StorageException failure)
                {
                    // A node that goes on might promise what it cannot keep.
                    throw failure;
                }

                item.Done(result, now);
                StartDue();
            });
        });
    }

    private readonly record struct Piece(Func<object> Run, Action<object, DateTimeOffset> Done, ulong Track);
}
