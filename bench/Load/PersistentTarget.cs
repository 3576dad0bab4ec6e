using System.Collections.Concurrent;
using Cloud.L1.JsonRpc;
using Cloud.Traffic;

namespace Cloud.Load;

/// <summary>Hands a transaction in until it is accepted: a gateway whose cluster loses silos refuses some for a while.</summary>
/// <remarks>Every tenth one waits for its receipt.</remarks>
internal sealed class PersistentTarget(HttpJsonRpc rpc, TimeSpan patience) : ILoadTarget, IDisposable
{
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    private readonly RpcTarget _target = new(rpc, waits: false);
    private readonly RpcTarget _waiting = new(rpc, waits: true);
    private readonly ConcurrentDictionary<string, int> _refusals = new(StringComparer.Ordinal);
    private int _failed;
    private int _sent;

    /// <summary>Milliseconds until each receipt, or until the gateway gave up waiting for it.</summary>
    internal ConcurrentBag<double> Receipts { get; } = [];

    /// <summary>Why some were refused, digits left out, and how often.</summary>
    internal IReadOnlyDictionary<string, int> Refusals => _refusals;

    /// <summary>Requests without an answer.</summary>
    internal int Failed => Volatile.Read(ref _failed);

    public async Task<Submission> SubmitAsync(Transaction transaction)
    {
        long begin = TimeProvider.System.GetTimestamp();
        bool waits = Interlocked.Increment(ref _sent) % 10 == 0;
        while (true)
        {
            Submission submission = await (waits ? _waiting : _target).SubmitAsync(transaction);
            switch (submission)
            {
                case Submission.Refused { Why: var why } when why == "already known" || why.StartsWith("nonce too low", StringComparison.Ordinal):
                    // An earlier attempt was accepted, and its answer was lost.
                    return new Submission.Accepted(IsShown: false);
                case Submission.Refused { Why: var why }:
                    if (_refusals.AddOrUpdate(string.Concat(why.Where(character => !char.IsAsciiDigit(character))), 1, static (_, count) => count + 1) == 1)
                    {
                        Console.WriteLine($"refused: {why}");
                    }

                    break;
                case Submission.Unanswered:
                    Interlocked.Increment(ref _failed);
                    break;
                default:
                    if (waits)
                    {
                        Receipts.Add(TimeProvider.System.GetElapsedTime(begin).TotalMilliseconds);
                    }

                    return submission;
            }

            if (TimeProvider.System.GetElapsedTime(begin) > patience)
            {
                return submission;
            }

            await Task.Delay(Rest, TimeProvider.System);
        }
    }

    public Task<ulong?> NextNonceAsync(Address account) => _target.NextNonceAsync(account);

    public void Dispose() => rpc.Dispose();
}
