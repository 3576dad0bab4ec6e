using System.Collections.Concurrent;
using System.Collections.Immutable;
using Cloud.Ethereum.Transactions;

namespace Cloud.Traffic;

/// <summary>Sends transactions of many accounts at an even rate. Each account has one in flight, so that they come in the order of their nonces.</summary>
/// <param name="target">Where they go.</param>
/// <param name="chainId">The chain's id.</param>
/// <param name="accounts">Who sends, in turns.</param>
/// <param name="watch">Is told of each; null for nobody.</param>
/// <param name="time">The clock.</param>
public sealed class LoadSender(ILoadTarget target, ulong chainId, IReadOnlyList<LoadAccount> accounts, ILoadWatch? watch, TimeProvider time)
{
    private const int MaxReason = 120;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Arrears = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, int> _refusals = new(StringComparer.Ordinal);
    private readonly LatencyHistogram _shown = new();
    private readonly LatencyHistogram _refused = new();
    private int _accepted;
    private long _owed;

    /// <summary>How many were accepted.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>Why others were not, and how often.</summary>
    public ImmutableSortedDictionary<string, int> Refusals => _refusals.ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>From just before the request to an answer that says that the transaction is in a signed flashblock. To be read when nothing is sent.</summary>
    public LatencyHistogram Shown => _shown;

    /// <summary>From just before the request to a refusal. To be read when nothing is sent.</summary>
    public LatencyHistogram Refused => _refused;

    /// <summary>Sends. What a stall has held up is sent late and not left out, unless the target cannot keep up at all.</summary>
    /// <param name="rate">Transactions a second.</param>
    /// <param name="duration">How long; null until it is cancelled.</param>
    /// <param name="next">Makes an account's transaction of its number; chain id and nonce are filled in. Called by several threads.</param>
    /// <param name="cancellationToken">Ends the sending; what was sent is answered first.</param>
    public async Task RunAsync(int rate, TimeSpan? duration, Func<LoadAccount, long, TransactionFields> next, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(next);
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        SemaphoreSlim[] due = [.. accounts.Select(static _ => new SemaphoreSlim(0))];
        Task[] sending = [.. accounts.Select((_, place) => Task.Run(() => SendAsync(place, due[place], next, over.Token), CancellationToken.None))];
        long total = duration is { } limit ? (long)Math.Round(limit.TotalSeconds * rate) : long.MaxValue;
        long begin = time.GetTimestamp();
        Interlocked.Exchange(ref _owed, 0);
        TimeSpan lastRelease = default;
        for (long released = 0; !cancellationToken.IsCancellationRequested && (released < total || IsInArrears());)
        {
            TimeSpan elapsed = time.GetElapsedTime(begin);
            for (long now = Math.Min(total, (long)(elapsed.TotalSeconds * rate)); released < now; released++)
            {
                lastRelease = elapsed;
                Interlocked.Increment(ref _owed);
                due[(int)(released % due.Length)].Release();
            }

            await Task.Delay(Tick, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await over.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(sending).ConfigureAwait(false);
        Array.ForEach(due, static turns => turns.Dispose());

        bool IsInArrears() => Interlocked.Read(ref _owed) > 0 && time.GetElapsedTime(begin) < lastRelease + Arrears;
    }

    private async Task SendAsync(int place, SemaphoreSlim due, Func<LoadAccount, long, TransactionFields> next, CancellationToken over)
    {
        LoadAccount account = accounts[place];
        (TransactionFields Fields, Transaction Signed)? last = null;
        for (long number = place; !over.IsCancellationRequested; number += accounts.Count)
        {
            try
            {
                await due.WaitAsync(over).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            Interlocked.Decrement(ref _owed);
            if ((account.Nonce ??= await target.NextNonceAsync(account.Address).ConfigureAwait(false)) is not { } nonce)
            {
                Refuse("the account's nonce could not be read");
                continue;
            }

            TransactionFields fields = next(account, number) with { ChainId = chainId, Nonce = nonce };

            // Under overload most are refused. Signing each again would take the CPU from a node on this machine.
            Transaction transaction = last is { } again && again.Fields == fields
                ? again.Signed
                : fields.Sign(account.Key);
            last = (fields, transaction);
            watch?.Sending(transaction.Hash);
            long start = time.GetTimestamp();
            Submission submission = await target.SubmitAsync(transaction).ConfigureAwait(false);
            TimeSpan took = time.GetElapsedTime(start);
            watch?.Answered(transaction.Hash, submission);
            account.Nonce = nonce + 1;
            switch (submission)
            {
                case Submission.Accepted accepted:
                    Interlocked.Increment(ref _accepted);
                    if (accepted.IsShown)
                    {
                        lock (_shown)
                        {
                            _shown.Add(took);
                        }
                    }

                    break;
                case Submission.Refused { Why: var why }:
                    lock (_refused)
                    {
                        _refused.Add(took);
                    }

                    account.Nonce = null;
                    Refuse(why);
                    break;
                case Submission.Unanswered { Why: var why }:
                    account.Nonce = null;
                    Refuse(why);
                    break;
                default:
                    throw new InvalidOperationException($"Unknown submission {submission}.");
            }
        }
    }

    private void Refuse(string why) => _refusals.AddOrUpdate(why.Length > MaxReason ? why[..MaxReason] : why, 1, static (_, count) => count + 1);
}
