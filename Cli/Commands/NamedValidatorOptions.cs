using System.CommandLine;
using System.CommandLine.Parsing;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Commands;

/// <summary>The options of <c>cloud deploy</c> for first validators whose keys are not in the data folder.</summary>
internal sealed class NamedValidatorOptions
{
    private readonly SignerOptions _signer = new();

    private readonly Option<Signature[]> _consents = new("--consent")
    {
        Description = "What cloud validator consent has printed for another operator's validator; can be repeated",
        CustomParser = ReadConsents,
    };

    public void AddTo(Command command)
    {
        command.Add(_consents);
        _signer.Url.Description = "URL of a Web3Signer that holds some keys of --validator";
        _signer.AddTo(command);
        command.Options.Remove(_signer.Account);
    }

    /// <summary>Makes the client for the signer; null after an error was reported.</summary>
    public HttpClient? Connect(Terminal terminal, ParseResult arguments, FileInfo? passwordFile) =>
        _signer.Open(terminal, arguments, passwordFile);

    /// <summary>The signer's validators, and then those of other operators; null after an error was reported.</summary>
    public async Task<IL1Signer[]?> ReadAsync(
        Terminal terminal, ParseResult arguments, HttpClient http, RollupPlan plan, Address[] named,
        CancellationToken token)
    {
        if (named.Length > plan.CommitteeSize || named.Distinct().Count() < named.Length)
        {
            terminal.Fail(
                $"--validator takes at most {plan.CommitteeSize} different addresses",
                "correct them, or raise --committee");
            return null;
        }

        IL1Signer[]? held = arguments.GetValue(_signer.Url) is null
            ? []
            : await _signer.FindKeysAsync(terminal, arguments, http, named, token).ConfigureAwait(false);
        if (held is null)
        {
            return null;
        }

        if (held.Length < named.Length && plan.BatchScheme == BatchScheme.Bls)
        {
            terminal.Fail(
                "another operator's validator cannot sign its BLS key for the genesis file",
                "leave out --batch-signatures");
            return null;
        }

        Signature[] consents = arguments.GetValue(_consents) ?? [];
        IEnumerable<Address> others = named.Except(held.Select(static key => key.Address));
        return [.. held, .. others.Select(address => new NamedValidator(address, consents))];
    }

    private static Signature[] ReadConsents(ArgumentResult result)
    {
        List<Signature> consents = [];
        foreach (string text in result.Tokens.Select(static token => token.Value))
        {
            if (text is not ['0', 'x', .. { Length: 2 * Signature.EncodedLength } digits]
                || !digits.All(char.IsAsciiHexDigit)
                || Signature.Decode(Hex.Decode(text), out Signature consent) != SignatureFault.None)
            {
                result.AddError($"--consent is '{text}'; it is a signature that cloud validator consent has printed.");
                return [];
            }

            consents.Add(consent);
        }

        return [.. consents];
    }
}
