using System.Text;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Cli.CommandLine;

/// <summary>Reads addresses that people type or paste, with the checks that wallets make.</summary>
internal static class Addresses
{
    /// <summary>Reads an address. Mixed case is a checksum (EIP-55); one case throughout is none.</summary>
    /// <param name="text">What was typed.</param>
    /// <param name="address">The address, where the result is null.</param>
    /// <returns>What an address must be, where the text is not that; null for a valid one.</returns>
    public static string? Read(string text, out Address address)
    {
        if (!Address.TryParse(text, null, out address))
        {
            return "an address: 0x and 40 hex digits";
        }

        string digits = text[^(2 * Address.Length)..];
        bool isMixed = digits.Any(char.IsAsciiLetterUpper) && digits.Any(char.IsAsciiLetterLower);
        return isMixed && digits != WithChecksum(address)
            ? "an address whose checksum (EIP-55) is wrong, so a character is probably mistyped: copy it again"
            : null;
    }

    private static string WithChecksum(in Address address)
    {
        string digits = address.ToString()[2..];
        string hash = Keccak256.Hash(Encoding.ASCII.GetBytes(digits)).ToString()[2..];
        return string.Concat(digits.Select((digit, i) => hash[i] >= '8' ? char.ToUpperInvariant(digit) : digit));
    }
}
