using Cloud.Replica.Work;
using Cloud.Storage;

namespace Cloud.Replica.Turns;

/// <summary>Heavy work beside the turns, one piece at a time; what it gives is an input of the node's.</summary>
internal sealed class WorkLane(IWorkRunner work, TurnQueue turns)
{
    private readonly Queue<(Func<object> Run, Action<object, DateTimeOffset> Done)> _waiting = [];
    private bool _isBusy;
    private int _running;

    /// <summary>Whether work runs, also such that was only counted.</summary>
    internal bool IsRunning => Volatile.Read(ref _running) > 0;

    /// <summary>Where the spans of its work go; null for nowhere.</summary>
    internal Spans? Spans { get; set; }

    /// <summary>Counts work of which the lane is not the host. Safe for use by several threads.</summary>
    internal void Enter() => Interlocked.Increment(ref _running);

    internal void Leave() => Interlocked.Decrement(ref _running);

    /// <summary>Runs work when its turn comes. Called in turns only.</summary>
    /// <param name="run">The work; an exception is its result too.</param>
    /// <param name="done">Takes the result, in a turn.</param>
    internal void Enqueue(Func<object> run, Action<object, DateTimeOffset> done)
    {
        _waiting.Enqueue((run, done));
        Start();
    }

    private void Start()
    {
        if (_isBusy || !_waiting.TryDequeue(out (Func<object> Run, Action<object, DateTimeOffset> Done) item))
        {
            return;
        }

        _isBusy = true;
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
                _isBusy = false;
                if (result is StorageException failure)
                {
                    // A node that goes on might promise what it cannot keep.
                    throw failure;
                }

                item.Done(result, now);
                Start();
            });
        });
    }
}
