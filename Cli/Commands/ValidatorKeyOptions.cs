using System.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.L1.Keys;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary>The options that name validators' keys: in keystores, in a Web3Signer or in the data folder.</summary>
/// <param name="terminal">Where a refusal goes.</param>
/// <param name="data">The command's data folder.</param>
/// <param name="passwordFile">The command's password, which opens all files.</param>
internal sealed class ValidatorKeyOptions(Terminal terminal, Option<DirectoryInfo> data, Option<FileInfo?> passwordFile)
{
    private readonly SignerOptions _signer = new();

    private readonly Option<FileInfo[]> _keystores = new("--key")
    {
        Description = "Keystore file with the key of a validator that signs; can be repeated "
            + "(default: the keys of the data folder)",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_keystores);
        _signer.AddTo(command);
    }

    /// <summary>Makes the client for the signer; null after an error was reported.</summary>
    public HttpClient? Connect(ParseResult arguments) =>
        _signer.Open(terminal, arguments, arguments.GetValue(passwordFile));

    /// <summary>Opens the keys; null after an error was reported.</summary>
    /// <param name="arguments">What was typed.</param>
    /// <param name="http">From <see cref="Connect"/>.</param>
    /// <param name="wanted">The keys to look for in a signer without an address; none if it needs one.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task<IL1Signer[]?> ReadAsync(
        ParseResult arguments, HttpClient http, Address[] wanted, CancellationToken token)
    {
        (FileInfo[] keystores, FileInfo? password) =
            (arguments.GetValue(_keystores) ?? [], arguments.GetValue(passwordFile));
        switch (arguments.GetValue(_signer.Url), arguments.GetValue(_signer.Account), keystores)
        {
            case (null, null, []):
                return ReadFolder(arguments.GetRequiredValue(data), password);
            case (null, null, _):
                IL1Signer[] opened = [.. keystores
                    .Select(file => KeyOptions.ReadPayer(terminal, file, password, L1Options.PayerVariable))
                    .OfType<IL1Signer>()];
                return opened.Length == keystores.Length ? opened : null;
            case (not null, not null, []):
                return await _signer.FindKeyAsync(terminal, arguments, http, token) is { } named ? [named] : null;
            case (not null, null, []) when wanted.Length > 0:
                return await _signer.FindKeysAsync(terminal, arguments, http, wanted, token);
            default:
                terminal.Fail(
                    "--signer and --address belong together, and replace --key",
                    "name the signer and the address of its key, or a keystore file");
                return null;
        }
    }

    private IL1Signer[]? ReadFolder(DirectoryInfo folder, FileInfo? secret)
    {
        try
        {
            string file = Path.Combine(folder.FullName, RollupKeys.FileName);
            return !File.Exists(file) ? []
                : !KeyOptions.TryUnlock(terminal, folder.FullName, secret, out string? password) ? null
                : [.. RollupKeys.LoadOrCreate(file, 0, password).Signers];
        }
        catch (StorageException exception)
        {
            terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            return null;
        }
    }
}
