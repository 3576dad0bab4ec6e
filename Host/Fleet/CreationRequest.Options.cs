using Cloud.Deployment.Plans;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Time;
using Cloud.Silo.Rollups;

namespace Cloud.Host.Fleet;

/// <summary>The other options of <c>cloud deploy</c>, each under its name there.</summary>
internal sealed partial record CreationRequest
{
    public string? Profile { get; init; }

    public int? MaxGas { get; init; }

    public int? MaxData { get; init; }

    public int? MaxBlobs { get; init; }

    public string? MaxBacklog { get; init; }

    public string? Ingest { get; init; }

    public string? BatchInterval { get; init; }

    public string? BatchSignatures { get; init; }

    public int? EpochSlots { get; init; }

    public int? ProofWindow { get; init; }

    public string? CloseDelay { get; init; }

    public int? WithholdingPenalty { get; init; }

    public string? FeeRecipient { get; init; }

    public IReadOnlyList<string?>? Provers { get; init; }

    public int? Threshold { get; init; }

    public IReadOnlyList<string?>? SecondProvers { get; init; }

    public int? SecondThreshold { get; init; }

    public string? ChallengePeriod { get; init; }

    public bool? Renounce { get; init; }

    public string? GovernanceDelay { get; init; }

    public string? Guardian { get; init; }

    public string? MaxPause { get; init; }

    public int? MinCommittee { get; init; }

    public bool? OpenRegistration { get; init; }

    public string? AbsenceWindow { get; init; }

    public decimal? Stake { get; init; }

    public IReadOnlyList<string?>? StandbyProvers { get; init; }

    public int? StandbyThreshold { get; init; }

    public IReadOnlyList<string?>? StandbySecondProvers { get; init; }

    public int? StandbySecondThreshold { get; init; }

    public string? StandbyDelay { get; init; }

    public string? Council { get; init; }

    private RollupPlan WithOptions(RollupPlan plan, RequestFields fields)
    {
        // A period that is set no longer follows L1 and the other values, so an absent one is left alone.
        plan = fields.Number("epochSlots", EpochSlots, PlanRanges.EpochSlots) is { } slots
            ? plan with { EpochSlots = (uint)slots }
            : plan;
        plan = fields.Number("proofWindow", ProofWindow, PlanRanges.ProofWindow) is { } epochs
            ? plan with { ProofWindow = (uint)epochs }
            : plan;
        plan = fields.Duration("closeDelay", CloseDelay) is { } delay ? plan with { CloseDelay = delay } : plan;
        return plan with
        {
            Profile = fields.Choice<TimingProfile>("profile", Profile) ?? plan.Profile,
            Capacity = plan.Capacity.With(
                fields.Number("maxGas", MaxGas, PlanRanges.Gas),
                fields.Number("maxData", MaxData, PlanRanges.Data),
                fields.Number("maxBlobs", MaxBlobs, PlanRanges.Blobs)),
            MaxBacklog = fields.Duration("maxBacklog", MaxBacklog) ?? plan.MaxBacklog,
            LongestRest = fields.DurationFromZero("longestRest", LongestRest),
            Ingest = fields.Choice<IngestMode>("ingest", Ingest) ?? plan.Ingest,
            BatchInterval = fields.Duration("batchInterval", BatchInterval) ?? plan.BatchInterval,
            BatchScheme = fields.Choice<BatchScheme>("batchSignatures", BatchSignatures) ?? plan.BatchScheme,
            WithholdingPenalty =
                (ushort?)fields.Number("withholdingPenalty", WithholdingPenalty, PlanRanges.Penalty)
                    ?? plan.WithholdingPenalty,
            FeeRecipient = fields.Account("feeRecipient", FeeRecipient),
            Safeguards = SafeguardsOver(plan.Safeguards, fields),
        };
    }

    private RollupSafeguards SafeguardsOver(RollupSafeguards usual, RequestFields fields) => usual with
    {
        Provers = fields.Accounts("provers", Provers) ?? usual.Provers,
        Threshold = fields.Number("threshold", Threshold, PlanRanges.Provers) ?? usual.Threshold,
        SecondProvers = fields.Accounts("secondProvers", SecondProvers) ?? usual.SecondProvers,
        SecondThreshold = fields.Number("secondThreshold", SecondThreshold, PlanRanges.Provers)
            ?? usual.SecondThreshold,
        StandbyProvers = fields.Accounts("standbyProvers", StandbyProvers) ?? usual.StandbyProvers,
        StandbyThreshold = fields.Number("standbyThreshold", StandbyThreshold, PlanRanges.Provers)
            ?? usual.StandbyThreshold,
        StandbySecondProvers =
            fields.Accounts("standbySecondProvers", StandbySecondProvers) ?? usual.StandbySecondProvers,
        StandbySecondThreshold =
            fields.Number("standbySecondThreshold", StandbySecondThreshold, PlanRanges.Provers)
                ?? usual.StandbySecondThreshold,
        StandbyDelay = fields.Duration("standbyDelay", StandbyDelay) ?? usual.StandbyDelay,
        ChallengePeriod = fields.Duration("challengePeriod", ChallengePeriod) ?? usual.ChallengePeriod,
        GovernanceDelay = fields.Duration("governanceDelay", GovernanceDelay) ?? usual.GovernanceDelay,
        MaxPause = fields.Duration("maxPause", MaxPause) ?? usual.MaxPause,
        AbsenceWindow = fields.Duration("absenceWindow", AbsenceWindow) ?? usual.AbsenceWindow,
        Guardian = fields.Account("guardian", Guardian) ?? usual.Guardian,
        Council = fields.Account("council", Council) ?? usual.Council,
        MinCommittee = fields.Number("minCommittee", MinCommittee, PlanRanges.Committee) ?? usual.MinCommittee,
        Stake = fields.Ether("stake", Stake) ?? usual.Stake,
        IsRenounced = Renounce ?? usual.IsRenounced,
        OpenRegistration = OpenRegistration ?? usual.OpenRegistration,
    };
}
