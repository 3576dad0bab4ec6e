using Cloud.Replica.Work;

namespace Cloud.Replica.Tests.Node;

/// <summary>Runs work at once, but for one piece that the test lets take longer.</summary>
internal sealed class HeldWork : IWorkRunner
{
    private readonly InlineWorkRunner _inner = new();
    private int _until = -1;
    private Action? _held;

    public int MaxThreads => 1;

    public bool IsHolding => _held is not null;

    /// <summary>The second piece from now on waits: the first are the node's turns, which cause it.</summary>
    public void HoldSecond() => _until = 1;

    public void Release() => _inner.Post(Interlocked.Exchange(ref _held, null)!);

    public void Post(Action work)
    {
        if (_until-- == 0)
        {
            _held = work;
        }
        else
        {
            _inner.Post(work);
        }
    }

    public Task<T> RunAsync<T>(Func<Task<T>> work) => _inner.RunAsync(work);
}
