using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Cloud.Gateway.Webhooks;

/// <summary>What proves to a receiver that a web-hook's message comes from this gateway, and is not an old one sent again: HMAC-SHA256 of id, time and body.</summary>
public static class WebhookSignature
{
    /// <summary>Header with the event's id. The same for every attempt: a receiver that has it already leaves the message out.</summary>
    public const string IdHeader = "Preconf-Webhook-Id";

    /// <summary>Header with the attempt's time in seconds since 1970.</summary>
    public const string TimeHeader = "Preconf-Webhook-Timestamp";

    /// <summary>Header with the signature: <c>v1=</c> and 64 hex digits.</summary>
    public const string Header = "Preconf-Webhook-Signature";

    /// <summary>Marks a secret whose rest is the key of Standard Webhooks, in Base64.</summary>
    internal const string SecretPrefix = "whsec_";

    private const string Version = "v1=";

    /// <summary>Signs a message.</summary>
    /// <param name="secret">The hook's secret.</param>
    /// <param name="id">The event's id.</param>
    /// <param name="at">The attempt's time.</param>
    /// <param name="body">The message.</param>
    /// <returns>The value of <see cref="Header"/>.</returns>
    public static string Sign(string secret, string id, DateTimeOffset at, ReadOnlySpan<byte> body)
    {
        ArgumentNullException.ThrowIfNull(secret);
        return Version + Convert.ToHexStringLower(Mac(Encoding.UTF8.GetBytes(secret), id, at, body));
    }

    /// <summary>The header <c>webhook-signature</c> of Standard Webhooks. Any other secret is its own key.</summary>
    internal static string SignStandard(string secret, string id, DateTimeOffset at, ReadOnlySpan<byte> body)
    {
        bool isEncoded = secret.StartsWith(SecretPrefix, StringComparison.Ordinal)
            && Base64.IsValid(secret.AsSpan(SecretPrefix.Length));
        byte[] key =
            isEncoded ? Convert.FromBase64String(secret[SecretPrefix.Length..]) : Encoding.UTF8.GetBytes(secret);
        return $"v1,{Convert.ToBase64String(Mac(key, id, at, body))}";
    }

    private static byte[] Mac(byte[] key, string id, DateTimeOffset at, ReadOnlySpan<byte> body)
    {
        using IncrementalHash hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
        hash.AppendData(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{id}.{at.ToUnixTimeSeconds()}.")));
        hash.AppendData(body);
        return hash.GetHashAndReset();
    }
}
