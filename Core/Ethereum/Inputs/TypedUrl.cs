using System.Text.RegularExpressions;

namespace Cloud.Ethereum.Inputs;

/// <summary>URLs of servers as people type them, in options, variables and files.</summary>
internal static partial class TypedUrl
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

    /// <summary>A gateway's address, with a slash at its end. Operators often publish only an endpoint's.</summary>
    /// <param name="url">An absolute URL of the gateway, of its JSON-RPC or of its flashblocks.</param>
    public static Uri Gateway(Uri url) =>
        new($"{url.GetLeftPart(UriPartial.Authority)}{Endpoint().Replace(url.AbsolutePath.TrimEnd('/'), "")}/");

    /// <summary>The API key of a URL: the user, else the password, else the one after /rpc; null for none.</summary>
    /// <param name="url">An absolute URL.</param>
    public static string? KeyIn(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        string inPath = Endpoint().Match(url.AbsolutePath.TrimEnd('/')).Groups["key"].Value;
        return url.UserInfo.Split(':', 2).Append(inPath).FirstOrDefault(static part => part.Length > 0) is { } key
            ? Uri.UnescapeDataString(key)
            : null;
    }

    // No hosted rollup has one of these names. Only a key's prefix tells it from the rest of a proxy's path.
    [GeneratedRegex(@"/(rpc|ws|flashblocks)(/(?<key>pck_\w+))?\z")]
    private static partial Regex Endpoint();
}
