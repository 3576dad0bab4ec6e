using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cloud.L1.JsonRpc;

/// <summary>Several servers as one. A call goes to the best, and to the others if that gives no answer.</summary>
/// <remarks><see cref="ServerRanking"/> decides which is the best.</remarks>
public sealed class FailoverJsonRpc : IJsonRpc, IDisposable
{
    /// <summary>A server that hangs must not hold up the answers of one that works for longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly ImmutableArray<RpcServer> _servers;
    private readonly ServerRanking _ranking;
    private readonly int _attempts;
    private readonly TimeProvider _time;

    /// <summary>Null where the servers are judged by their answers to calls alone, and not by time.</summary>
    private readonly ServerSurvey? _survey;
    private volatile RpcServer? _last;

    /// <summary>Makes one server of several. It sends nothing but the calls, one attempt at a time.</summary>
    /// <param name="servers">Best first, at least one.</param>
    /// <param name="attempts">How often a call is tried, at least once.</param>
    /// <param name="backoff">First rest of a server that failed.</param>
    /// <param name="maxBackoff">Longest rest.</param>
    /// <param name="time">The clock of the rests.</param>
    public FailoverJsonRpc(IReadOnlyList<IJsonRpc> servers, int attempts, TimeSpan backoff, TimeSpan maxBackoff, TimeProvider time)
        : this([.. servers.Select(static server => new RpcServer(server))], attempts, backoff, maxBackoff, time, false)
    {
    }

    private FailoverJsonRpc(
        ImmutableArray<RpcServer> servers,
        int attempts,
        TimeSpan backoff,
        TimeSpan maxBackoff,
        TimeProvider time,
        bool compares)
    {
        ArgumentOutOfRangeException.ThrowIfZero(servers.Length);
        ArgumentOutOfRangeException.ThrowIfLessThan(attempts, 1);
        (_servers, _attempts, _time) = (servers, attempts, time);
        _ranking = new ServerRanking(servers, backoff, maxBackoff, time);
        _survey = compares && servers.Length > 1 ? new ServerSurvey(servers, _ranking, Patience, time) : null;
    }

    /// <summary>
    /// How long a call waits at most while all servers rest, so that the end of an outage is seen soon. A server
    /// that limits the request rate gets its whole rest.
    /// </summary>
    public TimeSpan LongestWait { get; init; } = TimeSpan.MaxValue;

    /// <summary>Connects to servers as the whole product does: their heads and speeds are compared too.</summary>
    /// <param name="endpoints">Their addresses, best first, at least one: http, https, ws or wss.</param>
    /// <param name="time">The clock of time-outs and rests.</param>
    /// <param name="options">Time-outs and attempts; null for their defaults.</param>
    /// <returns>The servers as one, to be disposed.</returns>
    public static FailoverJsonRpc Connect(IEnumerable<Uri> endpoints, TimeProvider time, L1Options? options = null)
    {
        L1Options how = options ?? new L1Options();
        return new FailoverJsonRpc(
            [.. endpoints.Select(endpoint => new RpcServer(Open(endpoint), endpoint))],
            how.Attempts,
            how.Backoff,
            how.MaxBackoff,
            time,
            compares: true)
        {
            LongestWait = how.LongestWait,
        };

        IJsonRpc Open(Uri endpoint) => endpoint.Scheme is "ws" or "wss"
            ? new WebSocketJsonRpc(endpoint, how.RequestTimeout, how.MaxReplyLength, time)
            : new HttpJsonRpc(endpoint, how.RequestTimeout, how.MaxReplyLength, time);
    }

    /// <inheritdoc/>
    public string Endpoint => (_last ?? _servers[0]).Name;

