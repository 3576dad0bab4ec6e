using System.CommandLine;
using System.CommandLine.Parsing;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.Cli.Commands;

/// <summary>Amounts on the command line.</summary>
internal static class Ether
{
    /// <summary>Reads an amount in ETH, such as <c>0.5</c>.</summary>
    /// <param name="result">The option.</param>
    /// <returns>Wei; null where it is no amount, and then that was said.</returns>
    public static UInt256? Read(ArgumentResult result)
    {
        string text = result.Tokens[^1].Value;
        if (EtherAmount.TryParse(text, out UInt256 wei))
        {
            return wei;
        }

        result.AddError($"{result.Argument.Name} is '{text}'; it is an amount of ETH such as 0.5, with at most {EtherAmount.Decimals} decimals.");
        return null;
    }

    /// <summary>Checks an amount of ETH, or of a token whose decimals are not known yet.</summary>
    /// <param name="result">The option.</param>
    /// <param name="token">The option that names a token.</param>
    /// <returns>The number as it was typed; null where it is no amount, and then that was said.</returns>
    public static string? ReadOrTokens(ArgumentResult result, Option token)
    {
        string text = result.Tokens[^1].Value;
        if (result.GetResult(token) is null)
        {
            return Read(result) is null ? null : text;
        }

        if (TokenAmount.IsNumber(text))
        {
            return text;
        }

        result.AddError($"{result.Argument.Name} is '{text}'; it is an amount of tokens such as 0.5.");
        return null;
    }
}
