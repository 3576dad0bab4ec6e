using System.Collections.Immutable;
using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Plans;

namespace Cloud.Cli.Commands;

/// <summary>The options that name the provers of the second implementation.</summary>
/// <param name="isStandby">Whether they are those of the standby.</param>
internal sealed class SecondProverOptions(bool isStandby = false)
{
    private readonly Option<Address[]> _provers = new(isStandby ? "--standby-second-prover" : "--second-prover")
    {
        Description = $"A {(isStandby ? "standby " : "")}prover that runs preconf-prover, the second implementation; "
            + "can be repeated (default: none)",
        CustomParser = OptionValues.Accounts,
    };

    private readonly Option<int?> _threshold = new(isStandby ? "--standby-second-threshold" : "--second-threshold")
    {
        Description = "How many of those a proof needs besides (default: more than half"
            + (isStandby ? ")" : "; a pair has no default)"),
        CustomParser = static result => OptionValues.Number(result, PlanRanges.Provers),
    };

    public Option[] All => [_provers, _threshold];

    public ImmutableArray<Address> ProversIn(ParseResult arguments) => [.. arguments.GetValue(_provers) ?? []];

    public int? ThresholdIn(ParseResult arguments) => arguments.GetValue(_threshold);
}
