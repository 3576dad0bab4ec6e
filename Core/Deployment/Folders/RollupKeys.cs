using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Deployment.Folders;

/// <summary>The private keys of a rollup that one operator runs, in a file that only its owner may read.</summary>
/// <remarks>Where there is a password the file is sealed: AES-256-GCM under a random key, which is itself in a keystore of version 3 that the password opens. One derivation opens all keys.</remarks>
public sealed class RollupKeys
{
    private RollupKeys(IL1Signer publisher, IL1Signer keeper, IL1Signer prover, ImmutableArray<byte[]> validators)
    {
        Publisher = publisher;
        Keeper = keeper;
        Prover = prover;
        Validators = validators;
        Signers = [.. validators.Select(static key => LocalSigner.Create(key) is KeyResult.Loaded loaded ? loaded.Signer : throw new FormatException("A validator's key is no private key."))];
    }

    /// <summary>Name of the file in a rollup's data folder.</summary>
    public const string FileName = "keys.json";

    private const string Keystore = "keystore";
    private const string Sealed = "sealed";
    private const int NonceLength = 12;
    private const int TagLength = 16;

    /// <summary>Pays for checkpoints, and for nothing else.</summary>
    public IL1Signer Publisher { get; private init; }

    /// <summary>Pays for committees and invalidations.</summary>
    public IL1Signer Keeper { get; }

    /// <summary>Signs epoch proofs and pays for them.</summary>
    public IL1Signer Prover { get; }

    /// <summary>The private keys of the file's validators, 32 bytes each.</summary>
    public ImmutableArray<byte[]> Validators { get; }

    /// <summary>The keys of all validators, those that are kept elsewhere with them.</summary>
    public ImmutableArray<IL1Signer> Signers { get; private init; }

