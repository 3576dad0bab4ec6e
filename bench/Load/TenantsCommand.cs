using System.CommandLine;
using PostgreSqlServer = Cloud.Harness.PostgreSqlServer;

namespace Cloud.Load;

/// <summary>The command line of <see cref="TenantsRun"/>.</summary>
internal static class TenantsCommand
{
    internal static Command Create(
        Option<FileInfo> program, Option<string> database, Option<int> port, Option<bool> log)
    {
        Option<bool> isShort = DrillOptions.Short();
        Command command = new("tenants", "Keys, a quota and a webhook over two gateways on PostgreSQL, with kill -9")
        {
            program, database, port, log, isShort,
        };
        command.SetAction(async (arguments, cancellation) =>
        {
            string named = arguments.GetRequiredValue(database);
            await using PostgreSqlServer? own = named.Length == 0 ? await PostgreSqlServer.StartAsync() : null;
            if (named.Length == 0 && own is null)
            {
                Console.Error.WriteLine("error: install PostgreSQL, or give --database");
                return 2;
            }

            using TenantsRun run = new(new SiloRunOptions(
                arguments.GetRequiredValue(program).FullName,
                own?.Connection ?? named,
                Silos: 1,
                Validators: 1,
                Tps: 0,
                Kills: 2,
                Every: TimeSpan.FromSeconds(5),
                Down: TimeSpan.FromSeconds(7),
                Slot: TimeSpan.FromSeconds(12),
                Chunk: TimeSpan.FromSeconds(1),
                arguments.GetValue(port),
                arguments.GetValue(log)),
                arguments.GetValue(isShort));
            return await run.RunAsync(cancellation);
        });
        return command;
    }
}
