using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;

namespace Cloud.Cli.Commands;

/// <summary>The rollup of commands that talk to its contracts.</summary>
internal static class RollupOptions
{
    /// <summary>The contract's address.</summary>
    public static Option<Address?> Rollup() => new("--rollup") { Description = "Address of the rollup contract (default: that of the data folder)", CustomParser = OptionValues.Account };

    /// <summary>A data folder.</summary>
    public static Option<DirectoryInfo> Data() => new("--data") { Description = "A rollup's data folder", DefaultValueFactory = _ => new DirectoryInfo("data") };

    /// <summary>The contract that the options name, and its deployment if it came from the folder.</summary>
    /// <exception cref="SettingException">They name none.</exception>
    public static (Address Rollup, RollupDeployment? Deployment) Find(Address? rollup, DirectoryInfo data)
    {
        RollupDeployment? deployment = rollup is null ? Load(data) : null;
        return (rollup ?? deployment!.Genesis.Rollup, deployment);
    }

    /// <exception cref="SettingException">The folder has no rollup.</exception>
    public static RollupDeployment Load(DirectoryInfo data) =>
        RollupDeployment.Load(data.FullName) ?? throw new SettingException(
            $"{data.FullName} holds no rollup", "name its contract with --rollup, or its data folder with --data");
}
