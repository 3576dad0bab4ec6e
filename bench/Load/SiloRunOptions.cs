using Cloud.Protocol.Batches;

namespace Cloud.Load;

/// <param name="Program">The product's program.</param>
/// <param name="Database">Connection string of a PostgreSQL database with Orleans' tables.</param>
/// <param name="Silos">Processes with validators.</param>
/// <param name="Validators">Size of the committee.</param>
/// <param name="Tps">Transfers a second.</param>
/// <param name="Kills">How often a silo is killed.</param>
/// <param name="Every">Time before each kill, and after the last one.</param>
/// <param name="Down">Time until a killed silo is started again.</param>
/// <param name="Slot">Duration of a slot.</param>
/// <param name="Chunk">Duration of a chunk.</param>
/// <param name="Port">The gateway's port; the ports above it up to 210 more are used too.</param>
/// <param name="Logs">Whether the processes log what their grains do.</param>
internal sealed record SiloRunOptions(string Program, string Database, int Silos, int Validators, int Tps, int Kills, TimeSpan Every, TimeSpan Down, TimeSpan Slot, TimeSpan Chunk, int Port, bool Logs)
{
    /// <summary>Who takes transactions in.</summary>
    internal IngestMode Ingest { get; init; }

    /// <summary>More environment variables, by the number of the process.</summary>
    internal Func<int, (string Name, string Value)[]> Settings { get; init; } = static _ => [];

    /// <summary>Whether each silo has a gateway too.</summary>
    internal bool SilosServe { get; init; }

    /// <summary>How long the load lasts before times are taken.</summary>
    internal TimeSpan WarmUp { get; init; }

    /// <summary>How long the load lasts before the first fault.</summary>
    internal TimeSpan Before { get; init; }

    /// <summary>Whether the processes use a database that can lose acknowledged writes.</summary>
    internal bool AcceptsLostWrites { get; init; }

    /// <summary>How often a silo stands still, after the kills.</summary>
    internal int Freezes { get; init; }

    /// <summary>For how long it does.</summary>
    internal TimeSpan Frozen { get; init; }

    /// <summary>How often a silo is restarted in order, after that.</summary>
    internal int Restarts { get; init; }

    /// <summary>Whether <see cref="Database"/> is the connection string of an Azure storage account.</summary>
    internal bool IsAzure { get; init; }

    /// <summary>Whether all processes are stopped and started as the next version, before the kills.</summary>
    internal bool Upgrades { get; init; }

    /// <summary>The next version's program; null for the same one, which is held at its earlier format first.</summary>
    internal string? NextProgram { get; init; }

    /// <summary>How often the database fails over, after the restarts.</summary>
    internal int Failovers { get; init; }

    /// <summary>Whether the database goes back to an earlier time, after that.</summary>
    internal bool Restores { get; init; }

    /// <summary>Whether a gap in the flashblocks that is longer than its goal fails the drill.</summary>
    internal bool HasGoals { get; init; }

    /// <summary>Number of the checkpoint from which on a new silo and a new gateway join, last of all; null for none.</summary>
    internal int? JoinAt { get; init; }

    /// <summary>The time without a database, after the kills; null for none.</summary>
    internal DatabaseOutage? Outage { get; init; }
}
