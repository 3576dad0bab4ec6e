using System.CommandLine;
using Cloud.Cli.Clustering;
using Cloud.Silo;

namespace Cloud.Cli.Commands;

/// <summary>What the processes of a cluster share.</summary>
internal static class ClusterCommand
{
    private const string ConnectionVariable = "Silo__StorageConnection";

    /// <summary>The command.</summary>
    public static Command Create(Terminal terminal)
    {
        Command init = new("init", $"Creates the cluster's tables in PostgreSQL. The connection string is in {ConnectionVariable}, as for the silos. Existing data is kept. Run it again after an upgrade.");
        init.SetAction(async (_, cancellationToken) =>
        {
            if (Environment.GetEnvironmentVariable(ConnectionVariable) is not { Length: > 0 } connection)
            {
                terminal.Fail($"{ConnectionVariable} is not set", $"set it to {DatabaseConnection.Forms}");
                return ExitCode.Unusable;
            }

            if (await ClusterTables.CreateAsync(connection, cancellationToken).ConfigureAwait(false) is { } fault)
            {
                terminal.Fail($"the tables cannot be created: {fault}", $"check that the database runs, that {ConnectionVariable} is right, and that its user may create tables");
                return ExitCode.Unusable;
            }

            terminal.Output.WriteLine("the database is ready for the silos");
            return ExitCode.Right;
        });
        return new Command("cluster", "Manages the database that a cluster's silos share.") { init };
    }
}
