using Cloud.Protocol.Validation;

namespace Cloud.Network.Links;

/// <summary>What one peer may cost. Thread-safe.</summary>
internal sealed class PeerBudget
{
    /// <summary>So many new transactions count as one message.</summary>
    internal const int TransactionsPerMessage = 4;

    private const int BurstSeconds = 4;
    private const int RequestsPerSecond = 200;

    // Penalty points. One is forgiven each second.
    private const int Tolerance = 99;

    private readonly TokenBucket _penalties;

    /// <summary>Starts with full buckets.</summary>
    /// <param name="options">The rates.</param>
    /// <param name="isTrusted">Whether the peer is a member, or was dialed.</param>
    /// <param name="time">The clock.</param>
    internal PeerBudget(PeerOptions options, bool isTrusted, TimeProvider time)
    {
        MessageRate = isTrusted ? options.MemberFrames : options.FollowerFrames;
        ByteRate = isTrusted ? options.MemberBytes : options.FollowerBytes;
        double bytes = Math.Max((double)ByteRate * BurstSeconds, PeerFrame.MaxBytes);
        Messages = new TokenBucket(MessageRate, (double)MessageRate * BurstSeconds, time);
        Received = new TokenBucket(ByteRate, bytes, time);
        Served = new TokenBucket(ByteRate, bytes, time);
        Requests = new TokenBucket(RequestsPerSecond, RequestsPerSecond * BurstSeconds, time);
        _penalties = new TokenBucket(1, Tolerance, time);
    }

    internal int MessageRate { get; }

    internal int ByteRate { get; }

    /// <summary>Frames, and the messages in them that had to be checked. Running out closes the link.</summary>
    internal TokenBucket Messages { get; }

    /// <summary>Bytes from the peer. Running out closes the link.</summary>
    internal TokenBucket Received { get; }

    /// <summary>Bytes that the peer has asked for. Beyond them it gets empty answers.</summary>
    internal TokenBucket Served { get; }

    /// <summary>Its requests. Beyond them it gets empty answers.</summary>
    internal TokenBucket Requests { get; }

    /// <summary>Counts an invalid message.</summary>
    /// <returns>False if that was one too many.</returns>
    internal bool Tolerates(PeerPenalty penalty) => _penalties.TryTake(penalty switch
    {
        PeerPenalty.LowTolerance => 50,
        PeerPenalty.MidTolerance => 10,
        PeerPenalty.HighTolerance => 2,
        _ => 0,
    });
}
