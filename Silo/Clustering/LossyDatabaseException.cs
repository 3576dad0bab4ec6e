using Npgsql;

namespace Cloud.Silo.Clustering;

/// <summary>The database can lose acknowledged writes. To its callers that is an outage like any other.</summary>
/// <param name="risk">Why, without a full stop.</param>
internal sealed class LossyDatabaseException(string risk)
    : NpgsqlException($"it {StoreFault.LosesWrites}: {risk}")
{
    internal string Risk => risk;
}
