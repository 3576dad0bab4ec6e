namespace Cloud.Silo;

/// <summary>Where grains keep their state.</summary>
public enum GrainStorageKind
{
    /// <summary>On disk in the data folder: LMDB, synced on every write.</summary>
    Local,

    /// <summary>In PostgreSQL, through Orleans' ADO.NET providers; the cluster's membership is there too.</summary>
    PostgreSql,

    /// <summary>In Azure Storage, with the cluster's membership.</summary>
    Azure,

    /// <summary>In memory, for tests: a signing ledger on it forgets what it signed.</summary>
    Memory,
}
