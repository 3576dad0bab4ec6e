using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Duties;

namespace Cloud.Consensus.Cluster;

/// <summary>Sends gossip to the other silos: at once, or in batches to those on standby. Thread-safe.</summary>
/// <remarks>
/// No client waits for a silo on standby. It needs flashblocks only to attest them, and transactions only if the
/// proposer does not include them. A silo that has said nothing recently gets everything at once.
/// </remarks>
/// <param name="peers">The other silos.</param>
/// <param name="isNeeded">Whether a silo that gets the flashblocks still needs an encoded transaction.</param>
/// <param name="lease">How long a silo stays on standby after it has said so.</param>
/// <param name="turns">Where the timer runs.</param>
/// <param name="scope">The clock, and where failures go.</param>
internal sealed class GossipQueues(
    Peers peers, Func<byte[], bool> isNeeded, TimeSpan lease, SiloTurns turns, DutyScope scope)
{
    /// <summary>Half of the time between two rounds of attestations, and far less than a failover takes.</summary>
    internal static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(100);

    /// <summary>Some 25 small flashblocks. A larger batch saves no more, and would delay a quorum.</summary>
    internal const int MaxBytes = 16 << 10;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Standby> _standbys = new(StringComparer.Ordinal);
    private bool _isTimed;

    /// <summary>A silo has said whether it is on standby.</summary>
    internal void Note(string silo, bool isOnStandby)
    {
        lock (_gate)
        {
            if (isOnStandby)
            {
                _standbys.TryAdd(silo, new Standby());
                _standbys[silo].Until = scope.Now + lease;
            }
            else if (_standbys.Remove(silo, out Standby? ended))
            {
                Flush(silo, ended);
            }
        }
    }

    /// <summary>Sends messages without waiting for an answer.</summary>
    internal void Send(FeedTopic topic, long sequence, ImmutableArray<byte[]> messages)
    {
        bool startsTimer = false;
        lock (_gate)
        {
            // A transaction that only this process has would die with it.
            (string Name, IPeer Feed)[] all = [.. peers.All];
            bool needsCopy = topic == FeedTopic.Transactions && all.All(peer => _standbys.ContainsKey(peer.Name));
            foreach ((string name, IPeer peer) in all)
            {
                if (_standbys.GetValueOrDefault(name)?.BatchOf(topic) is not { } batch)
                {
                    peer.Send(topic, sequence, messages).Forget(scope.Runner);
                    continue;
                }

                batch.Add(sequence, messages);
                (startsTimer, _isTimed) = (startsTimer || !_isTimed, true);
                if (batch.Bytes >= MaxBytes || needsCopy)
                {
                    needsCopy = false;
                    Flush(name, batch);
                }
            }
        }

        if (startsTimer)
        {
            turns.StartInTurn(DutyKind.Notify, null, FlushLaterAsync);
        }
    }

    /// <summary>Sends the flashblocks that wait, since the newest one is to be attested.</summary>
    internal void FlushFlashblocks()
    {
        lock (_gate)
        {
            foreach ((string name, Standby standby) in _standbys)
            {
                Flush(name, standby.Flashblocks);
            }
        }
    }

    private async Task FlushLaterAsync()
    {
        // A silo that stops sends what waits at once.
        await scope.DelayAsync(LongestWait).ConfigureAwait(
            ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _isTimed = false;
            foreach ((string name, Standby standby) in _standbys.ToArray())
            {
                Flush(name, standby);
                if (standby.Until < scope.Now)
                {
                    _standbys.Remove(name);
                }
            }
        }
    }

    private void Flush(string silo, Standby standby)
    {
        Flush(silo, standby.Flashblocks);
        Flush(silo, standby.Transactions);
    }

    private void Flush(string silo, Batch batch)
    {
        ImmutableArray<byte[]> messages =
            [.. batch.Messages.Where(message => batch.Topic != FeedTopic.Transactions || isNeeded(message))];
        batch.Clear();
        if (!messages.IsEmpty)
        {
            peers.Find(silo)?.Send(batch.Topic, batch.Sequence, messages).Forget(scope.Runner);
        }
    }

    private sealed class Standby
    {
        internal DateTimeOffset Until { get; set; }

        internal Batch Flashblocks { get; } = new(FeedTopic.Flashblocks);

        internal Batch Transactions { get; } = new(FeedTopic.Transactions);

        internal Batch? BatchOf(FeedTopic topic) =>
            topic == FeedTopic.Flashblocks ? Flashblocks : topic == FeedTopic.Transactions ? Transactions : null;
    }

    private sealed class Batch(FeedTopic topic)
    {
        internal FeedTopic Topic => topic;

        internal List<byte[]> Messages { get; } = [];

        internal long Sequence { get; private set; }

        internal long Bytes { get; private set; }

        internal void Add(long sequence, ImmutableArray<byte[]> messages)
        {
            Messages.AddRange(messages);
            (Sequence, Bytes) = (sequence, Bytes + messages.Sum(static message => (long)message.Length));
        }

        internal void Clear()
        {
            Messages.Clear();
            Bytes = 0;
        }
    }
}
