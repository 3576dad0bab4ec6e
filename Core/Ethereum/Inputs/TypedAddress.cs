using System.Text;
using Cloud.Ethereum.Crypto;

namespace Cloud.Ethereum.Inputs;

/// <summary>Reads addresses that people type or paste, with the checks that wallets make.</summary>
internal static class TypedAddress
{
    /// <summary>What a mistyped address is, to follow "NAME is".</summary>
    public const string WrongChecksum =
        "an address whose checksum (EIP-55) is wrong, so a character is probably mistyped: copy it again";

    /// <summary>Reads an address. Mixed case is a checksum (EIP-55); one case throughout is none.</summary>
    /// <param name="text">What was typed.</param>
    /// <param name="address">The address, where the result is null.</param>
    /// <returns>What an address must be, where the text is not that; null for a valid one.</returns>
    public static string? Read(string text, out Address address)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (!Address.TryParse(text, null, out address))
        {
            return "an address: 0x and 40 hex digits";
        }

        return HasWrongChecksum(text) ? WrongChecksum : null;
    }

    /// <summary>Whether a text has the form of an address, and mixed case that does not fit its digits.</summary>
    /// <param name="text">What was typed.</param>
    /// <returns>False also for a text that is no address.</returns>
    public static bool HasWrongChecksum(string? text) =>
        Address.TryParse(text, null, out Address address) && text[^(2 * Address.Length)..] is var digits
        && digits.Any(char.IsAsciiLetterUpper) && digits.Any(char.IsAsciiLetterLower)
        && digits != WithChecksum(address);

    private static string WithChecksum(in Address address)
    {
        string digits = address.ToString()[2..];
        string hash = Keccak256.Hash(Encoding.ASCII.GetBytes(digits)).ToString()[2..];
        return string.Concat(digits.Select((digit, i) => hash[i] >= '8' ? char.ToUpperInvariant(digit) : digit));
    }
}
