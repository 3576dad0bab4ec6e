using System.CommandLine.Parsing;
using System.Globalization;
using Cloud.Ethereum.Inputs;
using Cloud.Protocol.Time;

namespace Cloud.Cli.CommandLine;

/// <summary>Values of options as people write them. What is none gets a sentence that names the option, the value and the rule.</summary>
internal static class OptionValues
{
    /// <summary>Reads a duration such as <c>12s</c>.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The duration; null with an error where it is none.</returns>
    public static TimeSpan? Duration(ArgumentResult result)
    {
        string text = TextOf(result);
        return Durations.TryParse(text, out TimeSpan parsed) ? parsed
            : Durations.Parse(text) is null ? Refuse<TimeSpan>(result, "a duration such as 200ms, 12s or 2m")
            : Refuse<TimeSpan>(result, "a duration above zero and of at most 365d");
    }

    /// <summary>Reads a whole number.</summary>
    /// <param name="result">The option's text.</param>
    /// <param name="least">The least that is accepted.</param>
    /// <param name="most">The most that is accepted.</param>
    /// <returns>The number; null with an error where it is none.</returns>
    public static int? Number(ArgumentResult result, int least, int most) =>
        int.TryParse(TextOf(result), NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= least && number <= most
            ? number
            : Refuse<int>(result, string.Create(CultureInfo.InvariantCulture, $"a number from {least} to {most}"));

    /// <summary>Reads a whole number in a range.</summary>
    public static int? Number(ArgumentResult result, (int Least, int Most) range) =>
        Number(result, range.Least, range.Most);

    /// <summary>Reads a number such as a chain id, in decimal or, as wallets show it, in hex.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The number; null with an error where it is none.</returns>
    public static ulong? Quantity(ArgumentResult result)
    {
        string text = TextOf(result);
        bool isHex = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        return ulong.TryParse(isHex ? text.AsSpan(2) : text, isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? number
            : Refuse<ulong>(result, "a number such as 7357 or 0x1cbd");
    }

    /// <summary>Reads the name of a timing profile.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The profile; null with an error where there is none of that name.</returns>
    public static TimingProfile? Profile(ArgumentResult result) => Choice<TimingProfile>(result, "continuous, pipelined or sequential");

    /// <summary>Reads one of several names, in any letter case.</summary>
    /// <param name="result">The option's text.</param>
    /// <param name="names">The names, as the error tells them.</param>
    /// <returns>The choice; null with an error where it is none.</returns>
    public static T? Choice<T>(ArgumentResult result, string names)
        where T : struct, Enum
    {
        string text = TextOf(result).Trim();
        return Enum.GetNames<T>().Contains(text, StringComparer.OrdinalIgnoreCase) ? Enum.Parse<T>(text, ignoreCase: true) : Refuse<T>(result, names);
    }

    /// <summary>Reads an address of a server.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The address; null with an error where it is none.</returns>
    public static Uri? Server(ArgumentResult result)
    {
        if (TypedUrl.Http(TextOf(result)) is { } address)
        {
            return address;
        }

        _ = Refuse<int>(result, TypedUrl.HttpRule);
        return null;
    }

    /// <summary>Reads addresses of servers, separated by commas.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The addresses, at least one; null with an error where one is none.</returns>
    public static IReadOnlyList<Uri>? Servers(ArgumentResult result)
    {
        if (TryReadServers(TextOf(result)) is { } servers)
        {
            return servers;
        }

        _ = Refuse<int>(result, $"{TypedUrl.HttpRule}, or several, separated by commas");
        return null;
    }

    /// <summary>Addresses of servers that have no WebSocket, separated by commas.</summary>
    /// <param name="result">The option as it was given.</param>
    /// <returns>The addresses; null where they are refused.</returns>
    public static IReadOnlyList<Uri>? HttpServers(ArgumentResult result)
    {
        if (TryReadServers(TextOf(result)) is { } servers && servers.All(server => server.Scheme is "http" or "https"))
        {
            return servers;
        }

        _ = Refuse<int>(result, "an http or https address, or several, separated by commas");
        return null;
    }

    /// <summary>Reads addresses of servers, separated by commas, best first.</summary>
    /// <param name="text">The text.</param>
    /// <returns>The addresses, at least one; null where one is none.</returns>
    public static IReadOnlyList<Uri>? TryReadServers(string? text)
    {
        List<Uri> servers = [];
        foreach (string part in (text ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (TypedUrl.HttpOrSocket(part) is not { } address)
            {
                return null;
            }

            servers.Add(address);
        }

        return servers.Count > 0 ? servers : null;
    }

    /// <summary>Reads an Ethereum address.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The address; null with an error where it is none.</returns>
    public static Protocol.Primitives.Address? Account(ArgumentResult result) =>
        TypedAddress.Read(TextOf(result), out Protocol.Primitives.Address address) is { } rule
            ? Refuse<Protocol.Primitives.Address>(result, rule)
            : address;

    /// <summary>Reads the addresses of an option that can be repeated.</summary>
    /// <param name="result">The option's texts.</param>
    /// <returns>The addresses; null with an error where one is none.</returns>
    public static Protocol.Primitives.Address[]? Accounts(ArgumentResult result)
    {
        List<Protocol.Primitives.Address> accounts = [];
        foreach (Token token in result.Tokens)
        {
            if (TypedAddress.Read(token.Value, out Protocol.Primitives.Address account) is { } rule)
            {
                string name = (result.Parent as OptionResult)?.Option.Name ?? result.Argument.Name;
                result.AddError($"{name} is '{token.Value}'; it is {rule}.");
                return null;
            }

            accounts.Add(account);
        }

        return [.. accounts];
    }

    /// <summary>Reads the address of an account that is to get funds.</summary>
    /// <param name="result">The option's text.</param>
    /// <returns>The address; null with an error where it is none, or the zero address.</returns>
    public static Protocol.Primitives.Address? Receiver(ArgumentResult result)
    {
        Protocol.Primitives.Address? address = Account(result);
        return address is { IsZero: true }
            ? Refuse<Protocol.Primitives.Address>(result, "the zero address, where funds are lost for ever")
            : address;
    }

    private static string TextOf(ArgumentResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        return result.Tokens[0].Value;
    }

    private static T? Refuse<T>(ArgumentResult result, string what)
        where T : struct
    {
        string name = (result.Parent as OptionResult)?.Option.Name ?? result.Argument.Name;
        result.AddError($"{name} is '{TextOf(result)}'; it is {what}.");
        return null;
    }
}
