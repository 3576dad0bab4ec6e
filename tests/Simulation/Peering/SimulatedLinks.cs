using Cloud.Network.Links;
using Cloud.Simulation.Faults;
using Cloud.Simulation.Scheduling;

namespace Cloud.Simulation.Peering;

/// <summary>The network between installations: it dials, carries frames in order, and breaks or stalls links.</summary>
internal sealed class SimulatedLinks(SimulationContext context, PeerLayout layout, TimeSpan longestCut)
{
    private static readonly TimeSpan Redial = TimeSpan.FromMilliseconds(500);

    private readonly Random _random = new(unchecked((int)SeededRandom.SeedOf(context.Seed, "links")));
    private readonly Connection[] _all = [.. layout.AllLinks.Select(static ends => new Connection(ends))];

    /// <summary>Replaces a frame on its way from one silo to another; null to leave all as they are.</summary>
    internal Func<int, int, byte[], byte[]>? Change { get; set; }

    internal int Cuts { get; private set; }

    /// <summary>Why silos have closed links, in order.</summary>
    internal List<(int Silo, PeerRefusal Refusal)> Refusals { get; } = [];

    private DateTimeOffset Now => context.Time.GetUtcNow();

    internal async Task RunAsync()
    {
        while (true)
        {
            if (context.Occurs(FaultKind.CutLinks, layout.CutRate, "the links"))
            {
                CutAny();
            }

            Array.ForEach(_all, Maintain);
            await context.Delay(Redial);
        }
    }

    /// <summary>Separates some silos from the others. Frames wait, as on a route that has gone dark.</summary>
    internal void Separate(TimeSpan time, params int[] silos) =>
        Cut(time, _all.Where(link => silos.Contains(link.Dialer) != silos.Contains(link.Dialed)), isReset: false);

    /// <summary>The same for the links among these silos only.</summary>
    internal void Darken(TimeSpan time, params int[] silos) =>
        Cut(time, _all.Where(link => silos.Contains(link.Dialer) && silos.Contains(link.Dialed)), isReset: false);

    /// <summary>Whether cuts leave a silo at most half of its links, which is too few for a quorum.</summary>
    internal bool IsCutOff(int silo) =>
        _all.Where(link => link.Dialer == silo || link.Dialed == silo).Sum(link => Now < link.CutUntil ? 1 : -1) >= 0;

    /// <summary>Ends all cuts.</summary>
    internal void Heal()
    {
        Change = null;
        Array.ForEach(_all, static link => link.CutUntil = default);
    }

    private void CutAny()
    {
        // One link, or a partition of any shape.
        int one = _random.Next(_all.Length);
        bool[] side = [.. layout.Installations.Select(_ => _random.Next(2) == 0)];
        Cut(
            longestCut * _random.NextDouble(),
            _random.Next(3) == 0 ? [_all[one]] : _all.Where(link => side[link.Dialer] != side[link.Dialed]),
            isReset: _random.Next(2) == 0);
    }

    private void Cut(TimeSpan time, IEnumerable<Connection> links, bool isReset)
    {
        Cuts++;
        foreach (Connection link in links)
        {
            link.CutUntil = Now + time;
            if (isReset)
            {
                Array.ForEach(link.Streams, static stream => stream.Reset());
            }
        }
    }

    private void Maintain(Connection link)
    {
        // The system of a process that has died closes its sockets.
        foreach (SimulatedLink end in link.Streams.Select(static stream => stream.Reader!).Where(end => !end.IsOpen))
        {
            end.End();
        }

        if (Now < link.CutUntil)
        {
            return;
        }

        Array.ForEach(link.Streams, stream => Flush(link, stream));
        if (Array.TrueForAll(link.Streams, static stream => !stream.Reader!.IsOpen)
            && IsListening(link.Dialer) && IsListening(link.Dialed))
        {
            (FrameStream there, FrameStream back) = (new(link.Dialer, link.Dialed), new(link.Dialed, link.Dialer));
            back.Reader = Attach(link, there, isDialed: true);
            there.Reader = Attach(link, back, isDialed: false);
            link.Streams = [there, back];
        }
    }

    private bool IsListening(int silo) => context.Silos[silo] is { IsAlive: true, Runtime.IsActive: true };

    private SimulatedLink Attach(Connection link, FrameStream sent, bool isDialed)
    {
        SimulatedLink? end = null;
        return end = new SimulatedLink(context.Silos[sent.From], $"silo {sent.To}", isDialed, frame =>
        {
            if (frame is null && end!.Refusal is { IsRemote: false } refusal)
            {
                Refusals.Add((sent.From, refusal));
            }

            Send(link, sent, frame is null ? null : Change?.Invoke(sent.From, sent.To, frame) ?? frame);
            return true;
        });
    }

    private void Send(Connection link, FrameStream stream, byte[]? frame)
    {
        TimeSpan latency = layout.Latency * (0.5 + _random.NextDouble());
        if (context.Occurs(FaultKind.DelayFrame, layout.DelayRate, "a frame"))
        {
            latency += TimeSpan.FromSeconds(_random.NextDouble());
        }

        stream.InFlight.Enqueue((Now + latency, frame));
        _ = context.Time.CreateTimer(_ => Flush(link, stream), null, latency, Timeout.InfiniteTimeSpan);
    }

    private void Flush(Connection link, FrameStream stream)
    {
        while (Now >= link.CutUntil && stream.InFlight.TryPeek(out (DateTimeOffset At, byte[]? Frame) next)
            && next.At <= Now)
        {
            stream.Reader!.Receive(stream.InFlight.Dequeue().Frame);
        }
    }

    private sealed class Connection((int Dialer, int Dialed) ends)
    {
        internal int Dialer => ends.Dialer;

        internal int Dialed => ends.Dialed;

        internal DateTimeOffset CutUntil { get; set; }

        internal FrameStream[] Streams { get; set; } = [];
    }

    private sealed record FrameStream(int From, int To)
    {
        internal Queue<(DateTimeOffset At, byte[]? Frame)> InFlight { get; } = new();

        internal SimulatedLink? Reader { get; set; }

        internal void Reset()
        {
            InFlight.Clear();
            Reader!.Receive(null);
        }
    }
}
