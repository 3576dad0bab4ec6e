using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.JsonRpc;

/// <summary>Several servers as one. A call goes to the first that is not resting; one that fails rests, longer each time, and the next one is asked.</summary>
public sealed class FailoverJsonRpc : IJsonRpc, IDisposable
{
    /// <summary>A fallback that hangs must not hold up the answers of a server that works.</summary>
    private static readonly TimeSpan SecondOpinionTimeout = TimeSpan.FromSeconds(2);

    private readonly Server[] _servers;
    private readonly int _attempts;
    private readonly TimeSpan _backoff;
    private readonly TimeSpan _maxBackoff;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private Server? _last;

    /// <summary>Makes one server of several.</summary>
    /// <param name="servers">Best first, at least one.</param>
    /// <param name="attempts">How often a call is tried, at least once.</param>
    /// <param name="backoff">First rest of a server that failed.</param>
    /// <param name="maxBackoff">Longest rest.</param>
    /// <param name="time">The clock of the rests.</param>
    public FailoverJsonRpc(IReadOnlyList<IJsonRpc> servers, int attempts, TimeSpan backoff, TimeSpan maxBackoff, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(servers);
        ArgumentOutOfRangeException.ThrowIfZero(servers.Count);
        ArgumentOutOfRangeException.ThrowIfLessThan(attempts, 1);
        _servers = [.. servers.Select(server => new Server(server))];
        _attempts = attempts;
        _backoff = backoff;
        _maxBackoff = maxBackoff;
        _time = time;
    }

    /// <summary>
    /// How long a call waits at most while all servers rest, so that the end of an outage is seen soon. A server
    /// that limits the request rate gets its whole rest.
    /// </summary>
    public TimeSpan LongestWait { get; init; } = TimeSpan.MaxValue;

    /// <summary>Connects to servers as every part of the product does: what fails in passing is tried again, and the next one is asked.</summary>
    /// <param name="endpoints">Their addresses, best first, at least one: http, https, ws or wss.</param>
    /// <param name="time">The clock of time-outs and rests.</param>
    /// <param name="options">Time-outs and attempts; null for their defaults.</param>
    /// <returns>The servers as one, to be disposed.</returns>
    public static FailoverJsonRpc Connect(IEnumerable<Uri> endpoints, TimeProvider time, L1Options? options = null)
    {
        L1Options how = options ?? new L1Options();
        return new FailoverJsonRpc(
            [.. endpoints.Select(IJsonRpc (endpoint) => endpoint.Scheme is "ws" or "wss"
                ? new WebSocketJsonRpc(endpoint, how.RequestTimeout, how.MaxReplyLength, time)
                : new HttpJsonRpc(endpoint, how.RequestTimeout, how.MaxReplyLength, time))],
            how.Attempts,
            how.Backoff,
            how.MaxBackoff,
            time)
        {
            LongestWait = how.LongestWait,
        };
    }

