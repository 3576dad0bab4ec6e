using Cloud.Deployment.Folders;
using Cloud.Gateway.Operators;
using Cloud.Silo.Hosting;
using Cloud.Silo.Keys;
using Cloud.Silo.Roles;

namespace Cloud.Fleet;

/// <summary>What a customer has chosen for its node. It moves with the rollup.</summary>
/// <param name="Title">What dashboard and wallets call the chain; null for its name.</param>
/// <param name="Peers">Gateways of another operator's rollup; null for a rollup of the host's own.</param>
/// <param name="Builder">The Engine API of its builder; null for none.</param>
internal sealed record HostedTerms(string? Title = null, IReadOnlyList<Uri>? Peers = null, Uri? Builder = null)
{
    internal const string FileName = RollupBackup.HostingFile;
    internal const string SecretFile = RollupBackup.BuilderSecretFile;

    /// <summary>Of another operator's rollup whose genesis file has no such time; null for the operator's.</summary>
    public TimeSpan? LongestRest { get; init; }

    /// <exception cref="Storage.StorageException">The file is damaged.</exception>
    internal static HostedTerms Load(string folder) => FleetFile.Load<HostedTerms>(folder, FileName) ?? new();

    internal void Save(string folder) => FleetFile.Save(folder, FileName, this);

    /// <summary>Adds them to the host's options.</summary>
    /// <param name="options">What all rollups of the host get.</param>
    /// <param name="signs">Whether the node has a registered validator.</param>
    internal RollupHostOptions ApplyTo(RollupHostOptions options, bool signs)
    {
        Dictionary<string, string?> own = new(options.Overrides!);
        if (Title is not null)
        {
            own["Gateway:Status:Name"] = Title;
        }

        if (Builder is not null && signs)
        {
            own["Silo:Builder:Url"] = Builder.AbsoluteUri;
            own["Silo:Builder:SecretFile"] = Path.Combine(options.DataFolder, SecretFile);
        }

        if (Peers is null)
        {
            return options with { Overrides = own };
        }

        // The host's own keys may sign for this rollup in another node.
        foreach (HostSetting setting in HostSettings.Defaults
            .Where(static one => one.Name.StartsWith(KeySettings.Section + ":", StringComparison.Ordinal)))
        {
            own[setting.Name] = setting.Value;
        }

        // A host's wish to idle is for its own rollups.
        own["Silo:LongestRest"] = LongestRest is { } rest ? $"{rest:c}" : null;
        return options with
        {
            Overrides = own,
            Peers = Peers,
            PayerAccess = PayerAccess.HostOnly,
            Participation = signs ? Participation.Member : Participation.Follower,
        };
    }
}