    /// <summary>Reads the keys, or makes new ones and writes them first. Keys that are not sealed yet are sealed when a password is given.</summary>
    /// <param name="file">The file.</param>
    /// <param name="validators">How many validators new keys are for.</param>
    /// <param name="password">What seals them; null or empty for keys that lie open in the file.</param>
    /// <returns>The keys.</returns>
    /// <exception cref="StorageException">The file cannot be read or written, holds no keys, or is sealed with another password.</exception>
    public static RollupKeys LoadOrCreate(string file, int validators, string? password = null) => Guard(file, () =>
    {
        JsonNode? found = File.Exists(file) ? JsonNode.Parse(DurableFile.Read(file))! : null;
        if (found?[Keystore] is not null)
        {
            try
            {
                return Read(Open(file, found, password));
            }
            catch (StorageException) when (!string.IsNullOrEmpty(password) && OpensWithoutPassword(found))
            {
                // Such a seal protects nothing, and a public L1 needs a real one.
                found = Open(file, found, null);
            }
        }

        JsonNode keys = found ?? NewKeys(validators);
        RollupKeys read = Read(keys);
        if (found is null || !string.IsNullOrEmpty(password))
        {
            JsonNode kept = string.IsNullOrEmpty(password) ? keys : Seal(keys, password);
            DurableFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(kept), isPrivate: true);
        }

        return read;
    });

    /// <summary>As <see cref="LoadOrCreate"/>, for a rollup on an L1. A public one needs a password.</summary>
    /// <exception cref="StorageException">The password is missing, or the file cannot be opened.</exception>
    internal static RollupKeys LoadOrCreateOn(ulong l1ChainId, string file, int validators, string? password)
    {
        RequirePassword(l1ChainId, file, password);
        return LoadOrCreate(file, validators, password);
    }

    /// <summary>On a public L1 no key is written or used without a password.</summary>
    /// <exception cref="StorageException">There is none.</exception>
    internal static void RequirePassword(ulong l1ChainId, string file, string? password)
    {
        if (string.IsNullOrEmpty(password) && !RollupPlan.IsDevelopmentChain(l1ChainId))
        {
            throw new StorageException(
                StorageFault.AccessDenied,
                file,
                "The keys of a rollup on a public L1 must be encrypted, and no password is given.",
                $"Set {KeystoreFile.PasswordVariable}, or give --password-file. It encrypts keys that are not yet.");
        }
    }

    /// <summary>Whether the text of one key file has every key of another's.</summary>
    /// <exception cref="StorageException">They differ, and one is damaged or the password does not open it.</exception>
    internal static bool Includes(string newer, string older, string? password)
    {
        return newer == older || !AddressesIn(older).Except(AddressesIn(newer)).Any();

        IEnumerable<Address> AddressesIn(string text)
        {
            RollupKeys keys = Parse(FileName, text, password);
            return keys.Signers.AddRange(keys.Publisher, keys.Keeper, keys.Prover).Select(static key => key.Address);
        }
    }

    /// <summary>Reads the keys without a change to their file; null where there is none.</summary>
    /// <exception cref="StorageException">It is damaged, or the password does not open it.</exception>
    internal static RollupKeys? Peek(string file, string? password) =>
        File.Exists(file) ? Parse(file, DurableFile.Read(file), password) : null;

    /// <summary>Each private key of a file with its role, for who wants to move what the keys hold.</summary>
    /// <exception cref="StorageException">It is missing or damaged, or the password does not open it.</exception>
    internal static (string Role, byte[] Key)[] Export(string file, string? password) => Guard(file, () =>
    {
        JsonNode found = JsonNode.Parse(DurableFile.Read(file))!;
        JsonNode keys = found[Keystore] is null ? found : Open(file, found, password);
        return Read(keys).Validators.Select(static key => ("validator", key))
            .Concat(((string[])["publisher", "keeper", "prover"]).Select(role => (role, Hex.Decode($"{keys[role]}"))))
            .ToArray();
    });

    /// <summary>The content of a key file as it may be stored: sealed, for a rollup on a public L1.</summary>
    /// <exception cref="StorageException">That needs a password, and there is none.</exception>
    internal static byte[] ToStore(ulong l1ChainId, byte[] content, string? password) => Guard(FileName, () =>
    {
        JsonNode found = JsonNode.Parse(content)!;
        if (found[Keystore] is not null || RollupPlan.IsDevelopmentChain(l1ChainId))
        {
            return content;
        }

        RequirePassword(l1ChainId, FileName, password);
        return JsonSerializer.SerializeToUtf8Bytes(Seal(found, password!));
    });

    /// <summary>Adds a validator's key, which is durable when this returns. The keys stay sealed as they are.</summary>
    /// <param name="file">The file.</param>
    /// <param name="validator">The private key, 32 bytes.</param>
    /// <param name="password">What opens the file; null or empty for one that lies open.</param>
    /// <returns>False where the file has the key already.</returns>
    /// <exception cref="StorageException">The file cannot be read or written, holds no keys, or is sealed with another password.</exception>
    public static bool AddValidator(string file, byte[] validator, string? password = null) =>
        AddValidators(file, [validator], password);

    /// <summary>The same for several. False if the file has them all.</summary>
    internal static bool AddValidators(string file, IEnumerable<byte[]> more, string? password) => Guard(file, () =>
    {
        JsonNode found = JsonNode.Parse(DurableFile.Read(file))!;
        JsonNode keys = found[Keystore] is null ? found : Open(file, found, password);
        string[] added = [.. more.Select(TextOf).Except(Read(keys).Validators.Select(TextOf))];
        if (added.Length > 0)
        {
            Array.ForEach(added, keys["validators"]!.AsArray().Add);
            JsonNode kept = found[Keystore] is null ? keys : Seal(keys, OrEmptyLine(password));
            DurableFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(kept), isPrivate: true);
        }

        return added.Length > 0;

        static string TextOf(byte[] key) => Hex.Encode(key);
    });

    /// <summary>The same with keys that are kept elsewhere.</summary>
    /// <param name="publisher">Pays for checkpoints; null for the file's.</param>
    /// <param name="validators">Validators beside those of the file; one that is there too counts once.</param>
    /// <returns>The keys.</returns>
    public RollupKeys With(IL1Signer? publisher, IEnumerable<IL1Signer> validators) =>
        new(Publisher, Keeper, Prover, Validators) { Publisher = publisher ?? Publisher, Signers = [.. Signers.Concat(validators).DistinctBy(static key => key.Address)] };

    /// <summary>A new private key.</summary>
    /// <returns>32 bytes.</returns>
    public static byte[] CreateKey()
    {
        byte[] key;
        do
        {
            key = RandomNumberGenerator.GetBytes(Secp256k1.PrivateKeyLength);
        }
        while (!Secp256k1.TryGetAddress(key, out _));
        return key;
    }

    /// <summary>Whether a file holds keys that a password opens.</summary>
    /// <param name="file">The file, which may not exist.</param>
    /// <returns>False also for one that cannot be read: <see cref="LoadOrCreate"/> says why.</returns>
    public static bool IsSealed(string file)
    {
        try
        {
            return File.Exists(file) && JsonNode.Parse(DurableFile.Read(file))?[Keystore] is not null;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or StorageException)
        {
            return false;
        }
    }

    /// <summary>Whatever a file holds that is not as it was written gets one sentence.</summary>
    private static T Guard<T>(string file, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception exception) when (exception is JsonException or FormatException or InvalidOperationException or NullReferenceException)
        {
            throw new StorageException(StorageFault.CorruptFile, file, "The file does not hold the keys of a rollup.", "Put the original file back; without it this rollup cannot continue.", exception);
        }
    }

    /// <summary>Reads the text of a key file.</summary>
    /// <exception cref="StorageException">It is damaged, or the password does not open it.</exception>
    internal static RollupKeys Parse(string file, string text, string? password) => Guard(file, () =>
    {
        JsonNode found = JsonNode.Parse(text)!;
        return Read(found[Keystore] is null ? found : Open(file, found, password));
    });

    private static JsonObject NewKeys(int validators) => new()
    {
        ["publisher"] = NewKey(),
        ["keeper"] = NewKey(),
        ["prover"] = NewKey(),
        ["validators"] = new JsonArray([.. Enumerable.Range(0, validators).Select(_ => (JsonNode)NewKey())]),
    };

    private static JsonObject Seal(JsonNode keys, string password)
    {
        string secret = NewKey();
        byte[] content = JsonSerializer.SerializeToUtf8Bytes(keys);
        byte[] box = new byte[NonceLength + content.Length + TagLength];
        RandomNumberGenerator.Fill(box.AsSpan(0, NonceLength));
        using AesGcm cipher = new(Hex.Decode(secret), TagLength);
        cipher.Encrypt(box.AsSpan(0, NonceLength), content, box.AsSpan(NonceLength, content.Length), box.AsSpan(NonceLength + content.Length));
        return new JsonObject { [Keystore] = JsonNode.Parse(KeystoreFile.Encrypt(Hex.Decode(secret), password)), [Sealed] = Convert.ToBase64String(box) };
    }

    /// <summary>
    /// An empty variable in a .env file with Windows line ends has sealed keys with a carriage return.
    /// </summary>
    private static string OrEmptyLine(string? password) => string.IsNullOrEmpty(password) ? "\r" : password;

    private static bool OpensWithoutPassword(JsonNode found) =>
        KeystoreFile.Decrypt(found[Keystore]!.ToJsonString(), OrEmptyLine(null)) is KeyResult.Loaded;

    private static JsonNode Open(string file, JsonNode found, string? password)
    {
        KeyResult opened =
            KeystoreFile.Decrypt(found[Keystore]!.ToJsonString(), OrEmptyLine(password), out byte[] secret);
        if (opened is KeyResult.Refused && string.IsNullOrEmpty(password))
        {
            throw new StorageException(
                StorageFault.AccessDenied, file, "The keys are sealed, and no password is given.", $"Set the variable {KeystoreFile.PasswordVariable}, or name a file that holds the password with --password-file.");
        }

        if (opened is KeyResult.Refused refused)
        {
            throw new StorageException(StorageFault.AccessDenied, file, $"The keys cannot be opened: {refused.Message}.", $"Correct the password ({KeystoreFile.PasswordVariable} or --password-file).");
        }

        byte[] box = Convert.FromBase64String(found[Sealed]!.GetValue<string>());
        byte[] content = new byte[Math.Max(0, box.Length - NonceLength - TagLength)];
        try
        {
            using AesGcm cipher = new(secret, TagLength);
            cipher.Decrypt(box.AsSpan(0, NonceLength), box.AsSpan(NonceLength, content.Length), box.AsSpan(NonceLength + content.Length), content);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw new FormatException("The encrypted keys are damaged.", exception);
        }

        return JsonNode.Parse(content)!;
    }

    private static RollupKeys Read(JsonNode keys) => new(
        Signer(keys["publisher"]!),
        Signer(keys["keeper"]!),
        Signer(keys["prover"]!),
        [.. keys["validators"]!.AsArray().Select(key => Hex.Decode(key!.GetValue<string>()))]);

    private static IL1Signer Signer(JsonNode key) =>
        LocalSigner.Create(Hex.Decode(key.GetValue<string>())) is KeyResult.Loaded loaded ? loaded.Signer : throw new FormatException("No private key.");

    private static string NewKey() => Hex.Encode(CreateKey());
}
