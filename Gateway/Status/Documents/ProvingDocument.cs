using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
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
    StandbyProvers? Standby)
{
    public static ProvingDocument Of(ProvingStatus status) => new(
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
        status.Terms.Standby);

    private static DateTimeOffset Instant(ulong seconds) => DateTimeOffset.FromUnixTimeSeconds((long)seconds);

    internal sealed record Proof(ulong From, ulong To, DateTimeOffset PayableAt, bool IsUnanimous, bool IsVetoed);

    internal sealed record Veto(Address Prover, ulong From, DateTimeOffset CastAt);
}
