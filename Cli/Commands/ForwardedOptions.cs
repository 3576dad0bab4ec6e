using System.CommandLine;
using System.Text.Json.Nodes;

namespace Cloud.Cli.Commands;

/// <summary>The options that <c>cloud rollup create</c> passes to the host as they were typed.</summary>
internal sealed class ForwardedOptions
{
    // L1, payer, folder, archive and the validators' keys are the host's, and --alloc does the job of --fund.
    private static readonly string[] Local =
    [
        "--l1", "--l1-block", "--network", "--data", "--blobs", "--keystore", "--password-file", "--fund",
        "--validator", "--consent", "--signer", "--signer-certificate", "--signer-authority",
    ];

    /// <summary>Gives a command every option of <c>cloud deploy</c> that it lacks.</summary>
    public ForwardedOptions(Terminal terminal, Command command)
    {
        All =
        [
            new Option<string>("--title") { Description = "What dashboard and wallets call it (default: its name)" },
            new Option<string>("--per-day") { Description = "Daily quota of JSON-RPC units (default: none)" },
            new Option<string>("--per-month") { Description = "Monthly quota of JSON-RPC units (default: none)" },
            new Option<string>("--keyless-per-day")
            {
                Description = "Daily quota of JSON-RPC units for all callers without an API key (default: a tenth of "
                    + "the rollup's quota, or else 100000 for each IP address; no access if the host requires keys)",
            },
            .. DeployCommand.Create(terminal).Options
                .ExceptBy([.. Local, .. command.Options.Select(static own => own.Name)], static one => one.Name),
        ];
        All.ForEach(command.Add);
    }

    public List<Option> All { get; }

    /// <summary>The field of an option: its name in camel case, and in the plural for a list.</summary>
    public static string FieldOf(Option option)
    {
        string name = string.Concat(option.Name[2..].Split('-')
            .Select(static (word, i) => i == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));
        return option.ValueType.IsArray && !name.EndsWith('s') ? $"{name}s" : name;
    }

    /// <summary>Adds only those that were given, which a host of an earlier release would refuse.</summary>
    public void AddTo(JsonNode request, ParseResult arguments)
    {
        foreach (Option option in All)
        {
            if (arguments.GetResult(option) is { Implicit: false, Tokens: var tokens })
            {
                request[FieldOf(option)] = option is Option<bool> flag ? (JsonNode)arguments.GetValue(flag)
                    : option.ValueType.IsArray ? new JsonArray([.. tokens.Select(static one => (JsonNode)one.Value)])
                    : (JsonNode)tokens[0].Value;
            }
        }
    }
}
