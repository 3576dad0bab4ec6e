using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary>The rollup of commands that talk to its contracts.</summary>
internal static class RollupOptions
{
    /// <summary>The contract's address.</summary>
    public static Option<Address?> Rollup() => new("--rollup") { Description = "Address of the rollup contract (default: that of the data folder)", CustomParser = OptionValues.Account };

    /// <summary>A data folder.</summary>
    public static Option<DirectoryInfo> Data() => new("--data") { Description = "A rollup's data folder", DefaultValueFactory = _ => new DirectoryInfo("data") };

    /// <summary>The contract that the options name.</summary>
    /// <param name="terminal">Where a refusal goes.</param>
    /// <param name="rollup">What <see cref="Rollup"/> gave.</param>
    /// <param name="data">What <see cref="Data"/> gave.</param>
    /// <returns>Its address, and the deployment where it came from the folder; null where there is none.</returns>
    public static (Address Rollup, RollupDeployment? Deployment)? Find(Terminal terminal, Address? rollup, DirectoryInfo data)
    {
        if (rollup is { } named)
        {
            return (named, null);
        }

        try
        {
            if (RollupDeployment.Load(data.FullName) is { } deployment)
            {
                return (deployment.Genesis.Rollup, deployment);
            }

            terminal.Fail($"{data.FullName} holds no rollup", "name its contract with --rollup, or its data folder with --data");
        }
        catch (StorageException exception)
        {
            terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
        }

        return null;
    }
}
