using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.Gateway.Status;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Silo.Tenants;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud backup</c> and <c>cloud restore</c>: a rollup's keys and deployment in one file.</summary>
internal static class BackupCommand
{
    /// <summary>Makes the command that writes a backup.</summary>
    public static Command CreateBackup(Terminal terminal)
    {
        Argument<FileInfo> file = new("file") { Description = "The backup, such as rollup.tar.gz" };
        Option<DirectoryInfo> data = Data();
        const string Description = "Backs up what cannot be rebuilt from L1: the rollup's keys, deployment and "
            + "incidents. Encrypted keys stay encrypted. It lasts until you add a key, and the rollup can keep "
            + "running. It replaces a file only if the new backup has all its keys.";
        Option<FileInfo?> passwordFile = KeyOptions.PasswordFile();
        Command backup = new("backup", Description) { file, data, passwordFile };
        backup.SetAction(arguments => Run(terminal, () =>
        {
            (string folder, FileInfo? secret) =
                (arguments.GetRequiredValue(data).FullName, arguments.GetValue(passwordFile));
            bool isSealed = RollupKeys.IsSealed(Path.Combine(folder, RollupKeys.FileName));
            if (!(isSealed
                ? KeyOptions.TryReadPassword(terminal, secret, isNew: false, out string? password)
                : KeyOptions.TryUnlock(terminal, folder, secret, out password)))
            {
                return ExitCode.Unusable;
            }

            string target = arguments.GetRequiredValue(file).FullName;
            RollupBackup.Write(target, IncidentBackup.Read(folder, terminal.Warn), password);
            terminal.Console.WriteLine($"{target} holds the rollup's keys: keep it where only you can read it");
            return ExitCode.Right;
        }));
        return backup;
    }

    /// <summary>Makes the command that reads a backup.</summary>
    public static Command CreateRestore(Terminal terminal)
    {
        Argument<FileInfo> file = new("file")
        {
            Description = "A backup that cloud backup has written, or a file of the archive's folder backups",
        };
        Option<DirectoryInfo> data = Data();
        Option<string?> snapshot = SnapshotCommand.Option();
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Command restore = new("restore", "Creates a data folder from a backup. The first start rebuilds the chain from the archive and L1. Stop the node that ran the rollup first.") { file, data, snapshot, l1 };
        Option<FileInfo?> passwordFile = KeyOptions.PasswordFile();
        restore.Add(passwordFile);
        restore.SetAction(async (arguments, cancellationToken) =>
        {
            string folder = arguments.GetRequiredValue(data).FullName;
            string? store = arguments.GetValue(snapshot);
            using FailoverJsonRpc? rpc = store is null ? null : L1Options.Connect(terminal, arguments.GetValue(l1));
            RollupDeployment? restored = null;
            if (Run(terminal, Restore) != ExitCode.Right)
            {
                return ExitCode.Unusable;
            }

            if (rpc is not null)
            {
                if (await SnapshotCommand.InstallAsync(
                        terminal, store!, restored!, new L1Client(rpc),
                        installer => installer.InstallNodeAsync(folder, cancellationToken))
                    .ConfigureAwait(false) is not { } used)
                {
                    terminal.Warn("the keys are restored; the node uses its archive, or executes the whole chain");
                    return ExitCode.Unusable;
                }

                terminal.Say($"its chain starts at checkpoint {used.Checkpoint}, which L1 has proven");
            }

            terminal.Console.WriteLine($"run it with: {Launcher.Node} --data {folder} --blobs ARCHIVE");
            terminal.Say("the restore is complete when that node has built a block: /health/ready then answers 200");
            return ExitCode.Right;

            int Restore()
            {
                if (!KeyOptions.TryReadPassword(terminal, arguments.GetValue(passwordFile), true, out string? password))
                {
                    return ExitCode.Unusable;
                }

                (restored, ulong signFrom) = IncidentBackup.Restore(
                    arguments.GetRequiredValue(file).FullName, folder, terminal.Time.GetUtcNow(), [], password);
                terminal.Console.WriteLine($"{folder} holds the rollup {restored.Genesis.Rollup}; its validators sign from slot {signFrom} on");
                if (TenantBackup.ForgetSecrets(Path.Combine(folder, RollupBackup.TenantsFile)) is [_, ..] waiting)
                {
                    terminal.Say("these API keys may have been deleted since the backup, and work again after "
                        + $"POST /operator/v1/keys/ID/rotate: {string.Join(", ", waiting)}");
                }

                return ExitCode.Right;
            }
        });
        return restore;
    }

    private static Option<DirectoryInfo> Data() => new("--data") { Description = "Data folder of the rollup", DefaultValueFactory = _ => new DirectoryInfo("data") };

    private static int Run(Terminal terminal, Func<int> action)
    {
        try
        {
            return action();
        }
        catch (StorageException exception)
        {
            terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            return ExitCode.Unusable;
        }
    }
}
