using System.Collections.Immutable;

namespace Cloud.L1.JsonRpc;

/// <summary>Asks all servers for their heads, beside the calls. Thread-safe.</summary>
/// <remarks>
/// This shows that the server in use stands still, that a spare one is broken or on another chain, and that one which
/// failed is back.
/// </remarks>
/// <param name="servers">All servers.</param>
/// <param name="ranking">Told of the answers.</param>
/// <param name="patience">The longest that a good server takes to answer.</param>
/// <param name="time">The clock.</param>
internal sealed class ServerSurvey(
    ImmutableArray<RpcServer> servers, ServerRanking ranking, TimeSpan patience, TimeProvider time) : IDisposable
{
    /// <summary>Half a slot of Ethereum.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(6);

    private readonly Dictionary<RpcServer, Task> _probes = servers.ToDictionary(one => one, _ => Task.CompletedTask);
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private long _begunAt;
    private Task? _first;

    /// <summary>Begins a round if one is due.</summary>
    /// <returns>Ends with the first round, or an interval: no answer is believed before a comparison.</returns>
    public Task BeginAsync()
    {
        lock (_gate)
        {
            if (_closed.IsCancellationRequested || (_first is not null && time.GetElapsedTime(_begunAt) < Interval))
            {
                return _first ?? Task.CompletedTask;
            }

            _begunAt = time.GetTimestamp();
            RpcServer inUse = ranking.Choose(needsProof: true).Server;
            Task spares = Task.WhenAll(ranking.Awake(except: inUse).Select(spare => Probe(spare, Task.CompletedTask)));

            // Last, so that its head is compared with the others' new ones.
            if (ranking.Awake(except: null).Contains(inUse))
            {
                _ = Probe(inUse, Task.WhenAny(spares, Task.Delay(patience, time, _closed.Token)));
            }

            return _first ??= Task.WhenAny(Task.WhenAll(_probes.Values), Task.Delay(Interval, time, _closed.Token));
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (!_closed.IsCancellationRequested)
            {
                _closed.Cancel();
                _closed.Dispose();
            }
        }
    }

    /// <summary>A server that has not answered the last probe gets no further one.</summary>
    private Task Probe(RpcServer server, Task after) =>
        _probes[server] = _probes[server].IsCompleted ? ProbeAsync(server, after, _closed.Token) : _probes[server];

    /// <summary>It is no loop, and nobody awaits it: its failure is the server's, which an alarm names.</summary>
    private async Task ProbeAsync(RpcServer server, Task after, CancellationToken closed)
    {
        try
        {
            await AskAsync(server, after, closed).ConfigureAwait(false);
        }
        catch (Exception exception) when (!closed.IsCancellationRequested)
        {
            // Health needs no key, and a message may have the server's.
            ranking.Suspend(
                server, new L1Failure.Unreachable(server.Name, $"its probe failed with {exception.GetType().Name}"));
        }
    }

    private async Task AskAsync(RpcServer server, Task after, CancellationToken closed)
    {
        await server.LearnChainAsync(closed).ConfigureAwait(false);
        await after.ConfigureAwait(false);
        closed.ThrowIfCancellationRequested();
        ServerRanking.Asking asking = ranking.Begin(server, RpcQuestion.ForHeader(BlockTag.Latest.Text));
        Task overdue = Task.Delay(patience, time, closed);
        ServerAnswer head = await server.AskAsync(asking.Question, closed).ConfigureAwait(false);
        if (head.Failure is null && overdue.IsCompletedSuccessfully && ranking.StandIns(server).Length > 0)
        {
            // Before the answer is noted, so that it tells the head and does not end the fault.
            ranking.Suspend(server, new L1Failure.TimedOut(server.Name, asking.Question.Method, patience));
        }

        _ = ranking.End(asking, head);
        if (head.Failure is null && ServerHead.In(head.Value) is { } own)
        {
            await CompareAsync(server, own, closed).ConfigureAwait(false);
        }
    }

    /// <summary>Looks whether the heads of the servers that are not ahead of this one are on its chain.</summary>
    private async Task CompareAsync(RpcServer server, ServerHead own, CancellationToken closed)
    {
        foreach ((RpcServer other, ServerHead its) in ranking.HeadsUpTo(own.Number, except: server))
        {
            Hash256? hash = its.Number == own.Number ? own.Hash
                : its.Number + 1 == own.Number ? own.ParentHash
                : await server.AskAsync(RpcQuestion.ForHeader(BlockTag.Of(its.Number).Text), closed)
                    .ConfigureAwait(false) is { Failure: null } header ? ServerHead.In(header.Value)?.Hash
                : null;
            if (hash is not null && its.Hash is not null)
            {
                ranking.NoteComparison(server, other, its.Number, hash == its.Hash);
            }
        }
    }
}
