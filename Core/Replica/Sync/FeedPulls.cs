using System.Collections.Immutable;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Feed;
using Cloud.Replica.Turns;
using Cloud.Replica.Work;
using static System.FormattableString;

namespace Cloud.Replica.Sync;

/// <summary>Asks the feed's source, each time with a deadline. A failure is an empty answer, since everything is asked for again.</summary>
internal sealed class FeedPulls(IWorkRunner work, TimeProvider time, TimeSpan timeout, TurnQueue turns)
{
    private IFeedSource? _source;

    /// <summary>Whom to ask; null for nobody. Safe for use by several threads.</summary>
    internal IFeedSource? Source
    {
        get => Volatile.Read(ref _source);
        set => Volatile.Write(ref _source, value);
    }

    /// <summary>Asks beside the turns.</summary>
    /// <param name="ask">The question.</param>
    /// <param name="take">Takes the answer, in a turn.</param>
    /// <param name="failed">Follows where there is none, with the cause, in a turn.</param>
    /// <param name="timeouts">How many times the usual timeout it may take.</param>
    /// <returns>False where there is nobody to ask.</returns>
    internal bool Pull<T>(
        Func<IFeedSource, CancellationToken, Task<T>> ask,
        Action<T, DateTimeOffset> take,
        Action<string, DateTimeOffset>? failed = null,
        int timeouts = 1)
    {
        if (Source is not { } source)
        {
            return false;
        }

        _ = work.RunAsync(async () =>
        {
            T answer;
            try
            {
                using CancellationTokenSource deadline = new(timeout * timeouts, time);
                answer = await ask(source, deadline.Token);
            }
            catch (Exception failure)
            {
                if (failed is not null)
                {
                    string cause = failure is OperationCanceledException
                        ? Invariant($"No answer came within {(timeout * timeouts).TotalSeconds:0.#} s.")
                        : $"{PublicCause.Of(failure)}.";
                    turns.Tell(at => failed(cause, at));
                }

                return false;
            }

            turns.Tell(at => take(answer, at));
            return true;
        });
        return true;
    }

    /// <summary>Carries out a follower's pull.</summary>
    /// <param name="effect">What to pull; other effects do nothing.</param>
    /// <param name="takeChunk">Takes a chunk, in a turn.</param>
    /// <param name="takeFlashblock">Takes a flashblock, in a turn.</param>
    internal void Pull(
        FeedEffect effect, Func<Validated<ChunkProposal>, DateTimeOffset, FeedOutcome> takeChunk, Func<Validated<Flashblock>, DateTimeOffset, FeedOutcome> takeFlashblock)
    {
        switch (effect)
        {
            case FeedEffect.PullChunks pull:
                Pull((source, token) => source.PullChunksAsync(pull.Slot, pull.From, pull.Through, token), (chunks, at) => TakeAll(chunks, takeChunk, at));
                break;
            case FeedEffect.PullBlock pull:
                Pull(
                    (source, token) => source.PullBlockAsync(pull.BlockHash, pull.BeforeSlot, token),
                    (chunk, at) => TakeAll(chunk is { } found ? [found] : [], takeChunk, at));
                break;
            case FeedEffect.PullFlashblocks pull:
                Pull((source, token) => source.PullFlashblocksAsync(pull.Slot, pull.Chunk, pull.From, token), (found, at) => TakeAll(found, takeFlashblock, at));
                break;
            default:
                break;
        }
    }

    private static void TakeAll<T>(ImmutableArray<Validated<T>> messages, Func<Validated<T>, DateTimeOffset, FeedOutcome> take, DateTimeOffset now)
    {
        foreach (Validated<T> message in messages)
        {
            take(message, now);
        }
    }
}
