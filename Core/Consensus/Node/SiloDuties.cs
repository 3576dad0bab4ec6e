using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Replica.Sync;

namespace Cloud.Consensus.Node;

/// <summary>Starts and stops the loops of one process. <see cref="DutyServices"/> registers them.</summary>
internal sealed class SiloDuties(
    IEnumerable<SiloDuties.Loop> loops,
    SlotHeartbeat heartbeat,
    FeedReceiver receiver,
    IFeedSource source,
    IGossip gossip,
    IPublisher publisher,
    LocalReplica replica,
    SiloTurns turns,
    DutyScope scope) : ITransportInbox
{
    private readonly DutyLoops _loops = new(scope);
    private readonly DutyRunner _runner = scope.Runner;

    public Task TakeChunks(ImmutableArray<byte[]> messages) => receiver.TakeChunks(messages);

    public Task TakeSkips(ImmutableArray<byte[]> messages) => receiver.TakeSkips(messages);

    public void OnPeerLost() => heartbeat.Hurry();

    /// <summary>Lets the replica pull what it lacks.</summary>
    internal void Connect() => replica.Node.Connect(source);

    /// <summary>Starts the loops. Called once, in the silo's turns, when the ports can be called.</summary>
    internal void Start()
    {
        gossip.Start(this, _loops);
        foreach (Loop loop in loops)
        {
            if (loop.FindBody() is { } body)
            {
                _loops.Start(loop.Kind, body);
            }
        }

        // Publications that a process left behind when it died go on at once, and not with the next one.
        _runner.Start(DutyKind.Activate, null, publisher.Wake);
    }

    internal async Task StopAsync(CancellationToken cancellationToken)
    {
        await turns.StopAsync();

        // Whoever stops the silo disposes of the replica next, which the loops still ask.
        await _loops.Completion.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        replica.Node.Connect(null);
    }

    /// <param name="Kind">Its name in logs and alarms.</param>
    /// <param name="FindBody">Called once the replica is open; gives null if the rollup needs no such loop.</param>
    internal sealed record Loop(DutyKind Kind, Func<Func<CancellationToken, Task>?> FindBody);
}
