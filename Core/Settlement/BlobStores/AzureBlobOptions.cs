using Azure.Core;

namespace Cloud.Settlement.BlobStores;

/// <summary>Where an Azure Blob container is, and how to be let in: with an account key, or with an identity.</summary>
public sealed record AzureBlobOptions
{
    /// <summary>The container, such as https://account.blob.core.windows.net/blobs. Plain http only for an emulator on this machine.</summary>
    public required Uri Container { get; init; }

    /// <summary>Name of the storage account; needed with a key.</summary>
    public string? Account { get; init; }

    /// <summary>The account's key, in base64. Null for an identity.</summary>
    public string? AccountKey { get; init; }

    /// <summary>The identity; null for the one that the environment gives: a managed identity, workload identity or a developer's login.</summary>
    public TokenCredential? Credential { get; init; }

    /// <summary>How long one request may take; from 100 ms to 5 min.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a request is tried, 1 to 10.</summary>
    public int Attempts { get; init; } = 4;

    /// <summary>Whether the container's address has a shared access signature, which lets in by itself.</summary>
    public bool IsSigned => Container.IsAbsoluteUri && Container.Query.Contains("sig=", StringComparison.Ordinal);

    /// <summary>Checks the values.</summary>
    /// <returns>A sentence for each that breaks its rule; none where all are good.</returns>
    public IEnumerable<string> Check()
    {
        bool isLocal = Container.IsAbsoluteUri && Container.IsLoopback;
        if (!Container.IsAbsoluteUri || (Container.Scheme != Uri.UriSchemeHttps && !(isLocal && Container.Scheme == Uri.UriSchemeHttp)) || Container.AbsolutePath.Trim('/').Length == 0)
        {
            yield return $"Container is '{Container}'; it is the https address of a container.";
        }

        if (AccountKey is not null && Credential is not null)
        {
            yield return "AccountKey and an identity are given; one of them is enough.";
        }

        if (AccountKey is null && !IsSigned && Container.IsAbsoluteUri && Container.Scheme == Uri.UriSchemeHttp)
        {
            yield return "Container is an http address, and an identity is sent only over https; give AccountKey or a signature.";
        }

        if (AccountKey is not null && (string.IsNullOrEmpty(Account) || !Convert.TryFromBase64String(AccountKey, new byte[AccountKey.Length], out _)))
        {
            yield return "Account is the account's name and AccountKey its key in base64; one of them is not.";
        }

        if (RequestTimeout < TimeSpan.FromMilliseconds(100) || RequestTimeout > TimeSpan.FromMinutes(5))
        {
            yield return $"RequestTimeout is {RequestTimeout}; it is from 100 ms to 5 min.";
        }

        if (Attempts is < 1 or > 10)
        {
            yield return $"Attempts is {Attempts}; it is from 1 to 10.";
        }
    }
}
