using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Crypto;
using Cloud.L1.Keys;

namespace Cloud.Cli.Commands;

/// <summary>The options that name a prover's key: in a keystore, in a variable or in a Web3Signer.</summary>
internal sealed class ProverKeyOptions
{
    private const string Remedy = "give --key-env, or --keystore with --password-file, or --signer with --address";

    private readonly Option<FileInfo?> _keystore =
        new("--keystore") { Description = "Keystore file with the prover's key" };

    private readonly Option<FileInfo?> _password = KeyOptions.PasswordFile();

    private readonly Option<string?> _variable =
        new("--key-env") { Description = "Environment variable with the prover's key in hex, in place of a keystore" };

    private readonly SignerOptions _signer = new("prover", "a keystore");

    public void AddTo(Command command)
    {
        command.Options.Add(_keystore);
        command.Options.Add(_password);
        command.Options.Add(_variable);
        _signer.AddTo(command);
    }

    /// <summary>Opens the key, and runs a command with it.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(
        Terminal terminal, ParseResult arguments, Func<IL1Signer, Task<int>> run, CancellationToken cancellationToken)
    {
        try
        {
            Secp256k1.EnsureLoaded();
        }
        catch (NativeLibraryMissingException exception)
        {
            terminal.Fail(exception.Message, Launcher.NativeRemedy);
            return ExitCode.Unusable;
        }

        (bool hasUrl, bool hasAddress) =
            (arguments.GetValue(_signer.Url) is not null, arguments.GetValue(_signer.Account) is not null);
        bool isLocal = arguments.GetValue(_variable) is not null || arguments.GetValue(_keystore) is not null;
        if (hasUrl != hasAddress || hasUrl == isLocal)
        {
            terminal.Fail(
                hasUrl != hasAddress ? "--signer and --address go together"
                    : isLocal ? "two keys are named"
                    : "there is no key",
                Remedy);
            return ExitCode.Unusable;
        }

        using HttpClient? http = isLocal ? null : _signer.Open(terminal, arguments, arguments.GetValue(_password));
        IL1Signer? key = isLocal ? Read(terminal, arguments)
            : http is null ? null
            : await _signer.FindKeyAsync(terminal, arguments, http, cancellationToken).ConfigureAwait(false);
        return key is null ? ExitCode.Unusable : await run(key).ConfigureAwait(false);
    }

    private IL1Signer? Read(Terminal terminal, ParseResult arguments)
    {
        if (arguments.GetValue(_variable) is { } variable)
        {
            return Loaded(_variable, LocalSigner.FromEnvironment(variable, Environment.GetEnvironmentVariable));
        }

        // An empty password file is accepted: other tools write keystores with an empty password.
        string? password = arguments.GetValue(_password) is not { } file ? KeyOptions.ReadPassword(terminal, null)
            : terminal.ReadText(file, Remedy, isLenient: true) is { } line ? KeystoreFile.PasswordIn(line)
            : null;
        return password is not null && terminal.ReadText(arguments.GetValue(_keystore)!, Remedy) is { } text
            ? Loaded(_keystore, KeystoreFile.Decrypt(text, password))
            : null;

        IL1Signer? Loaded(Option option, KeyResult result)
        {
            if (result is KeyResult.Refused refused)
            {
                terminal.Fail($"{option.Name}: {refused.Message}", "correct the setting and start again");
            }

            return (result as KeyResult.Loaded)?.Signer;
        }
    }
}
