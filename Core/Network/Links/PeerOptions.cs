namespace Cloud.Network.Links;

/// <summary>What a node decides by itself about its links to other installations.</summary>
internal sealed record PeerOptions
{
    /// <summary>The hash of the L2 genesis block, or of anything else that all nodes of a rollup must share.</summary>
    public Hash256 Genesis { get; init; }

    /// <summary>Whether the settings name peers. Such a node is not ready, and raises an alarm, without one.</summary>
    public bool Dials { get; init; }

    /// <summary>Whether a key is a validator on L1. Null accepts the members of the running committees only.</summary>
    public Func<Address, CancellationToken, ValueTask<bool>>? IsRegistered { get; init; }

    /// <summary>The most incoming links of followers, and the most links that are still shaking hands.</summary>
    public int MaxFollowers { get; init; } = 64;

    /// <summary>The most incoming links of one validator key: one for each silo of its cluster.</summary>
    public int MaxLinksPerMember { get; init; } = 8;

    /// <summary>The largest difference between two clocks that a handshake accepts, its own latency included.</summary>
    public TimeSpan MaxClockSkew { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How often a node pings its peers and compares the running slots with them.</summary>
    public TimeSpan SyncInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a peer may be silent, or take for the handshake.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Messages a second from a member or a dialed peer. Four seconds of them may come at once.</summary>
    public int MemberFrames { get; init; } = 20_000;

    /// <summary>Bytes a second from a member or a dialed peer, and in answers to it.</summary>
    public int MemberBytes { get; init; } = 32 << 20;

    /// <summary>Messages a second from a follower.</summary>
    public int FollowerFrames { get; init; } = 4_000;

    /// <summary>Bytes a second from a follower, and in answers to it.</summary>
    public int FollowerBytes { get; init; } = 8 << 20;
}
