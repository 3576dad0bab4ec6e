namespace Cloud.Protocol.Inputs;

/// <summary>URLs of servers as people type them, in options, variables and files.</summary>
internal static class TypedUrl
{
    /// <summary>What to say where <see cref="Http"/> finds none.</summary>
    public const string HttpRule = "an http or https address such as http://127.0.0.1:8545";

    /// <summary>Reads an http or https URL; null if the text is none.</summary>
    /// <param name="text">Any text.</param>
    public static Uri? Http(string? text) => Read(text, "http", "https");

    /// <summary>Reads the URL of a server that speaks HTTP or WebSocket; null if the text is none.</summary>
    /// <param name="text">Any text.</param>
    public static Uri? HttpOrSocket(string? text) => Read(text, "http", "https", "ws", "wss");

    /// <summary>Reads a URL. A missing scheme is not guessed, since http would send a key unencrypted.</summary>
    /// <param name="text">Any text. Spaces around it do not count.</param>
    /// <param name="schemes">The schemes that are accepted, in lower case.</param>
    /// <returns>Null if the text is no URL of these schemes.</returns>
    public static Uri? Read(string? text, params ReadOnlySpan<string> schemes) =>
        Uri.TryCreate(text?.Trim(), UriKind.Absolute, out Uri? url) && schemes.Contains(url.Scheme) ? url : null;

    /// <summary>The API key before a URL's host: the user, or else the password; null for none.</summary>
    /// <param name="url">An absolute URL.</param>
    public static string? KeyIn(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        return url.UserInfo.Split(':', 2).FirstOrDefault(static part => part.Length > 0) is { } key
            ? Uri.UnescapeDataString(key)
            : null;
    }
}
