using System.Collections.Immutable;
using Cloud.Settlement.Proving;

namespace Cloud.Gateway.Status.Documents;

/// <summary>Schema Proving.</summary>
internal sealed record ProvingDocument(
    ulong L1Block,
    Address Verifier,
    ImmutableArray<Address> Provers,
    int Threshold,
    ulong ChallengePeriodSeconds,
    ulong ShortChallengePeriodSeconds,
    ProvingDocument.Proof? NewestProof,
    ImmutableArray<ProvingDocument.Veto> Vetoes,
    ulong? EndedAt,
    StandbyProvers? Standby,
    int SecondThreshold,
    ImmutableArray<ProvingDocument.Member> Roster,
    Address? OwnKey,
    ImmutableArray<Address> SilentStandby)
{
    public static ProvingDocument Of(ProvingStatus status, ProverRoster roster, ReportBook book, Address? own) => new(
        status.L1Block,
        status.Terms.Verifier,
        status.Terms.Provers,
        status.Terms.Threshold,
        status.Terms.ChallengePeriod,
        status.Terms.ShortChallengePeriod,
        status.Newest is { } proof
            ? new Proof(proof.From, proof.To, Instant(proof.PayableAt), proof.IsUnanimous, proof.IsVetoed)
            : null,
        [.. status.Vetoes.Select(static veto => new Veto(veto.Prover, veto.From, Instant(veto.CastAt)))],
        status.EndedAt,
        status.Terms.Standby,
        status.Terms.Set.SecondThreshold,
        [.. roster.All.Select(prover => MemberOf(prover, book.Find(prover.Address)))],
        own,
        [.. (status.Terms.Standby?.Provers ?? []).Where(key => book.Find(key) is null)]);

    private static Member MemberOf(ProverStanding prover, SignedReport? report) => new(
        prover.Address,
        prover.IsSecond ? "second" : "first",
        prover.Balance.ToString(),
        prover.Endorsed == 0 ? null : prover.Endorsed,
        prover.Objected,
        report is null ? null : new(report.Implementation, report.ReceivedAt, report.Verified, report.Disagreement));

    private static DateTimeOffset Instant(ulong seconds) => DateTimeOffset.FromUnixTimeSeconds((long)seconds);

    internal sealed record Proof(ulong From, ulong To, DateTimeOffset PayableAt, bool IsUnanimous, bool IsVetoed);

    internal sealed record Member(
        Address Address, string Implementation, string Balance, ulong? Endorsed, ulong? Objected, Report? Report);

    internal sealed record Report(string Program, DateTimeOffset At, ulong Verified, Disagreement? Disagreement);

    internal sealed record Veto(Address Prover, ulong From, DateTimeOffset CastAt);
}
