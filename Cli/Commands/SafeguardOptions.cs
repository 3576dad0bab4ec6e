using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Plans;
using Cloud.Protocol.Primitives;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Commands;

/// <summary>The options of <c>cloud deploy</c> that say who guards the rollup's money.</summary>
internal sealed class SafeguardOptions
{
    private readonly Option<Address[]> _provers = new("--prover")
    {
        Description = "A prover, who can also veto a proof; can be repeated (default: a key in the data folder)",
        CustomParser = OptionValues.Accounts,
    };

    private readonly Option<int?> _threshold =
        Number("--threshold", "Provers that a proof needs (default: more than half)", PlanRanges.Provers);

    private readonly Option<TimeSpan?> _challengePeriod = Duration(
        "--challenge-period", "Time in which a proof can be vetoed, unless all provers have signed it (default: 3d)");

    private readonly Option<Address?> _owner = Account(
        "--owner",
        "Who schedules changes, and gets the first validators' stakes back. A public L1 needs one that is not the "
            + "payer (default: the payer)");

    private readonly Option<bool> _renounce = new("--renounce")
    {
        Description = "Let no owner change the rollup, ever. A public L1 needs a --council then",
    };

    private readonly Option<TimeSpan?> _governanceDelay = Duration(
        "--governance-delay",
        "Time from the scheduling of a change to its execution (default: what leaves users 7 days to react, 16d)");

    private readonly Option<Address?> _guardian = Account("--guardian", "Who can pause payouts (default: nobody)");

    private readonly Option<TimeSpan?> _maxPause =
        Duration("--max-pause", "Time that the guardian's pause lasts, at most 14d (default: 3d)");

    private readonly Option<int?> _minCommittee = Number(
        "--min-committee",
        "Fewest validators at the start, and after a removal (default: half of --committee)",
        PlanRanges.Committee);

    private readonly Option<bool> _openRegistration = new("--open-registration")
    {
        Description = "On a development chain: let anybody register a validator",
    };

    private readonly Option<TimeSpan?> _absenceWindow =
        Duration("--absence-window", "Time in which a validator that is reported absent can answer (default: 4d)");

    private readonly Option<UInt256?> _stake = new("--stake")
    {
        Description = "ETH that a validator deposits (default: 1)",
        CustomParser = Ether.Read,
    };

    private readonly Option<Address?> _feeRecipient =
        Account("--fee-recipient", "Who gets the tips (default: --owner, or without it the proposer)");

    private readonly SecondProverOptions _second = new();
    private readonly RemedyOptions _remedies = new();

    public void AddTo(Command command)
    {
        Option[] options =
        [
            _provers, _threshold, .. _second.All, _challengePeriod, _owner, _renounce, _governanceDelay, _guardian,
            _maxPause, _minCommittee, _openRegistration, _absenceWindow, _stake, _feeRecipient,
        ];
        Array.ForEach(options, command.Add);
        _remedies.AddTo(command);
    }

    public RollupPlan ApplyTo(RollupPlan plan, ParseResult arguments) => plan with
    {
        Owner = arguments.GetValue(_owner),
        FeeRecipient = arguments.GetValue(_feeRecipient),
        Safeguards = _remedies.Read(arguments) with
        {
            Provers = [.. arguments.GetValue(_provers) ?? []],
            Threshold = arguments.GetValue(_threshold),
            SecondProvers = _second.ProversIn(arguments),
            SecondThreshold = _second.ThresholdIn(arguments),
            ChallengePeriod = arguments.GetValue(_challengePeriod),
            IsRenounced = arguments.GetValue(_renounce),
            GovernanceDelay = arguments.GetValue(_governanceDelay),
            Guardian = arguments.GetValue(_guardian),
            MaxPause = arguments.GetValue(_maxPause),
            MinCommittee = arguments.GetValue(_minCommittee),
            OpenRegistration = arguments.GetValue(_openRegistration),
            AbsenceWindow = arguments.GetValue(_absenceWindow),
            Stake = arguments.GetValue(_stake),
        },
    };

    private static Option<int?> Number(string name, string description, (int Least, int Most) range) =>
        new(name) { Description = description, CustomParser = result => OptionValues.Number(result, range) };

    private static Option<TimeSpan?> Duration(string name, string description) =>
        new(name) { Description = description, CustomParser = OptionValues.Duration };

    private static Option<Address?> Account(string name, string description) =>
        new(name) { Description = description, CustomParser = OptionValues.Receiver };
}
