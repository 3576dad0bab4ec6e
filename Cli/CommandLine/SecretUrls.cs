using Cloud.Ethereum.Inputs;

namespace Cloud.Cli.CommandLine;

/// <summary>Keeps providers' keys off the command line, which every user of the machine can read.</summary>
internal static class SecretUrls
{
    /// <summary>The variable with L1's beacon nodes.</summary>
    public const string BeaconVariable = "PRECONF_L1_BEACON";

    /// <summary>The variable with the archive's address.</summary>
    public const string ArchiveVariable = "PRECONF_BLOBS";

    // Providers' keys have 21 characters or more. Their other parts of a path are shorter, or words in lower case.
    private const int LeastKeyLength = 20;

    private static readonly Dictionary<string, string> Variables = new(StringComparer.Ordinal)
    {
        ["--l1"] = "PRECONF_L1",
        ["--l1-beacon"] = BeaconVariable,
        ["--beacon"] = BeaconVariable,
        ["--blobs"] = ArchiveVariable,
    };

    /// <summary>Finds an option whose URL has a password or a key. The refusal does not repeat it.</summary>
    /// <param name="arguments">As the shell gives them.</param>
    public static (string What, string Remedy)? Find(string[] arguments)
    {
        foreach ((int index, string argument) in arguments.Index())
        {
            string[] parts = argument.Split(['=', ':'], 2);
            if (Variables.TryGetValue(parts[0], out string? variable)
                && (parts.ElementAtOrDefault(1) ?? arguments.ElementAtOrDefault(index + 1)) is { } urls
                && urls.Split(',').Select(TypedUrl.HttpOrSocket).Any(static url => url is not null && HasSecret(url)))
            {
                return (
                    $"the URL of {parts[0]} has a password or a key, and every user of this machine can read arguments",
                    $"leave the option out, and set {variable}");
            }
        }

        return null;
    }

    private static bool HasSecret(Uri url) => url.UserInfo.Length > 0 || url.PathAndQuery.Split('/', '?', '&', '=')
        .Any(static part => part.Length >= LeastKeyLength && part.Any(static c => char.IsDigit(c) || char.IsUpper(c)));
}
