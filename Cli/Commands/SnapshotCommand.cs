using System.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Migrations;
using Cloud.Replica.Snapshots;
using Cloud.Settlement.BlobStores;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud snapshot</c>: the state at a proven checkpoint, from which nodes and claims start.</summary>
internal static class SnapshotCommand
{
    private const string Store = "folder, Azure Blob container or S3 bucket";

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Argument<string> store = new("store") { Description = $"The {Store} that gets the snapshot" };
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<bool> json = CommonOptions.Json();
        Command create = new(
            "create",
            "Writes the state at the newest checkpoint whose proof is final on L1. The node can keep running. A "
            + "snapshot has no keys. Exit code 1: nothing is proven yet; 2: it could not be written.")
        {
            store, data, l1, json,
        };
        create.SetAction(async (arguments, cancellationToken) =>
        {
            DirectoryInfo folder = arguments.GetRequiredValue(data);
            RollupDeployment deployment = RollupOptions.Load(folder);
            using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(l1));
            SnapshotManifest? written = null;
            if (!await TryAsync(terminal, arguments.GetRequiredValue(store), deployment, async target =>
            {
                new FolderMigration(folder.FullName, terminal.Errors.WriteLine).Run();
                written = await new SnapshotWriter(target, deployment, new L1Client(rpc), terminal.Time)
                {
                    Warned = terminal.Warn,
                }.CreateAsync(folder.FullName, cancellationToken).ConfigureAwait(false);
            }).ConfigureAwait(false))
            {
                return ExitCode.Unusable;
            }

            return Report(terminal, written, arguments.GetValue(json));
        });
        return new Command("snapshot", "Snapshots of the state, which readers check against L1.") { create };
    }

    /// <summary>The option of commands that can start from a snapshot.</summary>
    public static Option<string?> Option() => new("--snapshot")
    {
        Description = $"A {Store} with snapshots. The newest is checked against L1, and the chain starts there",
    };

    /// <summary>Installs a snapshot.</summary>
    /// <returns>Null after the reason was printed.</returns>
    public static async Task<SnapshotManifest?> InstallAsync(
        Terminal terminal,
        string store,
        RollupDeployment deployment,
        IL1Client l1,
        Func<SnapshotInstaller, Task<SnapshotManifest>> install,
        ulong lastCheckpoint = ulong.MaxValue)
    {
        SnapshotManifest? used = null;
        _ = await TryAsync(terminal, store, deployment, async source => used = await install(
            new SnapshotInstaller(source, deployment, l1) { Skipped = terminal.Warn, LastCheckpoint = lastCheckpoint })
            .ConfigureAwait(false)).ConfigureAwait(false);
        return used;
    }

    private static async Task<bool> TryAsync(
        Terminal terminal, string store, RollupDeployment deployment, Func<SnapshotStore, Task> use)
    {
        try
        {
            await use(string.IsNullOrWhiteSpace(store)
                ? throw new SnapshotException("The store of snapshots has no name.", $"Name a {Store}.")
                : new SnapshotStore(ArchiveStore.Open(store), deployment.Genesis.Rollup)).ConfigureAwait(false);
            return true;
        }
        catch (SnapshotException refusal)
        {
            terminal.Fail(refusal.What, refusal.Remedy);
        }
        catch (StorageException failure)
        {
            terminal.Fail($"{failure.File}: {failure.Rule}", failure.Remedy);
        }

        return false;
    }

    private static int Report(Terminal terminal, SnapshotManifest? written, bool isJson)
    {
        if (written is null)
        {
            terminal.Fail(
                "the node has no checkpoint whose proof is final on L1", "wait for the next epoch, and try again");
            return ExitCode.Wrong;
        }

        if (isJson)
        {
            terminal.Json(new { checkpoint = written.Checkpoint, block = written.Block, parts = written.Parts.Length });
        }
        else
        {
            terminal.Say(
                $"wrote checkpoint {written.Checkpoint}, block {written.Block}, in {written.Parts.Length} parts");
        }

        return ExitCode.Right;
    }
}
