using Cloud.Silo.Hosting;

namespace Cloud.Fleet;

/// <summary>How a process is set up that hosts several rollups.</summary>
internal sealed record FleetOptions
{
    /// <summary>The folder in which each rollup has its data folder, by its name.</summary>
    public required string Folder { get; init; }

    /// <summary>Where all of them are served; port 0 takes a free one.</summary>
    public required string Listen { get; init; }

    /// <summary>How each of them is set up. Its data folder and address are the fleet's to say.</summary>
    public required RollupHostOptions Rollup { get; init; }

    /// <summary>What allows to add and remove rollups; empty for nobody.</summary>
    public string OperatorKey { get; init; } = "";

    /// <summary>Told of each step of each rollup; null for nobody.</summary>
    public Action<string>? Progress { get; init; }
}
