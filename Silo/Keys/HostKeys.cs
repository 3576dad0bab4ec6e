using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Inputs;
using Cloud.L1.Keys;

namespace Cloud.Silo.Keys;

/// <summary>The keys of a process: those of its data folder, and those that its settings name elsewhere.</summary>
internal sealed class HostKeys : IDisposable
{
    private const string SignerSetting = $"{KeySettings.Section}:{nameof(KeySettings.Signer)}";

    private readonly KeySettings _settings;
    private readonly HttpClient _http;
    private readonly Web3Signer? _signer;
    private readonly string? _password;
    private IL1Signer? _publisher;
    private ImmutableArray<IL1Signer> _validators = [];

    /// <summary>Checks the settings; nothing is asked yet.</summary>
    /// <exception cref="RollupStartException">They are wrong.</exception>
    internal HostKeys(KeySettings settings, string? password, TimeProvider time)
    {
        _settings = settings;
        _password = settings.PasswordFile.Length == 0 ? password : ReadPassword(settings.PasswordFile);
        _http = Connect(settings, _password);
        if (settings.Signer.Length > 0)
        {
            _signer = TypedUrl.Http(settings.Signer) is { } server
                ? new Web3Signer(_http, server, SignerSetting, settings.SignerTimeout, time)
                : throw Wrong(nameof(KeySettings.Signer), "is no URL", "Give the http or https address of a Web3Signer.");
        }
    }

    /// <summary>The prover key that the settings name; null for the data folder's.</summary>
    internal IL1Signer? Prover { get; private set; }

    /// <summary>The key that makes a follower a watchtower; null for none.</summary>
    internal IL1Signer? Watchtower { get; private set; }

    /// <summary>Whether the settings name validators.</summary>
    internal bool NamesValidators => _settings.Validators.Length > 0;

    /// <summary>Finds the keys that the settings name. A signer that cannot be reached is no reason not to start: what other keys sign goes on.</summary>
    /// <param name="progress">Told of what does not work yet.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RollupStartException">One is not there.</exception>
    internal async Task FindAsync(Action<string>? progress, CancellationToken cancellationToken)
    {
        List<Address> remote = [];
        _validators = Read(nameof(KeySettings.Validators), _settings.Validators, remote);
        _publisher = ReadOne(nameof(KeySettings.Publisher), _settings.Publisher, remote);
        Prover = ReadOne(nameof(KeySettings.Prover), _settings.Prover, remote);
        Watchtower = ReadOne(nameof(KeySettings.Watchtower), _settings.Watchtower, remote);
        if (remote.Count > 0 && await _signer!.FindFaultAsync(remote, cancellationToken).ConfigureAwait(false) is { } fault)
        {
            if (!fault.IsTransient)
            {
                throw new RollupStartException(fault.Message, $"Correct {KeySettings.Section} or the signer, and start again.");
            }

            progress?.Invoke(fault.Message);
        }
    }

    /// <summary>Opens the data folder's keys and adds the others. A new rollup gets so many more of its own that the committee is complete.</summary>
    /// <param name="l1ChainId">The rollup's L1.</param>
    /// <param name="file">The data folder's keys.</param>
    /// <param name="committee">Members of a new rollup's committee.</param>
    /// <param name="password">Opens the data folder's keys.</param>
    internal RollupKeys Open(ulong l1ChainId, string file, int committee, string? password) =>
        RollupKeys.LoadOrCreateOn(l1ChainId, file, Math.Max(0, committee - _validators.Length), password)
            .With(_publisher, _validators);

    /// <summary>Refuses a prover key that a contract without governance can never know.</summary>
    internal void CheckProver(RollupDeployment deployment)
    {
        if (!deployment.Contract.IsGoverned && Prover is { } named && named.Address != deployment.Prover)
        {
            throw Wrong(
                nameof(KeySettings.Prover),
                $"names {named.Address}, and the only prover of this rollup is {deployment.Prover}",
                "Name that key, or remove the setting.");
        }
    }

    public void Dispose() => _http.Dispose();

    private static RollupStartException Wrong(string setting, string what, string remedy) => new($"{KeySettings.Section}:{setting} {what}.", remedy);

    private static HttpClient Connect(KeySettings settings, string? password)
    {
        try
        {
            return SignerConnection.Open(SignerSetting, settings.SignerCertificate, settings.SignerAuthority, password);
        }
        catch (SignerConnectionException exception)
        {
            throw new RollupStartException(exception.What, exception.Remedy, exception);
        }
    }

    private static string ReadPassword(string file)
    {
        try
        {
            return KeystoreFile.PasswordIn(File.ReadAllText(file));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Wrong(nameof(KeySettings.PasswordFile), $"cannot be read: {exception.Message.TrimEnd('.')}", "Name a file that this user may read.");
        }
    }

    private IL1Signer? ReadOne(string setting, string value, List<Address> remote) =>
        Read(setting, value, remote) is var keys && keys.Length > 1
            ? throw Wrong(setting, $"names {keys.Length} keys", "Name one: an address or a keystore file.")
            : keys.FirstOrDefault();

    private ImmutableArray<IL1Signer> Read(string setting, string value, List<Address> remote)
    {
        ImmutableArray<IL1Signer>.Builder keys = ImmutableArray.CreateBuilder<IL1Signer>();
        foreach (string name in value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (Address.TryParse(name, null, out Address address))
            {
                keys.Add(_signer?.KeyOf(address) ?? throw Wrong(setting, $"names {address}, and no signer has its key", $"Name a Web3Signer with {KeySettings.Section}:{nameof(KeySettings.Signer)}, or a keystore file."));
                remote.Add(address);
                continue;
            }

            string[] files = Directory.Exists(name) ? [.. Directory.EnumerateFiles(name).Where(static file => !Path.GetFileName(file).StartsWith('.')).Order(StringComparer.Ordinal)] : [name];
            if (files.Length == 0)
            {
                throw Wrong(setting, $"names the folder {name}, which is empty", "Put keystore files into it.");
            }

            keys.AddRange(files.Select(file => Open(setting, file)));
        }

        return keys.ToImmutable();
    }

    private IL1Signer Open(string setting, string file)
    {
        string text;
        try
        {
            text = File.ReadAllText(file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Wrong(setting, $"names '{file}', which is neither an address nor a file that can be read: {exception.Message.TrimEnd('.')}", "Give addresses, or keystore files of version 3 as geth, cast and ethers write them.");
        }

        return _password is null ? throw Wrong(setting, $"names the keystore {file}, and there is no password", $"Set {KeystoreFile.PasswordVariable}, or name a file with {KeySettings.Section}:{nameof(KeySettings.PasswordFile)}.")
            : KeystoreFile.Decrypt(text, _password) switch
            {
                KeyResult.Loaded loaded => loaded.Signer,
                KeyResult.Refused refused => throw Wrong(setting, $"names {file}: {refused.Message}", "Correct the file or its password."),
                _ => throw new InvalidOperationException("A result of an unknown kind."),
            };
    }
}
