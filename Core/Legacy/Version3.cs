using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Legacy.Bindings;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Legacy;

/// <summary>What contract version 3 does otherwise than version 4.</summary>
internal record Version3(ulong Version = 3) : Version4(Version), IOwnCalls
{
    /// <summary>A lock replaces a wrong body only while that is L1's tip.</summary>
    public override bool AwaitsParent => true;

    public override bool HasRemedies => false;

    public override Bytes CloseNotice => default;

    /// <summary>An unfinished deployment has paid for parts that hold the periods of its time.</summary>
    public override PublicPeriods Periods => new(TimeSpan.FromDays(2), TimeSpan.FromDays(14), TimeSpan.FromDays(1));

    /// <summary>A call holds its place until the called checkpoint expires.</summary>
    public virtual WithholdingCalls CallsOn(RollupClock clock) =>
        new ReservingCalls(clock, new CallRule(clock) { YieldsToRivals = false });

    public override bool Judges(Evidence evidence) => evidence is Evidence.Equivocation && base.Judges(evidence);

    public override Bytes Veto(ulong number, Hash256 checkpoint) => Rollup3Abi.Veto(number);

    public override ulong SlackOf(ulong spare) => spare / 2;

    public override ContractArtifact Artifact(string name) => Released($"{name}.3") ?? base.Artifact(name);

    public override AbiTuple Encode(RollupParameters parameters) => new AbiTuple()
        .Add(parameters.GenesisHash).Add(parameters.ChainId).Add(parameters.GenesisTime).Add(parameters.SlotDuration)
        .Add(parameters.EpochSlots).Add(parameters.CommitteeSize).Add(parameters.CommitteeLag)
        .Add(parameters.ChurnLimit).Add(parameters.InclusionWindow).Add(parameters.ProofWindow)
        .Add(parameters.RingSize).Add(parameters.Stake).Add(parameters.EquivocationPenalty)
        .Add(parameters.PublicationPenalty).Add(parameters.ReporterReward).Add(parameters.ExitDelay)
        .Add(parameters.Verifier).Add(parameters.ForcedAfter).Add(parameters.WithdrawalDelay)
        .Add(parameters.CloseDelay).Add(parameters.MaxChunks).Add(parameters.CallWindow)
        .Add(parameters.WithholdingPenalty).Add(parameters.MinCommittee).Add(parameters.OpenRegistration ? 1UL : 0UL)
        .Add(parameters.Registrar).Add(parameters.AbsenceWindow).Add(parameters.ChallengePeriod)
        .Add(parameters.ShortChallengePeriod).Add(parameters.Owner).Add(parameters.GovernanceDelay)
        .Add(parameters.Guardian).Add(parameters.MaxPause).Add(parameters.UnbackedEther).Add(parameters.MaxBacklog);

    public override AbiTuple EncodeVerifier(
        AbiTuple provers, ulong threshold, ulong secondCount, ulong secondThreshold) =>
        new AbiTuple().AddArray(provers).Add(threshold);
}
