using System.Collections.Concurrent;
using Cloud.Consensus.Cluster;

namespace Cloud.Silo.Clustering;

/// <summary>Logs that notice one which is shorter than they have seen it.</summary>
internal sealed class GuardedLogs(ILogStore inner, ClusterGuard guard) : ILogStore
{
    // Two logs for each key. An entry never says more than the store had.
    private readonly ConcurrentDictionary<string, Seen> _seen = new(StringComparer.Ordinal);

    public async Task<StoredLog> ReadAsync(string name)
    {
        Seen seen = _seen.GetValueOrDefault(name);
        StoredLog log = await inner.ReadAsync(name).ConfigureAwait(false);
        bool isShort = (log.Term, log.Entries.Count).CompareTo((seen.Term, seen.Entries)) < 0;
        await guard.VerifyAsync(isShort ? new($"the log {name} lacks flashblocks", seen.At) : null)
            .ConfigureAwait(false);
        _seen[name] = new Seen(log.Term, log.Entries.Count, log.Version, guard.Now);
        return log;
    }

    public async Task<string?> BeginAsync(string name, string version, ulong term)
    {
        string? next = await WatchAsync(inner.BeginAsync(name, version, term)).ConfigureAwait(false);
        if (next is not null)
        {
            _seen[name] = new Seen(term, 0, next, guard.Now);
        }

        return next;
    }

    public async Task<string?> AppendAsync(string name, string version, byte[] entry)
    {
        string? next = await WatchAsync(inner.AppendAsync(name, version, entry)).ConfigureAwait(false);
        if (next is not null && _seen.TryGetValue(name, out Seen seen) && seen.Version == version)
        {
            _seen.TryUpdate(name, new Seen(seen.Term, seen.Entries + 1, next, guard.Now), seen);
        }

        return next;
    }

    private async Task<string?> WatchAsync(Task<string?> write)
    {
        try
        {
            return await write.ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            guard.NoteFailure(exception);
            throw;
        }
    }

    private readonly record struct Seen(ulong Term, int Entries, string? Version, DateTimeOffset At);
}
