using Cloud.Replica.Work;

namespace Cloud.Simulation.Pipeline;

/// <summary>Runs a replica's work, but for the pieces that a scenario lets take for ever.</summary>
internal sealed class StallingWork(IWorkRunner inner, Func<Type, bool> stalls) : IWorkRunner
{
    public int MaxThreads => inner.MaxThreads;

    public void Post(Action work) => inner.Post(work);

    public Task<T> RunAsync<T>(Func<Task<T>> work) =>
        stalls(typeof(T)) ? new TaskCompletionSource<T>().Task : inner.RunAsync(work);
}
