using System.Collections.Concurrent;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;

namespace Cloud.Consensus.Cluster;

/// <summary>Asks the other silos several times a second whether they are there. Until a silo counts as dead, its proposers wake nowhere else, and the cluster's own probes take seconds.</summary>
internal sealed class PeerWatch(
    Peers peers, IDepartures departures, Standstill standstill, PipelineOptions options, DutyScope scope)
{
    private readonly ConcurrentDictionary<string, bool> _examined = new(StringComparer.Ordinal);

    // Several questions: on a busy machine one alone is late now and then.
    private readonly PeerAnswers _answers = new(options.PeerCheck * 2, options.PeerPatience, departures.HeadStartOf);

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            _ = standstill.MayActAsync();
            (string Name, IPeer Feed)[] all = [.. peers.All];
            _answers.Ask([.. all.Select(peer => peer.Name)], scope.Now);
            foreach ((string name, IPeer feed) in all)
            {
                scope.Runner.Start(DutyKind.Probe, null, () => Ask(name, feed));
                if (peers.IsHost(name) && _answers.IsLost(name, scope.Now))
                {
                    scope.Runner.Start(DutyKind.Probe, null, () => Examine(name, isSilent: true));
                }
            }

            await Task.Delay(options.PeerCheck, scope.Time, cancellationToken);
        }
    }

    private async Task Ask(string name, IPeer feed)
    {
        try
        {
            // An empty question, which costs next to nothing.
            await feed.Probe().Within(options.CallTimeout, scope);
            _answers.Answer(name, scope.Now);
        }
        catch (Exception exception) when (exception is not (TimeoutException or OperationCanceledException))
        {
            // The runtime says so, which has no connection: where the process is gone, nobody has to wait until its silence is long enough.
            if (_answers.IsItsOwn(name, scope.Now))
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
                await departures.ExamineAsync(name, isSilent, scope.Stopped);
            }
            finally
            {
                _examined.TryRemove(name, out _);
            }
        }
    }
}
