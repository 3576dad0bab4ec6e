using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace Cloud.Network.Links;

/// <summary>The links of one process: who is admitted, and who gets a frame. Thread-safe.</summary>
internal sealed partial class PeerRouter(
    Handshake handshake, PeerOptions options, PeerMetrics metrics, DutyScope scope) : IPeerRouter
{
    // A node whose links have just broken keeps its messages, for the peers that come back.
    private static readonly TimeSpan Linger = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private volatile IFrameHandler? _handler;
    private volatile PeerSession[] _sessions = [];
    private volatile PeerSession[] _established = [];
    private PeerSession? _silos;

    // In UTC ticks; 0 for never.
    private long _linkedAt;
    private long _silosLinkedAt;

    public int MaxFrameBytes => PeerFrame.MaxBytes;

    public ImmutableArray<PeerState> Peers =>
    [
        .. _established.Select(static peer =>
            new PeerState(peer.Link.Name, peer.Link.IsDialed, peer.Member, peer.Since, peer.RoundTrips.Newest)),
    ];

    internal IFrameHandler Handler => _handler!;

    /// <summary>Whether this process has peers of its own.</summary>
    internal bool HasLinks => _established.Length > 0;

    /// <summary>Whether another silo of the cluster has peers.</summary>
    internal bool SilosHaveLinks => IsWithin(Volatile.Read(ref _silosLinkedAt), options.SyncInterval * 4);

    internal bool HasPeers => HasLinks || SilosHaveLinks;

    /// <summary>Whether other installations matter here. While they do not, every port passes through.</summary>
    internal bool IsActive => options.Dials || HasLinks || IsWithin(Volatile.Read(ref _linkedAt), Linger);

    /// <summary>Why a dialed link was last refused, by either end.</summary>
    internal PeerRefusal? LastRefusal { get; private set; }

    /// <summary>All who get gossip.</summary>
    internal IReadOnlyList<PeerSession> Audience =>
        _silos is { } silos && HasPeers ? [.. _established, silos] : _established;

    public IPeerSession Attach(IPeerLink link)
    {
        PeerSession session = new(link, this, handshake, options, metrics, scope);
        if (_handler is not { } handler || scope.Stopped.IsCancellationRequested)
        {
            session.Refuse(PeerFault.NotRunning, "The node is starting or stopping.");
            return session;
        }

        PeerSession[] pending;
        lock (_gate)
        {
            _sessions = [.. _sessions, session];
            pending = Array.FindAll(_sessions, static other => !other.IsAdmitted && !other.Link.IsDialed);
        }

        // The oldest goes, so that idle connections cannot keep a member from shaking hands.
        if (pending.Length > Math.Max(options.MaxFollowers, options.MaxLinksPerMember))
        {
            pending[0].Refuse(PeerFault.TooManyPeers, Invariant($"{pending.Length} handshakes are open."));
        }

        handler.OnActive();
        session.Send(handshake.Hello(session.Nonce));
        return session;
    }

    /// <summary>Accepts links from now on.</summary>
    /// <param name="handler">Gets the frames.</param>
    /// <param name="silos">Reaches the other silos; null outside a cluster.</param>
    internal void Start(IFrameHandler handler, IFeedSender? silos)
    {
        _silos = silos is null ? null : new(new SiloLink(silos), this, handshake, options, metrics, scope);
        _handler = handler;
    }

    /// <summary>Handles the frames of another silo.</summary>
    internal async Task ReceiveFromSilosAsync(ImmutableArray<byte[]> frames)
    {
        if (_handler is not null && _silos is { } silos)
        {
            foreach (byte[] frame in frames)
            {
                await silos.ReceiveAsync(frame);
            }
        }
    }

    internal void OnSilosLinked()
    {
        long now = scope.Now.UtcTicks;
        Volatile.Write(ref _silosLinkedAt, now);
        Volatile.Write(ref _linkedAt, now);
        Handler.OnActive();
    }

    /// <summary>Those who need a relay of what a peer has sent on all its links.</summary>
    internal IReadOnlyList<PeerSession> AudienceBeyond(PeerSession origin) =>
        origin.Member is { } member ? [.. Audience.Where(peer => !peer.Hears.Contains(member))] : Audience;

    /// <summary>Sends this node's own items to everybody.</summary>
    internal void Broadcast(FrameKind kind, IEnumerable<byte[]> items) => Send(Audience, kind, items, null);

    /// <summary>Sends items to some of the peers, but not to the one that they came from.</summary>
    internal static void Send(
        IReadOnlyList<PeerSession> audience,
        FrameKind kind,
        IEnumerable<byte[]> items,
        PeerSession? source,
        params ImmutableArray<ulong> numbers)
    {
        if (audience.All(peer => peer == source))
        {
            return;
        }

        foreach (ImmutableArray<byte[]> part in PeerFrame.Split(items))
        {
            byte[] frame = new PeerFrame(kind, numbers, part).Encode();
            foreach (PeerSession peer in audience.Where(
                peer => peer != source && (source is null || peer.MayRelay(kind, part.Length, frame.Length))))
            {
                peer.Send(frame);
            }
        }
    }

    internal void CloseSilent()
    {
        foreach (PeerSession peer in _sessions.Where(peer => peer.Silence > options.Timeout))
        {
            string what = peer.IsEstablished ? "sent nothing" : "not shaken hands";
            peer.Refuse(PeerFault.Silent, Invariant($"The peer has {what} for {options.Timeout.TotalSeconds} s."));
        }
    }

    internal bool IsOwn(byte[] nonce) => Array.Exists(_sessions, peer => peer.Nonce.AsSpan().SequenceEqual(nonce));

    /// <summary>Counts a peer against the cap of its key, or of the followers.</summary>
    /// <returns>Null if there is room.</returns>
    internal PeerRefusal? Admit(PeerSession peer)
    {
        int limit = peer.Member is null ? options.MaxFollowers : options.MaxLinksPerMember;
        PeerSession[] others;
        lock (_gate)
        {
            others = Array.FindAll(
                _sessions, other => other.IsAdmitted && !other.Link.IsDialed && other.Member == peer.Member);
            peer.IsAdmitted = peer.Link.IsDialed || peer.Member is not null || others.Length < limit;
        }

        // A node that a member has dialed can pass its proof on, and must not be able to lock the member out.
        if (!peer.Link.IsDialed && peer.Member is { } member && others.Length >= limit)
        {
            others[0].Refuse(PeerFault.TooManyPeers, Invariant($"The node keeps {limit} links of {member}."));
        }

        return peer.IsAdmitted
            ? null
            : Refusals.Of(PeerFault.TooManyPeers, Invariant($"The node accepts {limit} links of followers."));
    }

    internal void OnEstablished(PeerSession peer)
    {
        lock (_gate)
        {
            _established = Array.FindAll(_sessions, static other => other.IsEstablished);
        }

        LogConnected(scope.Logger, peer.Link.Name, peer.Member);
        Handler.OnEstablished(peer);
    }

    internal void Remove(PeerSession peer, PeerRefusal? refusal)
    {
        if (peer.IsEstablished)
        {
            Volatile.Write(ref _linkedAt, scope.Now.UtcTicks);
        }

        lock (_gate)
        {
            _sessions = Array.FindAll(_sessions, other => other != peer);
            _established = Array.FindAll(_established, other => other != peer);
        }

        if (refusal is null)
        {
            LogLost(scope.Logger, peer.IsTrusted ? LogLevel.Information : LogLevel.Debug, peer.Link.Name);
            return;
        }

        if (!refusal.IsRemote)
        {
            metrics.OnRefused(refusal.Fault);
        }

        LastRefusal = peer.Link.IsDialed ? refusal : LastRefusal;

        // Strangers must not be able to fill the log.
        LogLevel level = peer.IsTrusted && refusal.Fault != PeerFault.NotRunning ? LogLevel.Warning : LogLevel.Debug;
        LogRefused(scope.Logger, level, peer.Link.Name, refusal);
    }

    private bool IsWithin(long ticks, TimeSpan span) => ticks > 0 && scope.Now.UtcTicks - ticks < span.Ticks;

    [LoggerMessage(40, LogLevel.Information, "Connected to the peer {Peer}, with the validator key {Member}")]
    private static partial void LogConnected(ILogger logger, string peer, Address? member);

    [LoggerMessage(EventId = 41, Message = "The link to the peer {Peer} has ended")]
    private static partial void LogLost(ILogger logger, LogLevel level, string peer);

    [LoggerMessage(EventId = 42, Message = "The link to the peer {Peer} is closed. {Refusal}")]
    private static partial void LogRefused(ILogger logger, LogLevel level, string peer, PeerRefusal refusal);
}
