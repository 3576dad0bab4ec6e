using System.Collections.Immutable;
using System.Security.Cryptography;
using Cloud.Duties;
using Cloud.Protocol.Validation;
using static System.FormattableString;

namespace Cloud.Network.Links;

/// <summary>One link: its handshake, its budget and its end. Frames come in order; all else is thread-safe.</summary>
internal sealed class PeerSession(
    IPeerLink link,
    PeerRouter router,
    Handshake handshake,
    PeerOptions options,
    PeerMetrics metrics,
    DutyScope scope) : IPeerSession
{
    // Relayed gossip and relayed transactions may each use a third of the budget that the peer gives this node.
    private const int RelayShares = 3;

    private (PeerBudget Gossip, PeerBudget Transactions) _relayed;
    private byte[]? _peerNonce;
    private Address? _ownKey;
    private volatile bool _isEstablished;
    private int _isClosed;
    private long _heardAt = scope.Time.GetTimestamp();

    public int MaxFrameBytes => IsEstablished ? PeerFrame.MaxBytes : PeerFrame.MaxHandshakeBytes;

    public bool IsTrusted => Member is not null || link.IsDialed;

    internal IPeerLink Link => link;

    internal byte[] Nonce { get; } = RandomNumberGenerator.GetBytes(Handshake.NonceLength);

    /// <summary>Whether it stands for all other silos of this cluster, which need no handshake and no budget.</summary>
    internal bool IsSilos => link is SiloLink;

    internal bool IsEstablished => _isEstablished || IsSilos;

    internal bool IsClosed => Volatile.Read(ref _isClosed) != 0;

    /// <summary>Whether it counts against the caps on peers. The router sets it, under its lock.</summary>
    internal bool IsAdmitted { get; set; }

    internal Address? Member { get; private set; }

    internal PeerBudget Budget { get; private set; } = new(options, link.IsDialed, scope.Time);

    internal DateTimeOffset Since { get; private set; }

    /// <summary>Time since its last frame, or since its start while it shakes hands.</summary>
    internal TimeSpan Silence => scope.Time.GetElapsedTime(Volatile.Read(ref _heardAt));

    internal RoundTrips RoundTrips { get; } = new(scope.Time);

    /// <summary>Its newest status; null before the first.</summary>
    internal PeerStatus? Status { get; set; }

    /// <summary>The members from which it has frames on links of its own, by its newest status.</summary>
    internal ImmutableHashSet<Address> Hears { get; set; } = [];

    /// <summary>Its transactions that the replica is still working on, oldest first. Only its reader uses it.</summary>
    internal Queue<(Task Done, int Weight)> Submissions { get; } = new();

    /// <summary>When it last left a request unanswered; null for never.</summary>
    internal long? MissedAt { get; set; }

    public async ValueTask ReceiveAsync(ReadOnlyMemory<byte> frame)
    {
        if (IsClosed)
        {
            return;
        }

        metrics.OnReceived(frame.Length);
        if (frame.Length > MaxFrameBytes)
        {
            Refuse(PeerFault.TooLarge, Invariant($"A frame has {frame.Length} bytes; the limit is {MaxFrameBytes}."));
        }
        else if (!IsSilos && !Budget.Received.TryTake(frame.Length))
        {
            Refuse(PeerFault.Flooding, Invariant($"The peer sends more than {Budget.ByteRate} bytes a second."));
        }
        else if (TryCharge(1))
        {
            PeerFrame? decoded = PeerFrame.Decode(frame.Span);
            await scope.Runner.RunAsync(DutyKind.Import, null, () => HandleAsync(decoded));
        }
    }

    public void Refuse(PeerRefusal refusal)
    {
        if (IsSilos || Interlocked.Exchange(ref _isClosed, 1) != 0)
        {
            return;
        }

        if (!refusal.IsRemote)
        {
            _ = link.TrySend(new PeerFrame(FrameKind.Goodbye, [(ulong)refusal.Fault], []).Encode());
        }

        router.Remove(this, refusal);
        link.Close(refusal);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            router.Remove(this, null);
        }
    }

    internal void Refuse(PeerFault fault, string cause) => Refuse(Refusals.Of(fault, cause));

    internal void Send(PeerFrame frame) => Send(frame.Encode());

    internal void Send(byte[] frame)
    {
        if (IsClosed)
        {
            return;
        }

        metrics.OnSent(frame.Length);
        if (!link.TrySend(frame))
        {
            Refuse(PeerFault.TooSlow, "The link's queue or share of memory is full, or the link has ended.");
        }
    }

    /// <summary>Counts messages against the budget.</summary>
    /// <returns>False if the link is closed now.</returns>
    internal bool TryCharge(int messages)
    {
        if (!IsSilos && !Budget.Messages.TryTake(messages))
        {
            Refuse(PeerFault.Flooding, Invariant($"The peer sends more than {Budget.MessageRate} messages a second."));
        }

        return !IsClosed;
    }

    /// <summary>Whether another peer's frame may be passed on. A flood must not cost this node its links.</summary>
    /// <remarks>What is dropped comes again: by the next status, by a pull, or from its origin.</remarks>
    internal bool MayRelay(FrameKind kind, int items, int bytes)
    {
        PeerBudget share = kind == FrameKind.Transactions ? _relayed.Transactions : _relayed.Gossip;
        return IsSilos || (share.Received.TryTake((double)bytes * RelayShares)
            && share.Messages.TryTake(RelayShares * (1 + (items / PeerBudget.TransactionsPerMessage))));
    }

    internal void Penalize(Validity.Rejected rejected)
    {
        if (!Budget.Tolerates(rejected.Penalty))
        {
            Refuse(PeerFault.InvalidMessages, $"The peer sends invalid messages, the last one {rejected.Reason}.");
        }
    }

    private async Task HandleAsync(PeerFrame? frame)
    {
        if (frame is null)
        {
            Refuse(PeerFault.Undecodable, "The peer has sent what is no frame.");
        }
        else if (frame is { Kind: FrameKind.Goodbye, Numbers: [<= byte.MaxValue and var number] })
        {
            PeerFault fault = (PeerFault)number;
            string key = fault == PeerFault.UnknownKey ? $" It knows no validator {_ownKey}." : "";
            Refuse(Refusals.Of(fault, $"The peer has closed the link.{key}") with { IsRemote = true });
        }
        else if (IsEstablished)
        {
            Volatile.Write(ref _heardAt, scope.Time.GetTimestamp());
            await router.Handler.HandleAsync(this, frame);
        }
        else if (await (_peerNonce is null ? OnHelloAsync(frame) : OnProofAsync(frame, _peerNonce)) is { } refusal)
        {
            Refuse(refusal);
        }
    }

    private async Task<PeerRefusal?> OnHelloAsync(PeerFrame hello)
    {
        if (handshake.CheckHello(hello) is { } refusal)
        {
            return refusal;
        }

        _peerNonce = hello.Items[^1];
        if (router.IsOwn(_peerNonce))
        {
            return Refusals.Of(PeerFault.Self, "The link leads back to this node.");
        }

        if (link.IsDialed)
        {
            await ProveAsync(_peerNonce);
        }

        return null;
    }

    private async Task<PeerRefusal?> OnProofAsync(PeerFrame proof, byte[] peerNonce)
    {
        (Member, PeerRefusal? refused) = await handshake.CheckProofAsync(proof, link.IsDialed, Nonce, peerNonce);
        if ((refused ?? router.Admit(this)) is { } refusal)
        {
            return refusal;
        }

        // The dialed node proves last, so its proof also says that the dialer is admitted.
        if (!link.IsDialed)
        {
            await ProveAsync(peerNonce);
        }

        bool isTrustedThere = _ownKey is not null || !link.IsDialed;
        _relayed = (new(options, isTrustedThere, scope.Time), new(options, isTrustedThere, scope.Time));
        (Budget, Since) = (new PeerBudget(options, IsTrusted, scope.Time), scope.Now);
        Volatile.Write(ref _heardAt, scope.Time.GetTimestamp());
        _isEstablished = true;
        router.OnEstablished(this);
        return null;
    }

    private async Task ProveAsync(byte[] peerNonce)
    {
        (PeerFrame proof, _ownKey) = await handshake.ProveAsync(link.IsDialed, Nonce, peerNonce);
        Send(proof);
    }
}
