using System.CommandLine;

namespace Cloud.Load;

/// <summary>The command line of <see cref="TenantsRun"/>.</summary>
internal static class TenantsCommand
{
    internal static Command Create(
        Option<FileInfo> program, Option<string> database, Option<int> port, Option<bool> log)
    {
        Command command = new("tenants", "Keys, a quota and a webhook over two gateways on PostgreSQL, with kill -9")
        {
            program, database, port, log,
        };
        command.SetAction(async (arguments, cancellation) =>
        {
            if (arguments.GetRequiredValue(database).Length == 0)
            {
                await Console.Error.WriteLineAsync("error: no database is named; give --database or PRECONF_DATABASE");
                return 2;
            }

            using TenantsRun run = new(new SiloRunOptions(
                arguments.GetRequiredValue(program).FullName,
                arguments.GetRequiredValue(database),
                Silos: 1,
                Validators: 1,
                Tps: 0,
                Kills: 2,
                Every: TimeSpan.FromSeconds(5),
                Down: TimeSpan.FromSeconds(7),
                Slot: TimeSpan.FromSeconds(12),
                Chunk: TimeSpan.FromSeconds(1),
                arguments.GetValue(port),
                arguments.GetValue(log)));
            return await run.RunAsync(cancellation);
        });
        return command;
    }
}
