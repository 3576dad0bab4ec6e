using System.CommandLine;

namespace Cloud.Cli.CommandLine;

/// <summary><c>--blobs</c>, or else its variable. Help does not show that value, since it can hold a key.</summary>
internal sealed class ArchiveOption : Option<string?>
{
    /// <param name="purpose">What the command does with the archive, for its help.</param>
    public ArchiveOption(string purpose)
        : base("--blobs") => Description = $"{purpose} (default: {SecretUrls.ArchiveVariable})";

    /// <summary>The archive that the environment names; null for none.</summary>
    public static string? Inherited =>
        Environment.GetEnvironmentVariable(SecretUrls.ArchiveVariable) is { Length: > 0 } address ? address : null;

    /// <summary>Null for no archive.</summary>
    public string? AddressOf(ParseResult arguments) =>
        arguments.GetValue(this) is { Length: > 0 } typed ? typed : Inherited;
}
