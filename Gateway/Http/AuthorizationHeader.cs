using System.Text;

namespace Cloud.Gateway.Http;

/// <summary>The API key in an Authorization header: a bearer token, or a part of basic authentication.</summary>
/// <param name="Keys">The texts that may be the key.</param>
/// <param name="MayBeAnothers">
/// Whether it has a user and a password. Those can be meant for a proxy in front, which passes the header on.
/// </param>
internal sealed record AuthorizationHeader(string[] Keys, bool MayBeAnothers = false)
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";

    /// <summary>Reads the header's value; null if it is empty or of another scheme.</summary>
    public static AuthorizationHeader? Parse(string value)
    {
        if (value.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            return new([value[Bearer.Length..].Trim()]);
        }

        if (!value.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        byte[] decoded = new byte[value.Length];
        if (!Convert.TryFromBase64String(value[Basic.Length..], decoded, out int length))
        {
            return new([]);
        }

        string[] parts = [.. Encoding.UTF8.GetString(decoded, 0, length).Split(':', 2).Where(part => part.Length > 0)];
        return parts.Length == 0 ? null : new(parts, MayBeAnothers: parts.Length == 2);
    }
}
