using System.CommandLine;
using Cloud.Ethereum.Inputs;
using Cloud.L1.JsonRpc;

namespace Cloud.Cli.Commands;

/// <summary>Options that several commands have.</summary>
internal static class CommonOptions
{
    /// <summary>Variable with the gateway's address.</summary>
    public const string UrlVariable = "PRECONF_URL";

    /// <summary>Variable with an API key: keys do not belong on a command line, which everybody on the machine can read.</summary>
    public const string KeyVariable = "PRECONF_API_KEY";

    /// <summary>The gateway where nothing names another.</summary>
    public const string DefaultUrl = "http://127.0.0.1:8080";

    private const int MaxReplyLength = 64 << 20;
    private static readonly TimeSpan RpcTimeout = TimeSpan.FromMinutes(1);

    private static string OwnUrl => Environment.GetEnvironmentVariable(UrlVariable) ?? DefaultUrl;

    /// <summary>Result as JSON.</summary>
    public static Option<bool> Json() => new("--json") { Description = "Write the result as JSON, and nothing else, to standard output" };

    /// <summary>The gateway.</summary>
    public static Option<string> Url() => new("--url")
    {
        Description = $"Address of the gateway (default: the variable {UrlVariable}, or {DefaultUrl}). Only that one, "
            + $"and operators' commands, use {KeyVariable}; give another gateway's key as https://KEY@host",
        DefaultValueFactory = _ => OwnUrl,
    };

    /// <summary>A client of the gateway that the options name.</summary>
    /// <param name="url">What <see cref="Url"/> gave.</param>
    /// <param name="operates">Whether the command exists to call operator routes, which need the key anywhere.</param>
    /// <exception cref="SettingException">The address is none, or would get a key unencrypted.</exception>
    public static GatewayClient Connect(string url, bool operates = false)
    {
        if (TypedUrl.Http(url) is not { } address)
        {
            throw new SettingException(
                $"{url} is not an http address", "give one such as http://127.0.0.1:8080 with --url");
        }

        if (operates && address.Scheme != Uri.UriSchemeHttps && !address.IsLoopback)
        {
            throw new SettingException(
                $"{address.Authority} would get the operator's key, and maybe a rollup's keys, unencrypted",
                "give an https address, or a tunnel on loopback");
        }

        return new GatewayClient(TypedUrl.Gateway(address), KeyFor(url, operates));
    }

    /// <summary>The key before the URL's host, or else the variable's, which no stranger's gateway gets.</summary>
    /// <param name="url">An http address.</param>
    /// <param name="operates">See <see cref="Connect"/>.</param>
    public static string? KeyFor(string url, bool operates = false)
    {
        Uri address = new(url);
        bool isOwn = TypedUrl.Http(OwnUrl) is { } own
            && (own.Scheme, own.Host, own.Port) == (address.Scheme, address.Host, address.Port);
        return TypedUrl.KeyIn(address) ?? (isOwn || operates ? Environment.GetEnvironmentVariable(KeyVariable) : null);
    }

    /// <summary>A client of the gateway's JSON-RPC.</summary>
    /// <param name="terminal">Has the clock.</param>
    /// <param name="url">An address that <see cref="Connect"/> has accepted.</param>
    public static HttpJsonRpc ConnectRpc(Terminal terminal, string url)
    {
        string? key = KeyFor(url);
        string path = string.IsNullOrEmpty(key) ? "rpc" : $"rpc/{Uri.EscapeDataString(key)}";
        return new HttpJsonRpc(new Uri(TypedUrl.Gateway(new(url)), path), RpcTimeout, MaxReplyLength, terminal.Time);
    }
}
