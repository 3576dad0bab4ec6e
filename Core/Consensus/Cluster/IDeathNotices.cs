namespace Cloud.Consensus.Cluster;

/// <summary>The cluster's news of silos that stop or were declared dead.</summary>
internal interface IDeathNotices
{
    /// <summary>From now on tells of each such silo, on any thread: its name, or null if that is unknown.</summary>
    void Subscribe(Action<string?> onDeath);
}
