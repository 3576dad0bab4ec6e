using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Storage;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud keys</c>: private keys in keystore files.</summary>
internal static class KeysCommand
{
    private const string KeyVariable = "PRECONF_PRIVATE_KEY";

    // As long as an address.
    private static readonly string UnknownAddress = "?".PadRight(42);

    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal) => new("keys", "Private keys in keystore files (version 3), which geth, cast and wallets read too.")
    {
        Make(terminal), Import(terminal), Export(terminal), List(terminal),
    };

    private static Command Make(Terminal terminal)
    {
        (Option<DirectoryInfo> folder, Option<FileInfo?> password, Option<bool> json) = Options();
        Command create = new("create", "Generates a private key and writes it, encrypted, to a file that is named after its address. Exit code 2: nothing was written.") { folder, password, json };
        create.SetAction(arguments => Write(
            terminal, RollupKeys.CreateKey(), arguments.GetRequiredValue(folder), arguments.GetValue(password),
            arguments.GetValue(json)));
        return create;
    }

    private static Command Import(Terminal terminal)
    {
        (Option<DirectoryInfo> folder, Option<FileInfo?> password, Option<bool> json) = Options();
        Option<FileInfo?> file = new("--key-file") { Description = $"File with the private key in hex (default: the variable {KeyVariable})" };
        Command import = new("import", "Writes an existing private key, encrypted, to a file that is named after its address. Import its signing history too (cloud ledger import) before it signs again.") { folder, file, password, json };
        import.SetAction(arguments =>
        {
            string? text = arguments.GetValue(file) is { } named ? terminal.ReadText(named, "name the file with the private key") : Environment.GetEnvironmentVariable(KeyVariable) ?? "";
            if (text is null)
            {
                return ExitCode.Unusable;
            }

            if (!Hex.TryDecode(text.AsSpan().Trim(), out byte[] key) || LocalSigner.Create(key) is not KeyResult.Loaded)
            {
                terminal.Fail(text.Length == 0 ? "there is no private key" : "what was given is no private key: 64 hex digits are expected", $"set the variable {KeyVariable}, or name a file with --key-file");
                return ExitCode.Unusable;
            }

            return Write(terminal, key, arguments.GetRequiredValue(folder), arguments.GetValue(password), arguments.GetValue(json));
        });
        return import;
    }

    private static Command Export(Terminal terminal)
    {
        (Option<DirectoryInfo> folder, Option<FileInfo?> password, Option<bool> json) = Options();
        Option<DirectoryInfo> data = RollupOptions.Data();
        Argument<Address?> wanted = new("address")
        {
            Description = "Address of the key; without it, the refusal lists all",
            CustomParser = OptionValues.Account,
        };
        Command export = new(
            "export",
            "Writes a key of a data folder to a keystore file with the same password, so that its ETH can be moved.")
        {
            wanted, data, folder, password, json,
        };
        export.SetAction(arguments =>
        {
            if (KeyOptions.ReadPassword(terminal, arguments.GetValue(password)) is not { } secret)
            {
                return ExitCode.Unusable;
            }

            List<string> others = [];
            try
            {
                string file = Path.Combine(arguments.GetRequiredValue(data).FullName, RollupKeys.FileName);
                foreach ((string role, byte[] key) in RollupKeys.Export(file, secret))
                {
                    if (Secp256k1.TryGetAddress(key, out Address address) && address == arguments.GetValue(wanted))
                    {
                        return Write(
                            terminal, key, arguments.GetRequiredValue(folder), arguments.GetValue(password),
                            arguments.GetValue(json));
                    }

                    others.Add($"{address} ({role})");
                }

                terminal.Fail("no key of the data folder is named", $"name one of {string.Join(", ", others)}");
            }
            catch (StorageException exception)
            {
                terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            }

            return ExitCode.Unusable;
        });
        return export;
    }

    private static Command List(Terminal terminal)
    {
        (Option<DirectoryInfo> folder, Option<FileInfo?> password, Option<bool> json) = Options();
        Command list = new("list", "Lists the keystore files of a folder. With a password, each file is decrypted as a check. Exit code 1: a file cannot be decrypted or is not a keystore.") { folder, password, json };
        list.SetAction(arguments => Show(terminal, arguments.GetRequiredValue(folder), arguments.GetValue(password), arguments.GetValue(json)));
        return list;
    }

    private static (Option<DirectoryInfo> Folder, Option<FileInfo?> Password, Option<bool> Json) Options() =>
        (new("--folder") { Description = "Folder of the keystore files", DefaultValueFactory = _ => new DirectoryInfo("keys") }, KeyOptions.PasswordFile(), CommonOptions.Json());

    private static int Write(Terminal terminal, byte[] key, DirectoryInfo folder, FileInfo? passwordFile, bool isJson)
    {
        if (KeyOptions.ReadPassword(terminal, passwordFile, isNew: true) is not { } password)
        {
            return ExitCode.Unusable;
        }

        _ = Secp256k1.TryGetAddress(key, out Address address);
        string file = Path.Combine(folder.FullName, $"{address}.json");
        if (File.Exists(file))
        {
            terminal.Fail($"{file} exists", "it holds this key already; move it away to write it with another password");
            return ExitCode.Unusable;
        }

        try
        {
            folder.Create();
            DurableFile.Write(file, System.Text.Encoding.UTF8.GetBytes(KeystoreFile.Encrypt(key, password)), isPrivate: true);
        }
        catch (StorageException exception)
        {
            terminal.Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            return ExitCode.Unusable;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            terminal.Fail($"{folder.FullName} cannot be created: {exception.Message}", "name another folder with --folder");
            return ExitCode.Unusable;
        }

        if (isJson)
        {
            terminal.Json(new { address = address.ToString(), file });
        }
        else
        {
            terminal.Console.WriteLine($"{address} is in {file}");
        }

        return ExitCode.Right;
    }

    private static int Show(Terminal terminal, DirectoryInfo folder, FileInfo? passwordFile, bool isJson)
    {
        if (!folder.Exists)
        {
            terminal.Fail($"there is no folder {folder.FullName}", "name another one with --folder, or make a key with cloud keys create");
            return ExitCode.Unusable;
        }

        if (!KeyOptions.TryReadPassword(terminal, passwordFile, isNew: false, out string? password))
        {
            return ExitCode.Unusable;
        }

        List<Entry> entries = [];
        foreach (FileInfo file in folder.EnumerateFiles().OrderBy(static file => file.Name, StringComparer.Ordinal))
        {
            // The password may lie beside what it opens.
            if (file.Name.StartsWith('.') || file.FullName == passwordFile?.FullName)
            {
                continue;
            }

            if (terminal.ReadText(file, "give yourself the right to read it") is not { } text)
            {
                return ExitCode.Unusable;
            }

            entries.Add(Read(file.FullName, text, password));
        }

        if (isJson)
        {
            terminal.Json(new { keys = entries });
        }
        else
        {
            foreach (Entry entry in entries)
            {
                terminal.Console.WriteLine($"{entry.Address ?? UnknownAddress}  {entry.File}{(entry.Fault is null ? "" : $"  {entry.Fault}")}");
            }
        }

        return entries.TrueForAll(static entry => entry.Fault is null) ? ExitCode.Right : ExitCode.Wrong;
    }

    /// <summary>Reads a keystore. Some wallets leave its address out: then only the password tells.</summary>
    private static Entry Read(string file, string text, string? password)
    {
        Address? named = KeystoreFile.AddressOf(text);
        if (KeystoreFile.FaultOf(text) is { } fault)
        {
            return new Entry(named?.ToString(), file, fault);
        }

        return string.IsNullOrEmpty(password)
            ? new Entry(named?.ToString(), file, named is null ? "it does not name its address: --password-file shows it" : null)
            : KeystoreFile.Decrypt(text, password) switch
            {
                KeyResult.Loaded loaded when named is { } address && loaded.Signer.Address != address => new Entry(address.ToString(), file, $"it holds the key of {loaded.Signer.Address}"),
                KeyResult.Loaded loaded => new Entry(loaded.Signer.Address.ToString(), file, null),
                KeyResult.Refused refused => new Entry(named?.ToString(), file, refused.Message),
                _ => throw new InvalidOperationException("A key is loaded or refused."),
            };
    }

    private sealed record Entry(string? Address, string File, string? Fault);
}
