using Cloud.Replica.Work;

namespace Cloud.Replica.Turns;

/// <summary>The inbox of a node. Inputs are handled one after the other, in turns; a turn's records are in the journal before anybody learns what followed from its inputs.</summary>
internal sealed class TurnQueue(IWorkRunner work, TimeProvider time, int maxInbox, ITurnJournal journal)
{
    private const int MaxTurn = 256;

    // The object that callers see as disposed.
    private const string Owner = "ReplicaNode";

    private readonly Lock _gate = new();
    private readonly Queue<ITurnInput> _inbox = [];
    private readonly List<ITurnInput> _turn = [];
    private readonly Queue<Action<DateTimeOffset>> _beforeFlush = [];
    private readonly List<Action> _afterwards = [];
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isPumping;
    private bool _isStopped;
    private Exception? _fault;
    private ITurnHandler? _handler;
    private TurnAlarm? _alarm;

    /// <summary>Ends with the queue; fails where it had to stop, since nothing can be stored any more, or for a defect.</summary>
    internal Task Completion => _completion.Task;

    internal DateTimeOffset Now => time.GetUtcNow();

    internal bool IsPumping
    {
        get
        {
            lock (_gate)
            {
                return _isPumping;
            }
        }
    }

    /// <summary>Whether a turn is under way, after which <see cref="ITurnHandler.Gather"/> is called.</summary>
    internal bool IsBusy
    {
        get
        {
            lock (_gate)
            {
                return _isPumping && !_isStopped;
            }
        }
    }

    /// <summary>Handles an input, and answers when it is durable.</summary>
    /// <param name="handle">Runs in a turn.</param>
    /// <param name="refuse">The answer where the inbox is full; null for inputs that are always taken.</param>
    /// <param name="isUrgent">Whether a preconfirmation waits for it: then its turn does not queue for a thread behind all else of the process.</param>
    internal Task<T> AskAsync<T>(Func<DateTimeOffset, T> handle, Func<T>? refuse = null, bool isUrgent = false)
    {
        Question<T> question = new(handle);
        return TryEnqueue(question, isBounded: refuse is not null, isUrgent) ? question.Answer : Task.FromResult(refuse!());
    }

    /// <summary>Has an input handled; where the queue has stopped, it fails at once.</summary>
    /// <param name="input">The input.</param>
    /// <param name="isBounded">Whether a full inbox refuses it.</param>
    /// <param name="isUrgent">See <see cref="AskAsync"/>.</param>
    /// <returns>False where it is refused.</returns>
    internal bool TryEnqueue(ITurnInput input, bool isBounded, bool isUrgent)
    {
        Exception? failure;
        lock (_gate)
        {
            failure = _isStopped ? _fault ?? new ObjectDisposedException(Owner) : null;
            if (failure is null)
            {
                if (isBounded && _inbox.Count >= maxInbox)
                {
                    return false;
                }

                _inbox.Enqueue(input);
                if (_isPumping)
                {
                    return true;
                }

                _isPumping = true;
            }
        }

        if (failure is not null)
        {
            input.Fail(failure);
        }
        else if (isUrgent)
        {
            work.Begin(StartPumpOnCaller);
        }
        else
        {
            work.Post(StartPump);
        }

        return true;
    }

    /// <summary>Handles something that the node caused itself.</summary>
    internal void Tell(Action<DateTimeOffset> handle) => TryEnqueue(new Notice(handle), isBounded: false, isUrgent: false);

    /// <summary>Runs an action in the present turn, after its last input. Called in turns only.</summary>
    internal void BeforeFlush(Action<DateTimeOffset> action) => _beforeFlush.Enqueue(action);

    /// <summary>Runs an action when the present turn is durable and shown. Called in turns only.</summary>
    internal void Afterwards(Action action) => _afterwards.Add(action);

    internal void RunAfterwards()
    {
        foreach (Action action in _afterwards)
        {
            action();
        }

        _afterwards.Clear();
    }

