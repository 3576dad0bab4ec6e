using System.Globalization;
using Cloud.Consensus.Cluster;
using Cloud.Grains.State;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cloud.Silo.Logs;

/// <summary>Logs in grain storage, for a test cluster without a database. An append is a read and a write.</summary>
/// <remarks>
/// Each place of a log is a state with the term under which it was written. Place 0 begins the log, and the log ends
/// before the first place of another term. A place is written only under a higher term than it has, and is never
/// removed. A version is the term and the next place. An append can thus succeed after its term has ended, but only at
/// a place that nobody has written under that term.
/// </remarks>
internal sealed class GrainLogStore([FromKeyedServices(GrainStates.Storage)] IGrainStorage storage) : ILogStore
{
    /// <summary>The name of the states.</summary>
    internal const string State = "log";

    public async Task<StoredLog> ReadAsync(string name)
    {
        ulong term = TermOf(await ReadAsync(name, 0));
        List<byte[]> entries = [];
        while (term > 0 && await ReadAsync(name, entries.Count + 1) is var place && TermOf(place) == term)
        {
            entries.Add(place.State!.Entry);
        }

        return new StoredLog(term, VersionOf(term, entries.Count + 1), entries);
    }

    public Task<string?> BeginAsync(string name, string version, ulong term) =>
        WriteAsync(name, 0, term, [], over: Parse(version).Term);

    public Task<string?> AppendAsync(string name, string version, byte[] entry)
    {
        (ulong term, int next) = Parse(version);
        return WriteAsync(name, next, term, entry, over: null);
    }

    private static (ulong Term, int Next) Parse(string version)
    {
        string[] parts = version.Split('/');
        return (ulong.Parse(parts[0], CultureInfo.InvariantCulture), int.Parse(parts[1], CultureInfo.InvariantCulture));
    }

    private static string VersionOf(ulong term, int next) => FormattableString.Invariant($"{term}/{next}");

    private static GrainId IdOf(string name, int place) =>
        GrainId.Create(State, FormattableString.Invariant($"{name}-{place}"));

    private static ulong TermOf(GrainState<LogPlace> place) => place.State?.Term ?? 0;

    private async Task<GrainState<LogPlace>> ReadAsync(string name, int place)
    {
        GrainState<LogPlace> state = new();
        await storage.ReadStateAsync(State, IdOf(name, place), state);
        return state;
    }

    private async Task<string?> WriteAsync(string name, int place, ulong term, byte[] entry, ulong? over)
    {
        GrainState<LogPlace> state = await ReadAsync(name, place);
        if (TermOf(state) >= term || (over is not null && TermOf(state) != over))
        {
            return null;
        }

        state.State = new LogPlace { Term = term, Entry = entry };
        try
        {
            await storage.WriteStateAsync(State, IdOf(name, place), state);
            return VersionOf(term, place + 1);
        }
        catch (InconsistentStateException)
        {
            return null;
        }
    }
}
