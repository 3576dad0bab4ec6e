using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.L1.Keys;

namespace Cloud.Cli.Commands;

/// <summary>The options that name a key in a Web3Signer.</summary>
/// <param name="role">Whose key it is.</param>
/// <param name="instead">Where the key is without these options.</param>
internal sealed class SignerOptions(string role = "validator", string instead = "the data folder")
{
    private const string Name = "--signer";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Option<FileInfo?> _certificate = new("--signer-certificate")
    {
        Description = "PKCS #12 or PEM file with the TLS client certificate and private key for the signer. "
            + "If it is encrypted, it must use the keystore's password",
    };

    private readonly Option<FileInfo?> _authority = new("--signer-authority")
    {
        Description = "PEM file with the signer's TLS certificate or its issuer's (default: the system's trust store)",
    };

    /// <summary>The signer's URL.</summary>
    public Option<Uri?> Url { get; } = new(Name)
    {
        Description = $"URL of a Web3Signer that holds the {role}'s key, instead of {instead}; needs --address",
        CustomParser = OptionValues.Server,
    };

    /// <summary>The key's address.</summary>
    public Option<Address?> Account { get; } = new("--address")
    {
        Description = $"Address of the {role}'s key in the signer",
        CustomParser = OptionValues.Account,
    };

    /// <summary>Adds the options to a command.</summary>
    public void AddTo(Command command)
    {
        command.Options.Add(Url);
        command.Options.Add(Account);
        command.Options.Add(_certificate);
        command.Options.Add(_authority);
    }

    /// <summary>Makes the HTTP client for the signer.</summary>
    /// <returns>Null after an error was reported.</returns>
    public HttpClient? Open(Terminal terminal, ParseResult arguments, FileInfo? passwordFile)
    {
        string certificate = arguments.GetValue(_certificate)?.FullName ?? "";
        string authority = arguments.GetValue(_authority)?.FullName ?? "";
        if ((certificate.Length > 0 || authority.Length > 0) && arguments.GetValue(Url)?.Scheme != Uri.UriSchemeHttps)
        {
            terminal.Fail(
                $"{_certificate.Name} and {_authority.Name} apply only to a signer with TLS",
                $"give {Name} an https URL, or leave them out");
            return null;
        }

        // An unencrypted certificate needs no password, so a missing variable is not an error.
        string? password = Environment.GetEnvironmentVariable(KeyOptions.PasswordVariable);
        if (certificate.Length > 0 && passwordFile is not null)
        {
            password = KeyOptions.ReadPassword(terminal, passwordFile);
            if (password is null)
            {
                return null;
            }
        }

        try
        {
            return SignerConnection.Open(Name, certificate, authority, password);
        }
        catch (SignerConnectionException exception)
        {
            terminal.Fail(exception.What, exception.Remedy);
            return null;
        }
    }

    /// <summary>Those of some keys that the signer holds.</summary>
    /// <returns>Null after an error was reported.</returns>
    public async Task<IL1Signer[]?> FindKeysAsync(
        Terminal terminal, ParseResult arguments, HttpClient http, IEnumerable<Address> among, CancellationToken token)
    {
        Web3Signer signer = new(http, arguments.GetValue(Url)!, Name, RequestTimeout, terminal.Time);
        List<IL1Signer> held = [];
        foreach (Address address in among)
        {
            switch (await signer.FindFaultAsync([address], token).ConfigureAwait(false))
            {
                case null:
                    held.Add(signer.KeyOf(address));
                    break;
                case { IsTransient: true } fault:
                    terminal.Fail(fault.Message, "nothing was sent to L1; correct it and try again");
                    return null;
                default:
                    break;
            }
        }

        return [.. held];
    }

    /// <summary>Checks that the signer is reachable and holds the key.</summary>
    /// <returns>The key; null after an error was reported.</returns>
    public async Task<IL1Signer?> FindKeyAsync(
        Terminal terminal, ParseResult arguments, HttpClient http, CancellationToken cancellationToken)
    {
        Address address = arguments.GetValue(Account)!.Value;
        Web3Signer signer = new(http, arguments.GetValue(Url)!, Name, RequestTimeout, terminal.Time);
        if (await signer.FindFaultAsync([address], cancellationToken).ConfigureAwait(false) is { } fault)
        {
            terminal.Fail(fault.Message, "nothing was sent to L1; correct it and try again");
            return null;
        }

        return signer.KeyOf(address);
    }
}
