using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Protocol.Voting;

namespace Cloud.Grains.Signing;

/// <summary>What a validator remembers of the agreement, as it is stored.</summary>
/// <param name="Voted">Its newest vote, with the proposal's hash as the root; null for none.</param>
/// <param name="Committed">Its newest commit in the same form.</param>
/// <param name="SkippedBefore">It commits nothing more in the slots before this one.</param>
/// <param name="UnknownBefore">It may have signed anything in the slots before this one.</param>
[GenerateSerializer]
[Alias("StoredVotes")]
public sealed record StoredVotes(
    [property: Id(0)] LedgerEntry? Voted,
    [property: Id(1)] LedgerEntry? Committed,
    [property: Id(2)] ulong SkippedBefore,
    [property: Id(3)] ulong UnknownBefore)
{
    internal static StoredVotes Of(VotingState state) =>
        new(EntryOf(state.Voted), EntryOf(state.Committed), state.SkippedBefore, state.UnknownBefore);

    internal VotingState ToState() => new(StatementOf(Voted), StatementOf(Committed), SkippedBefore, UnknownBefore);

    private static LedgerEntry? EntryOf(Statement? signed) =>
        signed is { } statement ? LedgerEntry.Of(new SignedDuty(statement.Duty, statement.PayloadHash)) : null;

    private static Statement? StatementOf(LedgerEntry? entry) => entry?.ToSigned() is { } signed
        ? new Statement(signed.Duty, signed.SigningRoot ?? throw new InvalidDataException("A stored vote has no hash."))
        : null;
}
