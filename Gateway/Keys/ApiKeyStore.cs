using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cloud.Storage;

namespace Cloud.Gateway.Keys;

/// <summary>The API keys, in memory and in a file that only this process writes. Safe for several threads.</summary>
internal sealed class ApiKeyStore
{
    /// <summary>Name of the host's key. It comes from the configuration alone, and is never in the file.</summary>
    public const string ConfiguredId = "configured-operator";

    private const ApiScope ConfiguredScopes =
        ApiScope.Rpc | ApiScope.Debug | ApiScope.Webhooks | ApiScope.OperatorRead | ApiScope.Operator | ApiScope.Host;

    private const string Prefix = "pck_";
    private const int SecretBytes = 32;
    private const int MaxShownLength = 256;

    private readonly Lock _gate = new();
    private readonly string? _file;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<string, ApiKey> _byHash = new(StringComparer.Ordinal);

    /// <summary>Opens the store.</summary>
    /// <param name="file">The file; null to keep keys in memory only.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="InvalidDataException">The file is not what this class writes.</exception>
    public ApiKeyStore(string? file, TimeProvider time)
    {
        _file = file;
        _time = time;
        if (file is not null && File.Exists(file))
        {
            try
            {
                ApiKey[] keys = JsonSerializer.Deserialize(File.ReadAllText(file), KeysJson.Default.ApiKeyArray) ?? [];

                // Earlier releases saved the configured key, which then outlived its replacement.
                foreach (ApiKey key in keys.Where(static key => key.Id != ConfiguredId))
                {
                    _byHash[key.Hash] = key;
                }
            }
            catch (JsonException exception)
            {
                throw new InvalidDataException($"{file} holds no API keys: {exception.Message}", exception);
            }
        }
    }

    /// <summary>All keys, in the order of their names.</summary>
    public IReadOnlyList<ApiKey> All => [.. _byHash.Values.OrderBy(key => key.Id, StringComparer.Ordinal)];

    /// <summary>Finds the key that a client shows.</summary>
    /// <param name="shown">What it shows.</param>
    /// <returns>The key; null where there is none or it has expired.</returns>
    public ApiKey? Find(string shown)
    {
        if (shown.Length > MaxShownLength || !_byHash.TryGetValue(HashOf(shown), out ApiKey? key))
        {
            return null;
        }

        return key.ExpiresAt is { } end && end <= _time.GetUtcNow() ? null : key;
    }

    /// <summary>Makes a key.</summary>
    /// <param name="key">The key, but for its hash.</param>
    /// <returns>The secret, which is told this once; null where the name is taken.</returns>
    /// <exception cref="StorageException">It cannot be stored, and is not made.</exception>
    public string? TryCreate(ApiKey key)
    {
        string secret = Prefix + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes));
        key = key with { Hash = HashOf(secret) };
        lock (_gate)
        {
            if (key.Id == ConfiguredId || _byHash.Values.Any(known => known.Id == key.Id))
            {
                return null;
            }

            Save([.. All, key]);
            _byHash[key.Hash] = key;
            return secret;
        }
    }

    /// <summary>Takes the host's key, whose secret is in the configuration.</summary>
    /// <param name="secret">The secret.</param>
    public void AddConfigured(string secret) =>
        _byHash[HashOf(secret)] = new ApiKey(ConfiguredId, HashOf(secret), ConfiguredScopes, null, null);

    /// <summary>Takes a key away.</summary>
    /// <param name="key">The key.</param>
    /// <exception cref="StorageException">That cannot be stored, and the key stays.</exception>
    public void Remove(ApiKey key)
    {
        lock (_gate)
        {
            Save(All.Where(known => known.Hash != key.Hash));
            _byHash.TryRemove(key.Hash, out _);
        }
    }

    private static string HashOf(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    private void Save(IEnumerable<ApiKey> keys)
    {
        if (_file is not null)
        {
            ApiKey[] stored = [.. keys.Where(static key => key.Id != ConfiguredId)];
            byte[] content = JsonSerializer.SerializeToUtf8Bytes(stored, KeysJson.Default.ApiKeyArray);
            DurableFile.Write(_file, content, isPrivate: true);
        }
    }
}
