using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Cloud.Duties;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.JsonRpc;

/// <summary>Decides which server is asked next, by what each has answered. It does no I/O. Thread-safe.</summary>
/// <param name="servers">Best first.</param>
/// <param name="backoff">First rest of a server that failed. It doubles with each failure in a row.</param>
/// <param name="maxBackoff">Longest rest.</param>
/// <param name="time">The clock.</param>
internal sealed class ServerRanking(
    ImmutableArray<RpcServer> servers, TimeSpan backoff, TimeSpan maxBackoff, TimeProvider time)
{
    /// <summary>How long a fault lasts before the operator hears of it.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(10);

    private readonly Dictionary<RpcServer, Standing> _standings = servers.ToDictionary(one => one, _ => new Standing());
    private readonly Lock _gate = new();

    /// <summary>The server to ask, and for how long it still rests.</summary>
    /// <param name="needsProof">Whether one that has failed stays behind the others until it has answered.</param>
    public (RpcServer Server, TimeSpan RestLeft, bool AskedForQuiet) Choose(bool needsProof)
    {
        lock (_gate)
        {
            DateTimeOffset now = time.GetUtcNow();

            // An old head would look like a reorganisation, so no answer is better than one of a server that is behind.
            RpcServer best = servers.OrderBy(server => _standings[server] switch
            {
                { IsOut: true } => (3, default(DateTimeOffset)),
                var one when one.RestsUntil > now => (2, one.RestsUntil),
                var one => (needsProof && one.Fault is not null ? 1 : 0, default(DateTimeOffset)),
            }).First();
            return (best, _standings[best].RestsUntil - now, _standings[best].AskedForQuiet);
        }
    }

    /// <summary>The servers that may help out with one call, best first. None is known to hang.</summary>
    public RpcServer[] StandIns(RpcServer? except) =>
        Awake(except, static one => !one.IsOut && one.Fault?.Failure is not L1Failure.TimedOut);

    /// <summary>The servers that do not rest, best first.</summary>
    public RpcServer[] Awake(RpcServer? except) => Awake(except, static _ => true);

    /// <summary>Notes that a server is asked now.</summary>
    public Asking Begin(RpcServer server, RpcQuestion question)
    {
        lock (_gate)
        {
            // Only heads from before the question can show that its answer is old, however fast the chain grows.
            IEnumerable<(string, ServerHead)> witnesses =
                from other in servers
                let its = _standings[other]
                where other != server && its.Head is not null && other.ChainId is { } id && id == server.ChainId
                select (other.Name, its.Head!.Value);
            return new Asking(server, question, time.GetUtcNow(), question.IsForHead ? [.. witnesses] : []);
        }
    }

    /// <summary>Notes what a server has said.</summary>
    /// <returns>The same, or a failure in place of a head that is old or of another chain.</returns>
    public L1Result<JsonElement> End(Asking asking, L1Result<JsonElement> result)
    {
        lock (_gate)
        {
            (Standing standing, DateTimeOffset now) = (_standings[asking.Server], time.GetUtcNow());
            bool isOk = result.TryGet(out JsonElement value, out L1Failure? failure);
            if (asking.Question.HasBlobHashes && (isOk || failure is L1Failure.DropsBlobHashes))
            {
                standing.Unfit = failure is null ? null : new Trouble(failure, standing.Unfit?.Since ?? now);
            }

            if (isOk && asking.Question.IsForHead && Json.HeadIn(value) is { } head)
            {
                (standing.Head, failure) = (head, FindLag(asking, head, now));
                standing.IsOut = failure is not null;
            }

            // Whatever its words are, a server that refuses the newest block is of no use. Other refusals may be of
            // one method or one range, and say nothing of the server.
            if (failure is not null && (failure.IsTransient || asking.Question.IsForHead))
            {
                bool rests = failure.IsTransient && failure is not L1Failure.Behind;
                Fail(standing, failure, rests ? Backoff.After(++standing.Failures, backoff, maxBackoff) : default);
            }
            else if ((failure is null or L1Failure.Refused { IsVerdict: true }) && asking.At >= standing.FailedAt
                && !standing.IsOut)
            {
                (standing.Fault, standing.Failures, standing.RestsUntil) = (null, 0, default);
            }

            return isOk && failure is not null ? new L1Result<JsonElement>.Failed(failure) : result;
        }
    }

    /// <summary>Gives a server that is slow or has lied the longest rest. A liar's head counts no more.</summary>
    public void Suspend(RpcServer server, L1Failure why)
    {
        lock (_gate)
        {
            _standings[server].Head = why is L1Failure.Lie ? null : _standings[server].Head;
            Fail(_standings[server], why, maxBackoff);
        }
    }

    /// <summary>How each server is doing.</summary>
    /// <param name="chainTime">The time by which the chain's blocks are made.</param>
    public ImmutableArray<EndpointStatus> Report(DateTimeOffset chainTime)
    {
        lock (_gate)
        {
            DateTimeOffset now = time.GetUtcNow();
            return [.. servers.Select((server, i) => StatusOf(server, i + 1))];

            // Two keys of one provider have the same host.
            EndpointStatus StatusOf(RpcServer server, int place)
            {
                Standing standing = _standings[server];
                standing.Late = standing.Head?.AgeAt(chainTime) is { } age and > ServerHead.MaxAge
                    ? new Trouble(
                        new L1Failure.Behind(server.Name, $"{age:0} s behind the clock, unless L1 itself has stopped"),
                        standing.Late?.Since ?? now)
                    : null;
                Trouble? lasting = ((Trouble?[])[standing.Fault, standing.Unfit, standing.Late])
                    .FirstOrDefault(trouble => now - trouble?.Since >= Lasting);
                return new(
                    $"{place} {server.Name}", lasting is null ? null : $"Entry {place} of --l1: {lasting.Failure}");
            }
        }
    }

    private L1Failure? FindLag(Asking asking, ServerHead head, DateTimeOffset now)
    {
        string name = asking.Server.Name;
        if (asking.Server.ChainId is { } its && servers[0].ChainId is { } first && its != first)
        {
            return new L1Failure.Lie(name, $"it is on chain {its}, and the first endpoint on chain {first}");
        }

        return asking.Witnesses.Where(witness => head.IsBehind(witness.Head, now)).Select(witness =>
            new L1Failure.Behind(name, $"{witness.Head.Number - head.Number} blocks behind {witness.Name}"))
            .FirstOrDefault();
    }

    private RpcServer[] Awake(RpcServer? except, Func<Standing, bool> fits)
    {
        lock (_gate)
        {
            DateTimeOffset now = time.GetUtcNow();
            return
                [.. servers.Where(one => one != except && _standings[one].RestsUntil <= now && fits(_standings[one]))];
        }
    }

    private void Fail(Standing standing, L1Failure failure, TimeSpan rest)
    {
        standing.FailedAt = time.GetUtcNow();
        standing.Fault = new Trouble(failure, standing.Fault?.Since ?? standing.FailedAt);
        standing.RestsUntil = standing.FailedAt + rest;
        standing.AskedForQuiet =
            failure is L1Failure.Refused { IsRateLimit: true, Code: not (long)HttpStatusCode.ServiceUnavailable };
    }

    /// <summary>A question on its way, with the heads that the other servers had shown before it.</summary>
    internal sealed record Asking(
        RpcServer Server,
        RpcQuestion Question,
        DateTimeOffset At,
        ImmutableArray<(string Name, ServerHead Head)> Witnesses);

    private sealed record Trouble(L1Failure Failure, DateTimeOffset Since);

    private sealed class Standing
    {
        /// <summary>Why it has lost its place.</summary>
        public Trouble? Fault { get; set; }

        /// <summary>Why it cannot simulate blobs. It keeps its place for all else.</summary>
        public Trouble? Unfit { get; set; }

        /// <summary>That its head is old by the clock.</summary>
        public Trouble? Late { get; set; }

        /// <summary>Whether its last head was behind another server's, or of another chain.</summary>
        public bool IsOut { get; set; }

        public ServerHead? Head { get; set; }

        public int Failures { get; set; }

        public DateTimeOffset FailedAt { get; set; }

        public DateTimeOffset RestsUntil { get; set; }

        public bool AskedForQuiet { get; set; }
    }
}
