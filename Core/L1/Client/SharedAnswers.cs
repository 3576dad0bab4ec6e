using System.Collections.Concurrent;

namespace Cloud.L1.Client;

/// <summary>Answers of L1 that count for all who ask the same within a short time. Safe for several threads.</summary>
/// <typeparam name="T">What is asked for.</typeparam>
/// <param name="freshness">For how long an answer counts.</param>
/// <param name="time">The clock.</param>
internal sealed class SharedAnswers<T>(TimeSpan freshness, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, Answer> _answers = new(StringComparer.Ordinal);
    private long _swept = time.GetTimestamp();

    internal void Clear() => _answers.Clear();

    /// <summary>The answer that another one got a moment ago, or waits for; else a new one, which does not end with whoever asked first.</summary>
    internal Task<T> AskAsync(string question, Func<Task<T>> ask, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(Interlocked.Read(ref _swept)) > freshness)
        {
            Interlocked.Exchange(ref _swept, time.GetTimestamp());
            foreach ((string old, Answer answer) in _answers)
            {
                if (!IsGood(answer))
                {
                    _answers.TryRemove(KeyValuePair.Create(old, answer));
                }
            }
        }

        Answer shared = _answers.AddOrUpdate(question, _ => New(ask), (_, known) => IsGood(known) ? known : New(ask));
        return shared.Result.Value.WaitAsync(cancellationToken);
    }

    private Answer New(Func<Task<T>> ask) => new(new Lazy<Task<T>>(ask), time.GetTimestamp());

    /// <summary>What failed is asked again by the next one. What takes long is waited for, and not asked twice.</summary>
    private bool IsGood(Answer answer) =>
        !answer.Result.IsValueCreated || !answer.Result.Value.IsCompleted
        || (time.GetElapsedTime(answer.AskedAt) <= freshness && answer.Result.Value.IsCompletedSuccessfully);

    private sealed record Answer(Lazy<Task<T>> Result, long AskedAt);
}
