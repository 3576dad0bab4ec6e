using System.Globalization;
using System.Numerics;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Funds;

/// <summary>Amounts of tokens as people write them.</summary>
internal static class TokenAmount
{
    private const int MaxSymbolLength = 32;

    /// <summary>Whether a text is digits with at most one decimal point.</summary>
    public static bool IsNumber(string text) =>
        text.Any(char.IsAsciiDigit)
            && text.Count(character => !char.IsAsciiDigit(character)) == (text.Contains('.') ? 1 : 0);

    /// <summary>Converts a number to a token's smallest unit.</summary>
    /// <param name="number">A text that passed <see cref="IsNumber"/>.</param>
    /// <param name="decimals">The token's decimals.</param>
    /// <returns>Null where the number has more decimals than the token, or needs more than 256 bits.</returns>
    public static UInt256? ToUnits(string number, int decimals)
    {
        string[] parts = number.Split('.');
        string fraction = parts.Length > 1 ? parts[1].TrimEnd('0') : "";
        BigInteger units =
            BigInteger.Parse($"0{parts[0]}{fraction.PadRight(decimals, '0')}", CultureInfo.InvariantCulture);
        return fraction.Length > decimals || units > (BigInteger)UInt256.MaxValue ? null : (UInt256)units;
    }

    /// <summary>Converts a number to a token's smallest unit, or refuses it.</summary>
    public static Checked<UInt256> Read(string number, BridgedPair token) =>
        ToUnits(number, token.Decimals) is { } units
            ? units
            : new Refusal(
                $"{number} is no amount of {NameOf(token)}",
                $"give one with at most {token.Decimals} decimals that fits into 256 bits");

    /// <summary>Writes an amount as <see cref="ToUnits"/> reads it.</summary>
    public static string ToNumber(UInt256 units, int decimals)
    {
        string digits = units.ToString().PadLeft(decimals + 1, '0');
        return $"{digits[..^decimals]}.{digits[^decimals..]}".TrimEnd('0').TrimEnd('.');
    }

    /// <summary>Writes an amount with the token's name, such as <c>2.5 USDC</c>.</summary>
    public static string Text(UInt256 units, BridgedPair token) =>
        $"{ToNumber(units, token.Decimals)} {(token.Symbol.Length == 0 ? "of " : "")}{NameOf(token)}";

    /// <summary>A token's symbol as plain text; its address where it has none.</summary>
    public static string NameOf(BridgedPair token) =>
        token.Symbol.Length == 0 ? $"token {token.OnL1}" : PlainText.Of(token.Symbol, MaxSymbolLength);
}
