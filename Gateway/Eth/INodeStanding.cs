namespace Cloud.Gateway.Eth;

/// <summary>How a node stands among the rollup's other nodes. Thread-safe.</summary>
internal interface INodeStanding
{
    /// <summary>Links to nodes of other installations and to followers. The silos of a cluster do not count.</summary>
    int Peers { get; }

    /// <summary>The highest block that the node knows of, while its answers are not current; otherwise null.</summary>
    ulong? SyncTarget { get; }

    /// <summary>Whether it is a follower that has had no link for a while, so that it can pass nothing on.</summary>
    bool IsCutOff { get; }
}
