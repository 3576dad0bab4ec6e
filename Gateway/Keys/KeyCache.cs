using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Cloud.Gateway.Operators;
using Cloud.Tenants;

namespace Cloud.Gateway.Keys;

/// <summary>This gateway's copy of the API keys and webhooks, so that no request waits for their store.</summary>
/// <remarks>Thread-safe. <see cref="TenantSync"/> keeps it current.</remarks>
internal sealed class KeyCache
{
    private const ApiScope ConfiguredScopes =
        ApiScope.Rpc | ApiScope.Debug | ApiScope.Webhooks | ApiScope.OperatorRead | ApiScope.Operator | ApiScope.Host;

    private const int SecretBytes = 32;
    private const int MaxShownLength = 256;
    private const long NotLoaded = -1;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (ApiKey Key, CancellationTokenSource Source)> _revocations = [];
    private readonly ImmutableArray<ApiKey> _configured;
    private readonly TimeProvider _time;
    private readonly bool _requiresKey;
    private volatile Copy _copy;

    public KeyCache(KeyOptions options, TimeProvider time)
    {
        _time = time;
        _requiresKey = options.RequireForRpc;
        _configured = options.OperatorKey is "" ? []
            : [new ApiKey(ApiKey.ConfiguredId, HashOf(options.OperatorKey), ConfiguredScopes, null, null)];
        _copy = CopyOf(NotLoaded, TenantConfig.Empty);
    }

    /// <summary>Raised after each change, before the request that made it is answered.</summary>
    public event Action? Changed;

    /// <summary>Whether the store has answered once. Until then only the configured key is known.</summary>
    public bool IsLoaded => _copy.Version != NotLoaded;

    /// <summary>The copy as it is now.</summary>
    public Copy Present => _copy;

    /// <summary>Whether JSON-RPC needs a key. A quota for clients without one overrides the setting.</summary>
    public bool RequiresKey =>
        _copy.Config.KeylessQuota is { } quota ? quota.PerDay == 0 || quota.PerMonth == 0 : _requiresKey;

    /// <summary>All keys, in the order of their names.</summary>
    public IReadOnlyList<ApiKey> All => [.. _copy.ByHash.Values.OrderBy(key => key.Id, StringComparer.Ordinal)];

    /// <summary>Makes the secret of a new key.</summary>
    public static string NewSecret() => $"pck_{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SecretBytes))}";

    /// <summary>What is stored in place of a secret.</summary>
    public static string HashOf(string secret) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    /// <summary>Finds the key that a client shows; null where there is none or it has expired.</summary>
    public ApiKey? Find(string shown) => shown.Length > MaxShownLength ? null : FindValid(HashOf(shown));

    /// <summary>Takes what the store has answered, unless a newer answer came first.</summary>
    /// <param name="record">The answer.</param>
    /// <param name="asked">The version when it was asked for. A restored database can answer with an older one.</param>
    public void Update(TenantRecord record, long? asked = null)
    {
        lock (_gate)
        {
            if (record.Version > _copy.Version || asked == _copy.Version)
            {
                _copy = CopyOf(record.Version, record.As<TenantConfig>());
                Changed?.Invoke();
            }
        }

        EndInvalid();
    }

    /// <summary>Is cancelled when a key is deleted, changes or expires, for connections that stay open.</summary>
    public CancellationToken RevocationOf(ApiKey key)
    {
        lock (_gate)
        {
            if (!IsCurrent(key))
            {
                return new CancellationToken(canceled: true);
            }

            _revocations.TryAdd(key.Hash, (key, new CancellationTokenSource()));
            return _revocations[key.Hash].Source.Token;
        }
    }

    /// <summary>Cancels the <see cref="RevocationOf"/> each key that is not valid any more.</summary>
    public void EndInvalid()
    {
        List<CancellationTokenSource> ended = [];
        lock (_gate)
        {
            foreach ((string hash, (ApiKey key, CancellationTokenSource revocation)) in _revocations)
            {
                if (!IsCurrent(key) && _revocations.Remove(hash))
                {
                    ended.Add(revocation);
                }
            }
        }

        ended.ForEach(static revocation => revocation.Cancel());
    }

    /// <summary>Finds a key by the hash of its secret; null where there is none or it has expired.</summary>
    public ApiKey? FindValid(string hash) =>
        !_copy.ByHash.TryGetValue(hash, out ApiKey? key) || (key.ExpiresAt is { } end && end <= _time.GetUtcNow())
            ? null
            : key;

    private bool IsCurrent(ApiKey key) => FindValid(key.Hash)?.IsSameAs(key) == true;

    private Copy CopyOf(long version, TenantConfig config) => new(
        version,
        config,
        _configured.Concat(config.Keys).DistinctBy(key => key.Hash).ToFrozenDictionary(key => key.Hash),
        config.Accounts());

    /// <summary>One version of the keys and webhooks.</summary>
    internal sealed record Copy(
        long Version, TenantConfig Config, FrozenDictionary<string, ApiKey> ByHash, ImmutableHashSet<string> Accounts);
}
