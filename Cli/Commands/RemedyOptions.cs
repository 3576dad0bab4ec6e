using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Plans;

namespace Cloud.Cli.Commands;

/// <summary>The options that name a standby and a council, for an upgrade.</summary>
internal sealed class RemedyOptions
{
    private readonly Option<Address[]> _provers = new("--standby-provers")
    {
        Description = "Provers that decide a lone veto, and take over when proofs have stopped; can be repeated",
        AllowMultipleArgumentsPerToken = true,
        CustomParser = OptionValues.Accounts,
    };

    private readonly Option<int?> _threshold = new("--standby-threshold")
    {
        Description = "Standby provers that a proof needs (default: more than half)",
        CustomParser = static result => OptionValues.Number(result, PlanRanges.Provers),
    };

    private readonly Option<TimeSpan?> _delay = new("--standby-delay")
    {
        Description = "Time without a proof after which the standby can take over (default: 2d)",
        CustomParser = OptionValues.Duration,
    };

    private readonly Option<Address?> _council = new("--council")
    {
        Description = "A multisig that can replace all code at once, and so take all funds, while the chain is "
            + "stalled or vetoed (default: nobody)",
        CustomParser = OptionValues.Receiver,
    };

    private readonly SecondProverOptions _second = new(isStandby: true);

    public void AddTo(Command command) =>
        Array.ForEach<Option>([_provers, _threshold, .. _second.All, _delay, _council], command.Add);

    public RollupSafeguards Read(ParseResult arguments) => new()
    {
        StandbyProvers = [.. arguments.GetValue(_provers) ?? []],
        StandbyThreshold = arguments.GetValue(_threshold),
        StandbySecondProvers = _second.ProversIn(arguments),
        StandbySecondThreshold = _second.ThresholdIn(arguments),
        StandbyDelay = arguments.GetValue(_delay),
        Council = arguments.GetValue(_council),
    };
}
