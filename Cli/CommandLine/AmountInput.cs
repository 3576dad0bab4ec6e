using System.CommandLine;
using System.CommandLine.Parsing;

namespace Cloud.Cli.CommandLine;

/// <summary>A command's required amount. Every command takes <c>--amount</c>, and these also a bare number.</summary>
internal sealed class AmountInput<T>(string description, Func<ArgumentResult, T?> read)
{
    private readonly Argument<T?> _bare =
        new("amount") { Description = description, CustomParser = read, Arity = ArgumentArity.ZeroOrOne };

    private readonly Option<T?> _named = new("--amount") { Description = "The same as AMOUNT", CustomParser = read };

    public void AddTo(Command command)
    {
        command.Add(_bare);
        command.Add(_named);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_bare) is { Tokens.Count: > 0 } == result.GetResult(_named) is not null)
            {
                result.AddError("Give the amount once, such as --amount 0.5.");
            }
        });
    }

    public T? Of(ParseResult arguments) => arguments.GetValue(_named) ?? arguments.GetValue(_bare);
}
