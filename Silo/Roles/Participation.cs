namespace Cloud.Silo.Roles;

/// <summary>How an installation takes part in a rollup.</summary>
public enum Participation
{
    /// <summary>It deploys the rollup, or has the data folder of the deployment.</summary>
    Founder,

    /// <summary>It has validators and paying keys of its own, in another operator's rollup.</summary>
    Member,

    /// <summary>It has no key. It executes and serves the chain.</summary>
    Follower,
}