    /// <summary>Names who makes the turns seen. Before the first input.</summary>
    internal void Attach(ITurnHandler handler) => _handler = handler;

    /// <summary>From now on the handler's deadlines cause turns.</summary>
    internal void StartTimer() => _alarm = new TurnAlarm(time, () => Tell(_handler!.Tick));

    /// <summary>Stops at once: nothing that waits is handled any more.</summary>
    internal void Stop(Exception? exception)
    {
        List<ITurnInput> waiting;
        lock (_gate)
        {
            if (_isStopped)
            {
                return;
            }

            (_isStopped, _fault) = (true, exception);
            waiting = [.. _turn, .. _inbox];
            _inbox.Clear();
        }

        _alarm?.Stop();
        if (exception is null)
        {
            _completion.TrySetResult();
        }
        else
        {
            _completion.TrySetException(exception);
        }

        Exception failure = exception ?? new ObjectDisposedException(Owner);
        foreach (ITurnInput input in waiting)
        {
            input.Fail(failure);
        }

        _handler!.Stopped();
    }

    private void StartPump() => _ = PumpAsync(isBorrowed: false);

    private void StartPumpOnCaller() => _ = PumpAsync(isBorrowed: true);

    /// <param name="isBorrowed">Whether the thread has work of its own, and so runs one turn only.</param>
    private async Task PumpAsync(bool isBorrowed)
    {
        try
        {
            while (TakeTurn())
            {
                DateTimeOffset now = Now;
                foreach (ITurnInput input in _turn)
                {
                    input.Handle(now);
                }

                while (_beforeFlush.TryDequeue(out Action<DateTimeOffset>? action))
                {
                    action(now);
                }

                if (journal.HasRecords)
                {
                    // After a wait for the disk this goes on in the journal's thread.
                    Task flush = journal.FlushAsync();
                    isBorrowed |= !flush.IsCompleted;
                    await flush;
                }

                Release();
                _handler!.Gather(isLast: IsInboxEmpty());
                if (isBorrowed && !IsInboxEmpty())
                {
                    work.Post(StartPump);
                    return;
                }
            }

            // What came in the very last moment has found the queue busy.
            _handler!.Gather(isLast: true);
        }
        catch (Exception exception)
        {
            Stop(exception);
            lock (_gate)
            {
                // Who closes the node waits for this.
                _isPumping = false;
            }
        }
    }

    private bool IsInboxEmpty()
    {
        lock (_gate)
        {
            return _inbox.Count == 0;
        }
    }

    private bool TakeTurn()
    {
        lock (_gate)
        {
            // Under the lock, since Stop copies the turn from another thread.
            _turn.Clear();
            while (!_isStopped && _turn.Count < MaxTurn && _inbox.TryDequeue(out ITurnInput? input))
            {
                _turn.Add(input);
            }

            _isPumping = _turn.Count > 0;
            return _isPumping;
        }
    }

    /// <summary>First what readers see, then the answers, so that who hears of something can read it.</summary>
    private void Release()
    {
        _handler!.Show();
        foreach (ITurnInput input in _turn)
        {
            input.Complete();
        }

        RunAfterwards();
        _alarm?.RingWithin(_handler!.NextDeadline() - Now);
    }

    private sealed class Question<T>(Func<DateTimeOffset, T> handle) : ITurnInput
    {
        private readonly TaskCompletionSource<T> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private T? _result;

        internal Task<T> Answer => _answer.Task;

        public void Handle(DateTimeOffset now) => _result = handle(now);

        public void Complete() => _answer.TrySetResult(_result!);

        public void Fail(Exception exception) => _answer.TrySetException(exception);
    }

    private sealed class Notice(Action<DateTimeOffset> handle) : ITurnInput
    {
        public void Handle(DateTimeOffset now) => handle(now);

        public void Complete()
        {
        }

        public void Fail(Exception exception)
        {
        }
    }
}
