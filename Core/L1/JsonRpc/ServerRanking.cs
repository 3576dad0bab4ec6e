using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Cloud.Duties;

namespace Cloud.L1.JsonRpc;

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

    /// <summary>The same for another chain, which a fork at the tip also shows for a moment.</summary>
    private static readonly TimeSpan LastingFork = TimeSpan.FromSeconds(ServerHead.MaxAge);

    private static readonly ServerAnswer NoBlock = new(JsonElement.Parse("null"));

    private readonly Dictionary<RpcServer, Standing> _standings = servers.ToDictionary(one => one, _ => new Standing());
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private ulong? _chainId;

    private ChainVote Vote => field ??= new ChainVote(servers, IsLive);

    /// <summary>Time since the start. It does not step when the machine's clock is set.</summary>
    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>The server to ask, and for how long it still rests.</summary>
    /// <param name="needsProof">Whether one that has failed stays behind the others until it has answered.</param>
    public (RpcServer Server, TimeSpan RestLeft, bool AskedForQuiet) Choose(bool needsProof)
    {
        lock (_gate)
        {
            TimeSpan now = Now;

            // An old head would look like a reorganisation, so no answer is better than one of a server that is behind.
            RpcServer best = servers.OrderBy(server => _standings[server] switch
            {
                _ when WhyOut(server) is not null => (3, TimeSpan.Zero),
                var one when one.RestsUntil > now => (2, one.RestsUntil),
                var one => (needsProof && one.Fault is not null ? 1 : 0, TimeSpan.Zero),
            }).First();
            return (best, _standings[best].RestsUntil - now, _standings[best].AskedForQuiet);
        }
    }

    /// <summary>The servers that may help out with one call, best first. None is known to hang.</summary>
    public RpcServer[] StandIns(RpcServer? except) => Awake(except, one => WhyOut(one) is null && !Hangs(one));

    /// <summary>The same and those on another chain, since the server in use may have missed a fork of L1.</summary>
    public RpcServer[] SecondOpinions(RpcServer? except) =>
        Awake(except, one => WhyOut(one) is null or L1Failure.OnOtherChain && !Hangs(one));

    /// <summary>The servers that do not rest, best first.</summary>
    public RpcServer[] Awake(RpcServer? except) => Awake(except, static _ => true);

    /// <summary>Notes that a caller has got a server's answer. The first such server's chain stays L1.</summary>
    public void Confirm(RpcServer server)
    {
        lock (_gate)
        {
            _chainId ??= server.ChainId;
        }
    }

    /// <summary>Notes that a server is asked now.</summary>
    public Asking Begin(RpcServer server, RpcQuestion question)
    {
        lock (_gate)
        {
            // Only heads from before the question can show that its answer is old, however fast the chain grows.
            IEnumerable<(RpcServer, ServerHead)> witnesses =
                from other in servers
                let its = _standings[other]
                where other != server && its.Head is not null && other.ChainId is { } id && id == server.ChainId
                select (other, its.Head!.Value);
            return new Asking(server, question, Now, question.IsForHead ? [.. witnesses] : []);
        }
    }

    /// <summary>Notes what a server has said.</summary>
    /// <returns>
    /// The same; or a failure in place of a head that is old or of another chain; or no final block in place of one
    /// that a better server has not reached.
    /// </returns>
    public ServerAnswer End(Asking asking, ServerAnswer result)
    {
        lock (_gate)
        {
            (Standing standing, TimeSpan now) = (_standings[asking.Server], Now);
            (JsonElement value, L1Failure? failure) = result;
            bool isOk = failure is null;
            if (asking.Question.HasBlobHashes && (isOk || failure is L1Failure.DropsBlobHashes))
            {
                standing.Unfit = failure is null ? null : new Trouble(failure, standing.Unfit?.Since ?? now);
            }

            bool isAnswer = result.IsFinal;
            if (!asking.Question.IsForHead)
            {
                standing.Unanswered = isAnswer ? null : (standing.Unanswered?.First ?? now, now);
            }
            else if (isOk && ServerHead.In(value) is { } head)
            {
                NoteHead(standing, head, asking);
                failure = WhyOut(asking.Server);
            }

            if (isOk && asking.Question.IsForFinal && ServerHead.In(value) is { } final
                && IsPremature(asking.Server, final))
            {
                result = NoBlock;
            }

            // Whatever its words are, a server that refuses the newest block is of no use. Other refusals may be of
            // one method or one range, and say nothing of the server.
            if (failure is not null && (failure.IsTransient || asking.Question.IsForHead))
            {
                bool rests = failure.IsTransient && failure is not L1Failure.Behind;
                Fail(standing, failure, rests ? Backoff.After(++standing.Failures, backoff, maxBackoff) : default);
            }
            else if (isAnswer && asking.At >= standing.FailedAt && WhyOut(asking.Server) is null)
            {
                (standing.Fault, standing.Failures, standing.RestsUntil) = (null, 0, default);
            }

            return failure is null ? result : new ServerAnswer(default, failure);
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

    /// <summary>The heads up to a height that the other servers of the same chain id have shown lately.</summary>
    public (RpcServer Server, ServerHead Head)[] HeadsUpTo(ulong number, RpcServer except)
    {
        lock (_gate)
        {
            return
            [
                .. from other in Peers(except)
                   let head = _standings[other].Head!.Value
                   where head.Number <= number
                   select (other, head),
            ];
        }
    }

    /// <summary>Notes whether two servers have the same block at a height.</summary>
    public void NoteComparison(RpcServer one, RpcServer other, ulong number, bool isSame)
    {
        lock (_gate)
        {
            Vote.Record(one, other, number, isSame);
        }
    }

    /// <summary>How each server is doing.</summary>
    /// <param name="chainTime">The time by which the chain's blocks are made.</param>
    public ImmutableArray<EndpointStatus> Report(DateTimeOffset chainTime)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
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
                Trouble? lasting = ((Trouble?[])[standing.Fault, standing.Unfit, standing.Late]).FirstOrDefault(
                    one => now - one?.Since >= (one?.Failure is L1Failure.OnOtherChain ? LastingFork : Lasting));
                return new(
                    $"{place} {server.Name}", lasting is null ? null : $"Entry {place} of --l1: {lasting.Failure}");
            }
        }
    }

    /// <summary>Anybody can claim a higher head, so a server is behind only if its own head is no good.</summary>
    private void NoteHead(Standing standing, ServerHead head, Asking asking)
    {
        DateTimeOffset clock = time.GetUtcNow();
        if (standing.Head?.Number != head.Number)
        {
            (standing.HeadSince, standing.WasPunctual) = (Now, head.AgeAt(clock) <= ServerHead.MaxPause);
        }

        (standing.Head, standing.HeardAt) = (head, Now);
        standing.StandsStill = (Now - standing.HeadSince).TotalSeconds > ServerHead.MaxPause;
        standing.Leaders =
        [
            .. from witness in asking.Witnesses
               where (standing.StandsStill || head.AgeAt(clock) > ServerHead.MaxPause)
                   && head.IsBehind(witness.Head, clock)
               select (witness.Server, witness.Head.Number - head.Number),
        ];
    }

    /// <summary>Why a server's answers are worse than none; null if they are not.</summary>
    private L1Failure? WhyOut(RpcServer server)
    {
        ulong? chain =
            _chainId ?? servers.Select(static one => one.ChainId).FirstOrDefault(static id => id is not null);
        if (server.ChainId != chain)
        {
            return server.ChainId is { } its
                ? new L1Failure.Lie(server.Name, $"it is on chain {its}, and L1 is chain {chain}")
                : new L1Failure.Unavailable($"L1 endpoint {server.Name} has not told its chain id.");
        }

        return Vote.FindDefeat(server) ?? FindLag(server);
    }

    /// <summary>That a server is behind others; null if it is not, or if L1 itself may pause.</summary>
    private L1Failure.Behind? FindLag(RpcServer server)
    {
        // A head that moves, however late, is of more use than a server that answers nothing.
        Standing standing = _standings[server];
        (RpcServer Server, ulong Blocks)[] leaders =
        [
            .. standing.Leaders.Where(leader => Vote.FindDefeat(leader.Server) is null
                && (standing.StandsStill || !IsUseless(_standings[leader.Server]))),
        ];
        return leaders is [var first, ..] && leaders.Length > Peers(server).Count(Confirms)
            ? new L1Failure.Behind(server.Name, $"{first.Blocks} blocks behind {first.Server.Name}")
            : null;

        // In a pause each had the last block in time. Servers that lag together get theirs late.
        bool Confirms(RpcServer other) => IsLive(other) && Vote.Agree(server, other) && standing.WasPunctual
            && _standings[other] is { WasPunctual: true } its && its.Head?.Number == standing.Head?.Number;
    }

    /// <summary>Whether a better server that is live is still below a block.</summary>
    /// <remarks>Finality takes L1 over ten minutes, so a spare server has made such a final block up.</remarks>
    private bool IsPremature(RpcServer server, ServerHead final) => Peers(server).Any(better =>
        servers.IndexOf(better) < servers.IndexOf(server) && IsLive(better) && Vote.FindDefeat(better) is null
        && _standings[better].Head!.Value.Number < final.Number);

    /// <summary>Whether a server counts against others: it answers, and is neither stuck nor syncing.</summary>
    /// <remarks>
    /// A good server is not heard during its longest rest and the surveys around it. The machine's clock may be slow,
    /// so a head that stands still is timed here too.
    /// </remarks>
    private bool IsLive(RpcServer server) => _standings[server] is { Head: { } head } its
        && Now - its.HeardAt <= maxBackoff + (2 * ServerSurvey.Interval)
        && Math.Max((Now - its.HeadSince).TotalSeconds, head.AgeAt(time.GetUtcNow())) <= ServerHead.MaxAge;

    /// <summary>The other servers of its chain id that have shown a head lately.</summary>
    private IEnumerable<RpcServer> Peers(RpcServer server) => servers.Where(other =>
        other != server && other.ChainId is { } id && id == server.ChainId
        && _standings[other] is { Head: not null } its && (Now - its.HeardAt).TotalSeconds <= ServerHead.MaxAge);

    private bool Hangs(RpcServer server) => _standings[server].Fault?.Failure is L1Failure.TimedOut;

    /// <summary>Whether it has failed for long: with its head, or lately with every other call.</summary>
    private bool IsUseless(Standing standing) => Now - standing.Fault?.Since >= Lasting
        || (standing.Unanswered is var (first, last) && last - first >= Lasting && Now - last < maxBackoff);

    private RpcServer[] Awake(RpcServer? except, Func<RpcServer, bool> fits)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            return [.. servers.Where(one => one != except && _standings[one].RestsUntil <= now && fits(one))];
        }
    }

    private void Fail(Standing standing, L1Failure failure, TimeSpan rest)
    {
        standing.FailedAt = Now;
        standing.Fault = new Trouble(failure, standing.Fault?.Since ?? standing.FailedAt);
        standing.RestsUntil = standing.FailedAt + rest;
        standing.AskedForQuiet =
            failure is L1Failure.Refused { IsRateLimit: true, Code: not (long)HttpStatusCode.ServiceUnavailable };
    }

    /// <summary>A question on its way, with the heads that the other servers had shown before it.</summary>
    internal sealed record Asking(
        RpcServer Server,
        RpcQuestion Question,
        TimeSpan At,
        ImmutableArray<(RpcServer Server, ServerHead Head)> Witnesses);

    private sealed record Trouble(L1Failure Failure, TimeSpan Since);

    private sealed class Standing
    {
        /// <summary>Why it has lost its place.</summary>
        public Trouble? Fault { get; set; }

        /// <summary>Why it cannot simulate blobs. It keeps its place for all else.</summary>
        public Trouble? Unfit { get; set; }

        /// <summary>That its head is old by the clock.</summary>
        public Trouble? Late { get; set; }

        /// <summary>The servers that were ahead of its last head, if that was old or stood still.</summary>
        public ImmutableArray<(RpcServer Server, ulong Blocks)> Leaders { get; set; } = [];

        public ServerHead? Head { get; set; }

        public TimeSpan HeadSince { get; set; }

        public TimeSpan HeardAt { get; set; }

        public bool StandsStill { get; set; }

        /// <summary>Whether its head was new by the clock when it first showed it.</summary>
        public bool WasPunctual { get; set; }

        /// <summary>The calls in a row that it has not answered, apart from those for its head.</summary>
        public (TimeSpan First, TimeSpan Last)? Unanswered { get; set; }

        public int Failures { get; set; }

        public TimeSpan FailedAt { get; set; }

        public TimeSpan RestsUntil { get; set; }

        public bool AskedForQuiet { get; set; }
    }
}