    /// <inheritdoc/>
    public Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        return AnswerAsync(new RpcQuestion(method, parameters), cancellationToken);
    }

    /// <inheritdoc/>
    public Task<JsonElement> GetHeaderAsync(string block, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(block);
        return AnswerAsync(RpcQuestion.ForHeader(block), cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<(string Endpoint, JsonElement Result)>> CallOthersAsync(
        string except, string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        RpcQuestion question = new(method, parameters, method is "eth_getBlockByNumber" or "eth_getBlockByHash");
        List<(string, JsonElement)> results = [];

        // Two keys of one provider have one name.
        RpcServer? first = _servers.Prepend(_last).FirstOrDefault(one => one?.Name == except);
        foreach (RpcServer other in _ranking.SecondOpinions(first))
        {
            using CancellationTokenSource deadline = new(Patience, TimeProvider.System);
            using CancellationTokenSource both =
                CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            try
            {
                if (await AskAsync(other, question, both.Token).ConfigureAwait(false) is { Failure: null } ok)
                {
                    results.Add((other.Name, ok.Value));
                }
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                _ranking.Suspend(other, new L1Failure.TimedOut(other.Name, method, Patience));
            }
        }

        return results;
    }

    /// <inheritdoc/>
    /// <remarks>It waits for two seconds at most. A slow server goes on after that, until a call times out.</remarks>
    public async Task TellOthersAsync(
        string method, IEnumerable<JsonArray> calls, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(calls);
        Task told = Task.WhenAll(_ranking.StandIns(_last).Select(TellAsync));
        using CancellationTokenSource patience = new(Patience, TimeProvider.System);
        try
        {
            await told.WaitAsync(patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // A spare server must not hold up the caller.
        }

        async Task TellAsync(RpcServer server)
        {
            foreach (JsonArray parameters in calls)
            {
                if (await server.AskAsync(new RpcQuestion(method, parameters), cancellationToken).ConfigureAwait(false)
                    is { Failure.IsTransient: true })
                {
                    return;
                }
            }
        }
    }

    /// <inheritdoc/>
    public void Distrust()
    {
        if (_last is { } last && _servers.Length > 1)
        {
            _ranking.Suspend(
                last, new L1Failure.Lie(last.Name, "its blocks, events and contract state disagree, as the log shows"));
        }
    }

    /// <inheritdoc/>
    IReadOnlyList<EndpointStatus> IJsonRpc.Report(DateTimeOffset chainTime) => _ranking.Report(chainTime);

    /// <summary>Closes the connections to all servers.</summary>
    public void Dispose()
    {
        _survey?.Dispose();
        foreach (RpcServer server in _servers)
        {
            (server.Rpc as IDisposable)?.Dispose();
        }
    }

    private async Task<JsonElement> AnswerAsync(RpcQuestion question, CancellationToken token)
    {
        await (_survey?.BeginAsync() ?? Task.CompletedTask).WaitAsync(token).ConfigureAwait(false);
        bool wasLost = false;
        for (int attempt = 1; ; attempt++)
        {
            (RpcServer server, TimeSpan rest, bool askedForQuiet) = _ranking.Choose(needsProof: _survey is not null);
            TimeSpan wait = rest > LongestWait && !askedForQuiet ? LongestWait : rest;
            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait, _time, token).ConfigureAwait(false);
            }

            (server, ServerAnswer result, bool wasRaced) =
                await RaceAsync(server, question, token).ConfigureAwait(false);
            wasLost |= wasRaced;
            bool isTransient = result.Failure is { IsTransient: true };

            // Any other refusal may be this server's alone: expired history, a closed method, a quota, a revoked key.
            foreach (RpcServer other in isTransient || result.IsFinal ? [] : _ranking.StandIns(server))
            {
                ServerAnswer second = await AskAsync(other, question, token).ConfigureAwait(false);
                wasLost |= second.IsLost || result.IsLost;
                if (second.IsFinal)
                {
                    (server, result) = (other, second);
                    break;
                }
            }

            _last = server;
            if (result.IsFinal)
            {
                _ranking.Confirm(server);
            }

            if (!isTransient || attempt >= _attempts)
            {
                return result.Failure switch
                {
                    null => result.Value,
                    L1Failure.Refused refused when wasLost =>
                        throw new L1Exception(refused with { FollowsLostAttempt = true }),
                    var failure => throw new L1Exception(failure),
                };
            }

            wasLost |= result.IsLost;
        }
    }

    /// <summary>Asks a server, and the next one too if it takes long. One that is overtaken loses its place.</summary>
    private async Task<(RpcServer Server, ServerAnswer Result, bool WasRaced)> RaceAsync(
        RpcServer server, RpcQuestion question, CancellationToken token)
    {
        if (_survey is null)
        {
            return (server, await AskAsync(server, question, token).ConfigureAwait(false), false);
        }

        using CancellationTokenSource race = CancellationTokenSource.CreateLinkedTokenSource(token);
        try
        {
            Task<ServerAnswer> first = AskAsync(server, question, race.Token);
            if (await Task.WhenAny(first, Task.Delay(Patience, _time, race.Token)).ConfigureAwait(false) == first
                || _ranking.StandIns(server) is not [var next, ..])
            {
                return (server, await first.ConfigureAwait(false), false);
            }

            Task<ServerAnswer> second = AskAsync(next, question, race.Token);
            if (await Task.WhenAny(first, second).ConfigureAwait(false) == second
                && await second.ConfigureAwait(false) is { IsFinal: true } answer)
            {
                _ranking.Suspend(server, new L1Failure.TimedOut(server.Name, question.Method, Patience));
                return (next, answer, true);
            }

            return (server, await first.ConfigureAwait(false), true);
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task<ServerAnswer> AskAsync(RpcServer server, RpcQuestion question, CancellationToken token)
    {
        ServerRanking.Asking asking = _ranking.Begin(server, question);
        return _ranking.End(asking, await server.AskAsync(question, token).ConfigureAwait(false));
    }
}
