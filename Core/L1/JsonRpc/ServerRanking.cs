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
    private readonly long _start = time.GetTimestamp();
    private ulong? _chainId;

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
    public RpcServer[] StandIns(RpcServer? except) =>
        Awake(except, one => WhyOut(one) is null && _standings[one].Fault?.Failure is not L1Failure.TimedOut);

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
    /// <returns>The same, or a failure in place of a head that is old or of another chain.</returns>
    public L1Result<JsonElement> End(Asking asking, L1Result<JsonElement> result)
    {
        lock (_gate)
        {
            (Standing standing, TimeSpan now) = (_standings[asking.Server], Now);
            bool isOk = result.TryGet(out JsonElement value, out L1Failure? failure);
            if (asking.Question.HasBlobHashes && (isOk || failure is L1Failure.DropsBlobHashes))
            {
                standing.Unfit = failure is null ? null : new Trouble(failure, standing.Unfit?.Since ?? now);
            }

            bool isAnswer = failure is null or L1Failure.Refused { IsVerdict: true };
            if (!asking.Question.IsForHead)
            {
                standing.Unanswered = isAnswer ? null : (standing.Unanswered?.First ?? now, now);
            }
            else if (isOk && ServerHead.In(value) is { } head)
            {
                NoteHead(standing, head, asking);
                failure = WhyOut(asking.Server);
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
            TimeSpan since = _standings[one].Comparisons.GetValueOrDefault(other) is { IsSame: false } earlier
                ? earlier.Since
                : Now;
            _standings[one].Comparisons[other] = _standings[other].Comparisons[one] = new(number, isSame, since);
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
                Trouble? lasting = ((Trouble?[])[FindDispute(server), standing.Fault, standing.Unfit, standing.Late])
                    .FirstOrDefault(trouble => now - trouble?.Since >= Lasting);
                return new(
                    $"{place} {server.Name}", lasting is null ? null : $"Entry {place} of --l1: {lasting.Failure}");
            }
        }
    }

    /// <summary>Anybody can claim a higher head, so a server is behind only if its own head is no good.</summary>
    private void NoteHead(Standing standing, ServerHead head, Asking asking)
    {
        DateTimeOffset clock = time.GetUtcNow();
        standing.HeadSince = standing.Head?.Number == head.Number ? standing.HeadSince : Now;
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

        // A head that moves, however late, is of more use than a server that answers nothing.
        Standing standing = _standings[server];
        return standing.Leaders.Where(leader => standing.StandsStill || !IsUseless(_standings[leader.Server]))
            .Select(leader => new L1Failure.Behind(server.Name, $"{leader.Blocks} blocks behind {leader.Server.Name}"))
            .FirstOrDefault();
    }

    /// <summary>The other servers of its chain id that have shown a head lately.</summary>
    private IEnumerable<RpcServer> Peers(RpcServer server) => servers.Where(other =>
        other != server && other.ChainId is { } id && id == server.ChainId
        && _standings[other] is { Head: not null } its && (Now - its.HeardAt).TotalSeconds <= ServerHead.MaxAge);

    /// <summary>That a server differs from an earlier one in use, for longer than a fork at the tip lasts.</summary>
    /// <remarks>This only raises an alarm. A vote would let two servers that are stuck exclude a good one.</remarks>
    private Trouble? FindDispute(RpcServer server) => (
        from rival in Peers(server)
        where servers.IndexOf(rival) < servers.IndexOf(server) && WhyOut(rival) is null
        let found = _standings[server].Comparisons.GetValueOrDefault(rival)
        where found is { IsSame: false } && (Now - found.Since).TotalSeconds > ServerHead.MaxAge
        select new Trouble(
            new L1Failure.Unavailable($"L1 endpoint {server.Name} has another block {found.Number} than {rival.Name}. "
                + "Compare both with a source that you trust, and take the wrong one out of --l1."),
            found.Since)).FirstOrDefault();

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

    private sealed record Comparison(ulong Number, bool IsSame, TimeSpan Since);

    private sealed class Standing
    {
        /// <summary>The last comparison of its chain with that of each other server.</summary>
        public Dictionary<RpcServer, Comparison> Comparisons { get; } = [];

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

        /// <summary>The calls in a row that it has not answered, apart from those for its head.</summary>
        public (TimeSpan First, TimeSpan Last)? Unanswered { get; set; }

        public int Failures { get; set; }

        public TimeSpan FailedAt { get; set; }

        public TimeSpan RestsUntil { get; set; }

        public bool AskedForQuiet { get; set; }
    }
}
