using Cloud.Ethereum.Inputs;

namespace Cloud.Silo.Peering;

/// <summary>Links to other installations and followers. Bound from the section <c>Silo:Peers</c>.</summary>
public sealed class PeerSettings
{
    /// <summary>The configuration section.</summary>
    public const string Section = $"{SiloOptions.Section}:Peers";

    /// <summary>The most URLs that a node dials.</summary>
    internal const int MaxUrls = 128;

    /// <summary>Gateways to dial besides those of <c>--join</c> or <c>--follow</c>, separated by commas.</summary>
    public string Urls { get; set; } = "";

    /// <summary>Whether a gateway serves <c>/peer</c>.</summary>
    public bool Accepts { get; set; } = true;

    /// <summary>Whether a host dials private addresses that a request names as peers or as a builder.</summary>
    public bool AllowPrivateAddresses { get; set; }

    /// <summary>The most incoming links, above twice <see cref="MaxFollowers"/>.</summary>
    public int MaxConnections { get; set; } = 256;

    /// <summary>The most incoming links from one network address, or with one API key, from 1.</summary>
    public int MaxConnectionsPerAddress { get; set; } = 16;

    /// <summary>The most incoming links of followers, from 1. As many more may be in their handshake.</summary>
    public int MaxFollowers { get; set; } = 64;

    /// <summary>The time that a proposer allows for one way to a quorum; null to choose it by the rollup.</summary>
    public TimeSpan? Propagation { get; set; }

    /// <summary>The entries of <see cref="Urls"/>; null for one that is no URL.</summary>
    internal IEnumerable<Uri?> ReadUrls() =>
        from text in Urls.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        select TypedUrl.HttpOrSocket(text);

    /// <summary>The first broken rule; null for none.</summary>
    internal string? FindFault() =>
        ReadUrls().Contains(null) || ReadUrls().Count() > MaxUrls
            ? $"{Section}:{nameof(Urls)} must be at most {MaxUrls} http or https addresses, separated by commas."
        : MaxFollowers < 1 ? $"{Section}:{nameof(MaxFollowers)} must be at least 1."
        : MaxConnections <= 2L * MaxFollowers
            ? $"{Section}:{nameof(MaxConnections)} must be above twice {nameof(MaxFollowers)}, so that members fit."
        : MaxConnectionsPerAddress < 1 ? $"{Section}:{nameof(MaxConnectionsPerAddress)} must be at least 1."
        : Propagation <= TimeSpan.Zero || Propagation > TimeSpan.FromMinutes(1)
            ? $"{Section}:{nameof(Propagation)} must be from 1ms to 1m."
        : null;
}
