using System.Data.Common;
using Cloud.Silo;
using Npgsql;

namespace Cloud.Cli.Clustering;

/// <summary>The tables and statements that a cluster's database needs.</summary>
public static class ClusterTables
{
    private static string Script
    {
        get
        {
            using StreamReader reader = new(typeof(ClusterTables).Assembly.GetManifestResourceStream("ClusterTables.sql")!);
            return reader.ReadToEnd();
        }
    }

    /// <summary>Makes what is missing, in one transaction. What is stored stays as it is; statements are those of this version afterwards.</summary>
    /// <param name="connection">Connection string of a PostgreSQL database.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <returns>Why nothing was made; null where all is well.</returns>
    public static async Task<string?> CreateAsync(string connection, CancellationToken cancellationToken = default)
    {
        try
        {
            NpgsqlConnectionStringBuilder settings = DatabaseConnection.Parse(connection);
            if (settings.Host?.Contains(',', StringComparison.Ordinal) == true)
            {
                settings.TargetSessionAttributes = "primary";
            }

            await using NpgsqlConnection database = new(settings.ConnectionString);
            await database.OpenAsync(cancellationToken).ConfigureAwait(false);
            await using NpgsqlTransaction transaction = await database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);

            // The script's parameters are text in it, for Orleans: the server takes it as it is.
            await using NpgsqlCommand command = new(Script, database, transaction) { AllResultTypesAreUnknown = true };
            await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (Exception exception) when (exception is DbException or ArgumentException or TimeoutException)
        {
            return exception.Message.ReplaceLineEndings(" ");
        }
    }
}
