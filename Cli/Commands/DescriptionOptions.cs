using System.CommandLine;
using Cloud.Deployment.Descriptions;

namespace Cloud.Cli.Commands;

/// <summary>The options that describe a new rollup: one for each field that a command uses.</summary>
internal sealed class DescriptionOptions
{
    private readonly Dictionary<RollupField, Option> _options;

    /// <summary>Adds them to a command.</summary>
    public DescriptionOptions(Command command, FieldUse use)
    {
        _options = RollupFields.All.Where(field => field.Use.HasFlag(use)).ToDictionary(static one => one, OptionOf);
        _options.Values.ToList().ForEach(command.Add);
    }

    /// <summary>Puts what was typed over a description; null after a fault was reported.</summary>
    public RollupDescription? Read(Terminal terminal, ParseResult arguments, RollupDescription description)
    {
        foreach ((RollupField field, Option option) in _options)
        {
            if (arguments.GetResult(option) is not { Implicit: false, Tokens: var tokens })
            {
                continue;
            }

            string[] texts = [.. tokens.Select(static token => token.Value)];
            if (option is Option<bool> flag)
            {
                texts = [$"{arguments.GetValue(flag) != option.Name.StartsWith("--no-", StringComparison.Ordinal)}"];
            }
            else if (field.Form == FieldForm.Document)
            {
                if (terminal.ReadText(new(texts[0]), $"give {option.Name} a JSON file") is not { } document)
                {
                    return null;
                }

                texts = [document];
            }

            try
            {
                description = description.With(field.Name, texts);
            }
            catch (DescriptionException broken)
            {
                terminal.Fail(broken.Message, $"correct the file of {option.Name}");
                return null;
            }
        }

        return description;
    }

    private static Option OptionOf(RollupField field)
    {
        Option option = field switch
        {
            { IsList: true } => new Option<string[]>(field.Option)
            {
                AllowMultipleArgumentsPerToken = field.Option.EndsWith('s'),
            },
            _ when field.Form == FieldForm.Flag => new Option<bool>(field.Option),
            _ => new Option<string>(field.Option),
        };
        option.Description = field.Help;
        option.Validators.Add(result =>
        {
            foreach (string text in result.Tokens.Select(static token => token.Value))
            {
                if (field.Form != FieldForm.Document && field.Form.FindBrokenRule(text) is { } rule)
                {
                    result.AddError($"{option.Name} is '{text}'; it is {rule}.");
                }
            }
        });
        return option;
    }
}
