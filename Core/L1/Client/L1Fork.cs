namespace Cloud.L1.Client;

/// <summary>The rules of an L1 block, as far as the fields of its header show them. Later forks are greater.</summary>
public enum L1Fork
{
    /// <summary>Osaka, or an earlier fork.</summary>
    Osaka,

    /// <summary>Amsterdam, the execution layer of Glamsterdam.</summary>
    Amsterdam,

    /// <summary>A later fork: the header has fields that this release does not know.</summary>
    Unknown,
}
