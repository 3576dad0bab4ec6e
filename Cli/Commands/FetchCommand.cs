using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Joining;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud fetch</c>: a rollup's files, without its operator.</summary>
internal static class FetchCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        Option<IReadOnlyList<Uri>?> l1 = L1Options.L1();
        Option<Address?> rollup = new("--rollup")
        {
            Description = "Address of the rollup contract",
            Required = true,
            CustomParser = OptionValues.Account,
        };
        Option<DirectoryInfo> data = RollupOptions.Data();
        Command command = new(
            "fetch",
            "Writes rollup.json and genesis.json into a new data folder, from L1 alone. A claim or a follower needs "
                + "no other file. Exit code 2: nothing was written.")
        {
            l1, rollup, data,
        };
        command.SetAction(async (arguments, token) =>
        {
            using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(l1));
            Adoption outcome = await new RollupAdopter(new L1Client(rpc))
                .AdoptFromL1Async(arguments.GetValue(rollup)!.Value, token).ConfigureAwait(false);
            return outcome switch
            {
                Adoption.Adopted adopted => Store(terminal, adopted.Deployment, arguments.GetRequiredValue(data)),
                Adoption.Refused refused => Fail(terminal, refused.What, refused.Remedy),
                _ => ExitCode.Unusable,
            };
        });
        return command;
    }

    private static int Store(Terminal terminal, RollupDeployment deployment, DirectoryInfo data)
    {
        string folder = data.FullName;
        try
        {
            using DirectoryLock held = DirectoryLock.Take(folder);

            // An operator's rollup.json has more than L1 knows, and marks the folder whose keys may sign.
            if (RollupDeployment.FileNames.Any(name => File.Exists(Path.Combine(folder, name))))
            {
                return Fail(terminal, $"{folder} holds files of a rollup already", "name another folder with --data");
            }

            deployment.Save(folder);
        }
        catch (StorageException exception)
        {
            return Fail(terminal, $"{exception.File}: {exception.Rule}", exception.Remedy);
        }

        terminal.Say($"rollup {deployment.Genesis.Rollup}, chain {deployment.Genesis.Chain.ChainId}, in {folder}");
        return ExitCode.Right;
    }

    private static int Fail(Terminal terminal, string what, string remedy)
    {
        terminal.Fail(what, remedy);
        return ExitCode.Unusable;
    }
}
