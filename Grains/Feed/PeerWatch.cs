using System.Collections.Concurrent;
using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;

namespace Cloud.Grains.Feed;

/// <summary>Asks the other silos several times a second whether they are there. Until a silo counts as dead, its proposers wake nowhere else, and the cluster's own probes take seconds.</summary>
internal sealed class PeerWatch(SiloContext silo, Peers peers, IDepartures departures)
{
    private readonly ConcurrentDictionary<string, bool> _examined = new(StringComparer.Ordinal);

    // Several questions: on a busy machine one alone is late now and then.
    private readonly PeerAnswers _answers = new(silo.Options.PeerCheck * 2, silo.Options.PeerPatience);

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            _ = silo.Standstill?.MayActAsync();
            (string Name, ISiloFeed Feed)[] all = [.. peers.All];
            _answers.Ask([.. all.Select(peer => peer.Name)], silo.Now);
            foreach ((string name, ISiloFeed feed) in all)
            {
                silo.Duties.Start(DutyKind.Probe, null, () => Ask(name, feed));
                if (peers.IsHost(name) && _answers.IsLost(name, silo.Now))
                {
                    silo.Duties.Start(DutyKind.Probe, null, () => Examine(name, isSilent: true));
                }
            }

            await Task.Delay(silo.Options.PeerCheck, silo.Time, cancellationToken);
        }
    }

    private async Task Ask(string name, ISiloFeed feed)
    {
        try
        {
            // An empty question, which costs next to nothing.
            long asked = silo.Time.GetTimestamp();
            await feed.PullBodies([]).Within(silo.Options.CallTimeout, silo.Time, silo.Stopped);
            peers.NoteRoundTrip(silo.Time.GetElapsedTime(asked));
            _answers.Answer(name, silo.Now);
        }
        catch (Exception exception) when (exception is not (TimeoutException or OperationCanceledException))
        {
            // The runtime says so, which has no connection: where the process is gone, nobody has to wait until its silence is long enough.
            if (_answers.IsItsOwn(name, silo.Now))
            {
                await Examine(name, isSilent: false);
            }
        }
    }

    private async Task Examine(string name, bool isSilent)
    {
        if (_examined.TryAdd(name, true))
        {
            try
            {
                await departures.ExamineAsync(name, isSilent, silo.Stopped);
            }
            finally
            {
                _examined.TryRemove(name, out _);
            }
        }
    }
}
