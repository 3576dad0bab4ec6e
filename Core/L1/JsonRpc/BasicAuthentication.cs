using System.Net.Http.Headers;
using System.Text;

namespace Cloud.L1.JsonRpc;

/// <summary>Providers give out URLs with a user and a password, and HttpClient does not send those by itself.</summary>
internal static class BasicAuthentication
{
    /// <summary>The header for the credentials in a URL; null if it has none.</summary>
    public static AuthenticationHeaderValue? Of(Uri endpoint)
    {
        if (endpoint.UserInfo.Length == 0)
        {
            return null;
        }

        // RFC 7617 wants the colon also after a key without a password.
        string pair = endpoint.UserInfo.Contains(':', StringComparison.Ordinal)
            ? endpoint.UserInfo
            : $"{endpoint.UserInfo}:";
        return new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(pair))));
    }
}
