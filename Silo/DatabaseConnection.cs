using System.Data.Common;
using System.Text.RegularExpressions;
using Npgsql;

namespace Cloud.Silo;

/// <summary>Reads the address of a PostgreSQL database in the forms that hosts hand out.</summary>
internal static partial class DatabaseConnection
{
    /// <summary>The accepted forms, for messages.</summary>
    public const string Forms =
        "postgres://user:password@host:5432/name, or Host=host;Username=user;Password=password;Database=name";

    /// <summary>libpq's parameters, by Npgsql's names.</summary>
    private static readonly Dictionary<string, string> Names = new(StringComparer.Ordinal)
    {
        ["host"] = "Host",
        ["port"] = "Port",
        ["dbname"] = "Database",
        ["user"] = "Username",
        ["password"] = "Password",
        ["passfile"] = "Passfile",
        ["options"] = "Options",
        ["application_name"] = "Application Name",
        ["connect_timeout"] = "Timeout",
        ["channel_binding"] = "Channel Binding",
        ["target_session_attrs"] = "Target Session Attributes",
        ["sslmode"] = "SSL Mode",
        ["sslrootcert"] = "Root Certificate",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslpassword"] = "SSL Password",
    };

    /// <summary>Reads a URL, libpq's <c>host=H dbname=D</c>, or Npgsql's <c>Host=H;Database=D</c>.</summary>
    /// <param name="text">The operator's text.</param>
    /// <returns>Npgsql's form.</returns>
    /// <exception cref="ArgumentException">It is none of them. The message has no value from the text.</exception>
    public static NpgsqlConnectionStringBuilder Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        text = text.Trim();
        string connection = Url().Match(text) is { Success: true } url ? Join(PairsOfUrl(url))
            : Keywords().Match(text) is { Success: true } words && PairsOfKeywords(words) is [_, _, ..] pairs
                && pairs.Any(static pair => pair.Name == "host") ? Join(pairs)
            : text;
        NpgsqlConnectionStringBuilder settings;
        try
        {
            settings = new(connection);
        }
        catch (ArgumentException)
        {
            // Npgsql's message can quote the text, and so a password.
            throw Refusal("a name or a value in it is not known");
        }

        return string.IsNullOrWhiteSpace(settings.Host) ? throw Refusal("it names no host") : settings;
    }

    /// <summary>Whether it names another machine, and lets that server decide on TLS, as the default does.</summary>
    public static bool LeavesTlsToServer(string text)
    {
        try
        {
            return Parse(text) is { SslMode: SslMode.Prefer or SslMode.Allow, Host: { } hosts }
                && !hosts.Split(',', StringSplitOptions.TrimEntries).All(IsLocal);
        }
        catch (ArgumentException)
        {
            // The first connection says what is wrong with it.
            return false;
        }

        static bool IsLocal(string host) => host is ['/' or '@', ..] or "::1"
            || (Uri.TryCreate($"http://{host}", UriKind.Absolute, out Uri? url) && url.IsLoopback);
    }

    /// <summary>Says why <see cref="Parse"/> refuses a text; null if it does not.</summary>
    internal static string? FindFault(string text)
    {
        try
        {
            _ = Parse(text);
            return null;
        }
        catch (ArgumentException refusal)
        {
            return refusal.Message;
        }
    }

    private static ArgumentException Refusal(string why) => new($"{why}; the form is {Forms}");

    private static IEnumerable<(string Name, string Value)> PairsOfUrl(Match url)
    {
        foreach (string name in (string[])["user", "password", "host", "dbname"])
        {
            yield return (name, Uri.UnescapeDataString(url.Groups[name].Value));
        }

        foreach (string parameter in url.Groups["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] pair = parameter.Split('=', 2);
            yield return (pair[0], Uri.UnescapeDataString(pair.ElementAtOrDefault(1) ?? ""));
        }
    }

    private static (string Name, string Value)[] PairsOfKeywords(Match words) =>
    [
        .. words.Groups["name"].Captures.Zip(
            words.Groups["value"].Captures,
            static (name, value) => (name.Value, Escape().Replace(value.Value, "$1"))),
    ];

    private static string Join(IEnumerable<(string Name, string Value)> pairs)
    {
        DbConnectionStringBuilder settings = [];
        bool trustsSystem = false;

        // ssl is the short form of sslmode=require. It comes first, so that it weakens no sslmode.
        foreach ((string name, string value) in pairs.OrderBy(static pair => pair.Name != "ssl")
            .Select(static pair => pair.Name == "ssl" ? (Name: "sslmode", Value: ModeOfSsl(pair.Value)) : pair)
            .Where(static pair => pair.Value.Length > 0))
        {
            string known = Names.GetValueOrDefault(name)
                ?? throw Refusal($"it has a parameter other than ssl, {string.Join(", ", Names.Keys)}");

            // Npgsql spells verify-full without the hyphen, and trusts the system's authorities without a file.
            trustsSystem |= (name, value) == ("sslrootcert", "system");
            if ((name, value) != ("sslrootcert", "system"))
            {
                settings[known] = name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
            }
        }

        // In both cases libpq checks the server's certificate, and Npgsql would not.
        string? mode = settings.TryGetValue(Names["sslmode"], out object? given) ? $"{given}" : null;
        if (trustsSystem)
        {
            settings[Names["sslmode"]] = mode is null or "verifyfull"
                ? nameof(SslMode.VerifyFull)
                : throw Refusal("sslrootcert=system needs sslmode=verify-full");
        }
        else if (mode == "require" && (settings.ContainsKey(Names["sslrootcert"]) || HasDefaultRoot()))
        {
            settings[Names["sslmode"]] = nameof(SslMode.VerifyCA);
        }

        return settings.ConnectionString;
    }

    private static string ModeOfSsl(string value) => value switch
    {
        "true" or "1" or "" => "require",
        "false" or "0" => "",
        _ => throw Refusal("its parameter ssl is neither true nor false"),
    };

    /// <summary>Whether there is a root certificate where both libpq and Npgsql look for one.</summary>
    private static bool HasDefaultRoot() => File.Exists(
        Environment.GetEnvironmentVariable("PGSSLROOTCERT")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql", "root.crt"));

    // Several hosts are separated by commas, which System.Uri does not read.
    [GeneratedRegex(
        @"\A(?:jdbc:)?postgres(?:ql)?://(?:(?<user>[^:/?]*?)(?::(?<password>[^/?]*))?@)?(?<host>[^/?@]*)"
        + @"(?:/(?<dbname>[^?@]*))?(?:\?(?<query>.*))?\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex Url();

    [GeneratedRegex(@"\A(?:(?<name>[a-z_]+) *= *(?:'(?<value>(?:\\.|[^'\\])*)'|(?<value>[^ ';]+))(?: +|\z))+\z")]
    private static partial Regex Keywords();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