    /// <inheritdoc/>
    public string Endpoint
    {
        get
        {
            lock (_lock)
            {
                return (_last ?? Choose()).Rpc.Endpoint;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<L1Result<JsonElement>> CallAsync(string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        bool wasLost = false;
        for (int attempt = 1; ; attempt++)
        {
            Server server;
            TimeSpan wait;
            lock (_lock)
            {
                server = Choose();
                wait = server.RestsUntil - _time.GetUtcNow();
                if (wait > LongestWait && !server.AskedForQuiet)
                {
                    wait = LongestWait;
                }
            }

            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait, _time, cancellationToken).ConfigureAwait(false);
            }

            L1Result<JsonElement> result =
                await AskAsync(server, method, parameters, cancellationToken).ConfigureAwait(false);
            if (result is L1Result<JsonElement>.Failed { Failure: L1Failure.Refused { IsPruned: true } })
            {
                // The server is healthy, so it does not rest. Only this call goes on to the others.
                foreach (Server other in Awake().Where(other => other != server))
                {
                    if (await AskAsync(other, method, parameters, cancellationToken).ConfigureAwait(false)
                        is L1Result<JsonElement>.Ok found)
                    {
                        (server, result) = (other, found);
                        break;
                    }
                }
            }

            lock (_lock)
            {
                _last = server;
            }

            _ = result.TryGet(out _, out L1Failure? failure);
            if (failure is not { IsTransient: true } || attempt >= _attempts)
            {
                return wasLost && failure is L1Failure.Refused refused
                    ? new L1Result<JsonElement>.Failed(refused with { FollowsLostAttempt = true })
                    : result;
            }

            wasLost |= failure is not L1Failure.Refused { IsInconclusive: false };
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<(string Endpoint, JsonElement Result)>> CallOthersAsync(
        string except, string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        List<(string, JsonElement)> results = [];
        foreach (Server other in Awake().Where(other => other.Rpc.Endpoint != except))
        {
            using CancellationTokenSource deadline = new(SecondOpinionTimeout, TimeProvider.System);
            using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
            try
            {
                if (await AskAsync(other, method, parameters, both.Token).ConfigureAwait(false)
                    is L1Result<JsonElement>.Ok answer)
                {
                    results.Add((other.Rpc.Endpoint, answer.Value));
                }
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                lock (_lock)
                {
                    other.RestsUntil = _time.GetUtcNow() + _maxBackoff;
                }
            }
        }

        return results;
    }

    /// <inheritdoc/>
    public void Distrust()
    {
        lock (_lock)
        {
            if (_last is { } last && _servers.Length > 1)
            {
                last.RestsUntil = _time.GetUtcNow() + _maxBackoff;
            }
        }
    }

    /// <summary>Closes the connections to all servers.</summary>
    public void Dispose()
    {
        foreach (Server server in _servers)
        {
            (server.Rpc as IDisposable)?.Dispose();
        }
    }

    private async Task<L1Result<JsonElement>> AskAsync(
        Server server, string method, JsonArray parameters, CancellationToken cancellationToken)
    {
        L1Result<JsonElement> result = await server.Rpc
            .CallAsync(method, (JsonArray)parameters.DeepClone(), cancellationToken).ConfigureAwait(false);
        _ = result.TryGet(out _, out L1Failure? failure);
        lock (_lock)
        {
            server.Failures = failure is { IsTransient: true } ? server.Failures + 1 : 0;
            server.RestsUntil = server.Failures > 0 ? _time.GetUtcNow() + RestAfter(server.Failures) : default;
            server.AskedForQuiet =
                failure is L1Failure.Refused { IsRateLimit: true, Code: not (long)HttpStatusCode.ServiceUnavailable };
        }

        return result;
    }

    private Server[] Awake()
    {
        lock (_lock)
        {
            DateTimeOffset now = _time.GetUtcNow();
            return Array.FindAll(_servers, server => server.RestsUntil <= now);
        }
    }

    private TimeSpan RestAfter(int failures)
    {
        double rest = _backoff.TotalMilliseconds * Math.Pow(2, Math.Min(failures - 1, 30));
        return TimeSpan.FromMilliseconds(Math.Min(rest, _maxBackoff.TotalMilliseconds));
    }

    /// <summary>The first that does not rest, else the one that rests least long.</summary>
    private Server Choose()
    {
        DateTimeOffset now = _time.GetUtcNow();
        Server best = _servers[0];
        foreach (Server server in _servers)
        {
            if (server.RestsUntil <= now)
            {
                return server;
            }

            if (server.RestsUntil < best.RestsUntil)
            {
                best = server;
            }
        }

        return best;
    }

    private sealed class Server(IJsonRpc rpc)
    {
        public IJsonRpc Rpc { get; } = rpc;

        public int Failures { get; set; }

        public DateTimeOffset RestsUntil { get; set; }

        public bool AskedForQuiet { get; set; }
    }
}
