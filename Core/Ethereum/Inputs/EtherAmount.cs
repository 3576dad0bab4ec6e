using System.Globalization;
using Cloud.Ethereum.Primitives;

namespace Cloud.Ethereum.Inputs;

/// <summary>Amounts of money as people write them.</summary>
public static class EtherAmount
{
    /// <summary>Decimals of an amount in ETH: a wei is the last one.</summary>
    public const int Decimals = 18;

    private const int MaxLength = 40;

    /// <summary>Reads an amount in ETH.</summary>
    /// <param name="text">Such as <c>0.5</c>.</param>
    /// <param name="wei">Wei; zero where the result is false.</param>
    /// <returns>False where it is no amount.</returns>
    public static bool TryParse(string? text, out UInt256 wei)
    {
        wei = default;
        int point = text?.IndexOf('.', StringComparison.Ordinal) ?? -1;
        if (text is null || text.Length > MaxLength || !decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal _) || (point >= 0 && text.Length - point - 1 > Decimals))
        {
            return false;
        }

        string whole = point < 0 ? text : text[..point];
        string rest = point < 0 ? "" : text[(point + 1)..];
        wei = UInt256.Parse(whole + rest.PadRight(Decimals, '0'));
        return true;
    }

    /// <summary>Writes an amount.</summary>
    /// <param name="wei">Wei.</param>
    /// <returns>Such as <c>0.5 ETH</c>.</returns>
    public static string Text(in UInt256 wei) => $"{Shift(wei, Decimals)} ETH";

    /// <summary>Writes a price of gas.</summary>
    /// <param name="wei">Wei for a unit of gas.</param>
    /// <returns>Such as <c>1.5 gwei</c>.</returns>
    public static string Gwei(in UInt256 wei) => $"{Shift(wei, Decimals / 2)} gwei";

    private static string Shift(in UInt256 wei, int decimals)
    {
        string digits = wei.ToString().PadLeft(decimals + 1, '0');
        return $"{digits[..^decimals]}.{digits[^decimals..]}".TrimEnd('0').TrimEnd('.');
    }
}
