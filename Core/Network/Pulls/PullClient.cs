using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Pulls;

/// <summary>Asks several peers, so that one which is silent or lies decides nothing. Thread-safe.</summary>
internal sealed class PullClient(PeerRouter router, PipelineOptions options, DutyScope scope)
{
    private const int MaxAsked = 8;

    // For this long nobody waits for a peer that has left a request unanswered. It is still asked.
    private static readonly TimeSpan Distrust = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BlobTimeout = TimeSpan.FromSeconds(5);
    private static readonly Validity.Rejected WrongAnswer = new(RejectReason.Inconsistent, PeerPenalty.MidTolerance);

    private readonly ConcurrentDictionary<ulong, Call> _calls = new();

    // The silos of a cluster all hear each other's answers, and must not share IDs.
    private long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & (long.MaxValue / 2);
    private int _turn;

    /// <summary>Asks until an answer is enough, all peers have answered, or the time is over.</summary>
    /// <param name="request">The request.</param>
    /// <param name="take">Checks one answer, and keeps what is valid. It is not called concurrently.</param>
    /// <returns>Whether a member or a dialed peer has given a valid answer, or anybody one that is enough.</returns>
    internal async Task<bool> AskAsync(PeerRequest request, Func<ImmutableArray<byte[]>, ValueTask<AnswerUse>> take)
    {
        ulong id = (ulong)Interlocked.Increment(ref _lastId);
        Call call = _calls[id] = new Call(new Signal(scope.Time));
        try
        {
            return await AskAsync(call, request, request.ToFrame(id).Encode(), take);
        }
        finally
        {
            _calls.TryRemove(id, out _);
        }
    }

    /// <summary>Takes an answer. One that nobody waits for is dropped.</summary>
    internal void OnAnswer(PeerSession peer, ulong id, ImmutableArray<byte[]> items)
    {
        if (_calls.TryGetValue(id, out Call? call) && (peer.IsSilos || call.Open.TryRemove(peer, out _)))
        {
            call.Answers.Enqueue((peer, items));
            call.Changed.Pulse();
        }
    }

    private async Task<bool> AskAsync(
        Call call, PeerRequest request, byte[] frame, Func<ImmutableArray<byte[]>, ValueTask<AnswerUse>> take)
    {
        // The duties wait for a port as long as for a call, and must get what has come until then.
        TimeSpan limit = request.Kind == RequestKind.Blob ? BlobTimeout : options.CallTimeout * 0.8;
        TimeSpan stagger = request.IsBulky ? limit / 4 : TimeSpan.Zero;
        Queue<PeerSession> left = new(ChoosePeers());
        List<PeerSession> waiting = [];
        long start = scope.Time.GetTimestamp();
        TimeSpan nextAt = TimeSpan.Zero;

        // Anybody can connect and stay silent, so only members and dialed peers get all the time.
        TimeSpan graceEnd = TimeSpan.Zero;
        bool isAnswered = false;
        while (true)
        {
            while (call.Answers.TryDequeue(out (PeerSession Peer, ImmutableArray<byte[]> Items) answer))
            {
                waiting.Remove(answer.Peer);
                AnswerUse use = await take(answer.Items);
                if (use == AnswerUse.Enough)
                {
                    return true;
                }

                isAnswered |= use == AnswerUse.Partial && answer.Peer.IsTrusted;
                if (use == AnswerUse.Invalid)
                {
                    answer.Peer.Penalize(WrongAnswer);
                }
            }

            TimeSpan elapsed = scope.Time.GetElapsedTime(start);
            bool isAwaited = waiting.Exists(peer =>
                (request.IsPoll ? !peer.IsClosed : IsResponsive(peer)) && (peer.IsTrusted || elapsed < graceEnd));
            if (elapsed >= limit)
            {
                waiting.ForEach(peer => peer.MissedAt = scope.Time.GetTimestamp());
                return isAnswered;
            }

            if (left.Count > 0 && (elapsed >= nextAt || !isAwaited))
            {
                PeerSession peer = left.Dequeue();
                waiting.Add(peer);
                call.Open[peer] = true;
                peer.Send(frame);
                nextAt = elapsed + stagger;
                graceEnd = peer.IsTrusted ? graceEnd : elapsed + (limit / 4);
            }
            else if (left.Count == 0 && !isAwaited
                && (isAnswered || !waiting.Exists(static peer => peer.IsTrusted && !peer.IsClosed)))
            {
                return isAnswered;
            }
            else
            {
                TimeSpan until = left.Count > 0 && nextAt < limit ? nextAt : limit;
                until = elapsed < graceEnd && graceEnd < until ? graceEnd : until;
                await call.Changed.WaitAsync(() => !call.Answers.IsEmpty, until - elapsed, scope.Stopped);
            }
        }
    }

    private bool IsResponsive(PeerSession peer) =>
        !peer.IsClosed && (peer.MissedAt is not { } at || scope.Time.GetElapsedTime(at) > Distrust);

    /// <summary>Members and dialed peers first, and each time beginning with another.</summary>
    private IEnumerable<PeerSession> ChoosePeers()
    {
        PeerSession[] all = [.. router.Audience.Where(peer => !peer.IsSilos || router.SilosHaveLinks)];
        int turn = (Interlocked.Increment(ref _turn) & int.MaxValue) % Math.Max(1, all.Length);
        return all.Skip(turn).Concat(all.Take(turn))
            .OrderBy(peer => (!peer.IsTrusted, !IsResponsive(peer)))
            .Take(MaxAsked);
    }

    private sealed record Call(Signal Changed)
    {
        internal ConcurrentDictionary<PeerSession, bool> Open { get; } = new();

        internal ConcurrentQueue<(PeerSession Peer, ImmutableArray<byte[]> Items)> Answers { get; } = new();
    }
}
