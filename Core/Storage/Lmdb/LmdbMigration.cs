namespace Cloud.Storage.Lmdb;

/// <summary>Turns a file of an older format into one of today's, in the transaction that also writes the new format's name.</summary>
/// <param name="From">The older format.</param>
/// <param name="Change">What to write. It may run more than once; where it throws the file stays as it was.</param>
public sealed record LmdbMigration(string From, Action<LmdbWriteTransaction> Change);
