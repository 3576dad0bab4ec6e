using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Batches;

/// <summary>How a <see cref="BatchList"/> is made, and when it is valid. No rule needs a body or a state.</summary>
/// <remarks>
/// No rule depends on what a node has seen either, so honest members never split over one list. Thread-safe.
/// </remarks>
public sealed class ListRules(
    SigningDomains domains, ConsensusTimetable timetable, BatchRules rules, BlsAggregation bls)
{
    /// <summary>The round of a list that is made at a time, which must not lie before the slot's frame.</summary>
    public BatchRound RoundAt(ulong slot, DateTimeOffset now) =>
        new(slot, (uint)((now - timetable.FrameStart(slot)).Ticks / rules.ListInterval.Ticks));

    /// <summary>When a round of lists begins.</summary>
    public DateTimeOffset TimeOf(BatchRound round) => rules.TimeOfList(round, timetable);

    /// <summary>Whether a certified batch has begun and has not expired, for a list of a round.</summary>
    public bool Fits(BatchHeader batch, BatchRound round) => !HasExpired(batch, round) && !IsAhead(batch, round);

    /// <summary>Makes a list of the slot's proposer.</summary>
    public BatchList Make(
        BatchRound round, Address proposer, BatchCertificate? parent, ImmutableArray<BatchCertificate> certificates) =>
        BatchList.Make(
            domains.Context, round, proposer, ExpiryOf(round.Slot), parent, certificates,
            newest => rules.ExpiryOf(newest, timetable) >= MillisecondsOf(round));

    /// <summary>Whether an accepted list is still worth being the parent in a round.</summary>
    public bool Matters(BatchHeader list, BatchRound round) =>
        list.Round.Slot == round.Slot || (list.Round.Slot < round.Slot && list.Listing!.Frontier.Any(
            newest => rules.ExpiryOf(newest.Round, timetable) >= MillisecondsOf(round)));

    /// <summary>Whether a member may vote for a list whose header is valid.</summary>
    /// <param name="list">The list.</param>
    /// <param name="committeeOf">The committee of a slot; null where it is not known.</param>
    /// <param name="isChecked">Whether a certificate's signatures are known to be good.</param>
    /// <returns>Null if it may.</returns>
    public BatchRefusal? Validate(
        BatchList list, Func<ulong, Committee?> committeeOf, Predicate<BatchCertificate> isChecked)
    {
        BatchRound round = list.Header.Round;
        if (list.Parent is { Header: var parent } && (parent.Listing is null || !round.IsAfter(parent.Round)))
        {
            return new BatchRefusal(BatchFault.Malformed, $"its parent {parent.Hash} is no earlier list");
        }

        Dictionary<Address, BatchRound> newest = [];
        foreach (BatchHeader batch in list.Certificates.Select(static listed => listed.Header))
        {
            if (batch.Load is null)
            {
                return new BatchRefusal(BatchFault.Malformed, $"{batch.Hash} declares no transactions");
            }

            if (HasExpired(batch, round))
            {
                return new BatchRefusal(BatchFault.ListHasExpired, $"batch {batch.Hash} expired at {batch.Expiry}");
            }

            if (IsAhead(batch, round))
            {
                return new BatchRefusal(BatchFault.Misaligned, $"batch {batch.Hash} is later than the list");
            }

            if (list.Parent?.Header.Listing!.HasPassed(batch) == true
                || (newest.TryGetValue(batch.Producer, out BatchRound before) && !batch.Round.IsAfter(before)))
            {
                return new BatchRefusal(
                    BatchFault.ListRepeats, $"batch {batch.Hash} or a later one of {batch.Producer} is listed before");
            }

            newest[batch.Producer] = batch.Round;
        }

        // Signatures come before the frontier, whose times can be computed only for rounds that a quorum signed.
        IEnumerable<BatchCertificate> all = list.Certificates.Prepend(list.Parent).OfType<BatchCertificate>();
        return all.Where(one => !isChecked(one)).Select(Check).FirstOrDefault(static refusal => refusal is not null)
            ?? (Make(round, list.Header.Producer, list.Parent, list.Certificates).Header == list.Header
                ? null
                : new BatchRefusal(BatchFault.ReferenceMismatch, "its header does not follow from its certificates"));

        BatchRefusal? Check(BatchCertificate certificate) => committeeOf(certificate.Header.Round.Slot) is { } committee
            ? certificate.Check(domains, committee, bls)
            : BatchRefusal.NoCommittee(certificate.Header.Round.Slot);
    }

    /// <summary>Whether a list is by the proposer of its slot, and within the time of that slot. Null if so.</summary>
    public BatchRefusal? Validate(BatchHeader header, Committee? committee, DateTimeOffset now)
    {
        BatchRound round = header.Round;
        return committee is null ? BatchRefusal.NoCommittee(round.Slot)
            : header.Producer != committee.ProposerAt(round.Slot)
                ? new BatchRefusal(BatchFault.NotTheProposer, $"{header.Producer} does not propose slot {round.Slot}")
            : TimeOf(round) >= timetable.FrameEnd(round.Slot)
                || header.Expiry != ExpiryOf(round.Slot)
                ? new BatchRefusal(BatchFault.Misaligned, $"its round or expiry is none of slot {round.Slot}")
            : TimeOf(round) > now + ConsensusTimetable.ClockTolerance
                ? new BatchRefusal(BatchFault.TooFarAhead, $"its time {MillisecondsOf(round)} has not come")
            : header.Expiry < (ulong)now.ToUnixTimeMilliseconds()
                ? new BatchRefusal(BatchFault.Expired, $"it expired at {header.Expiry}")
            : header.Length > Batch.MaxBytes
                ? new BatchRefusal(BatchFault.ListTooLarge, $"{header.Length} bytes; {Batch.MaxBytes} are allowed")
            : null;
    }

    private bool HasExpired(BatchHeader batch, BatchRound round) => batch.Expiry < MillisecondsOf(round);

    /// <summary>Else a proposer could take the batches of later slots into its own, where nothing runs them.</summary>
    private bool IsAhead(BatchHeader batch, BatchRound round) =>
        batch.Round.IsAfter(rules.RoundAt(TimeOf(round) + ConsensusTimetable.ClockTolerance, timetable));

    /// <summary>Validators need a list and its batches for as long as they can attest the slot.</summary>
    private ulong ExpiryOf(ulong slot) => (ulong)timetable.AttestationDeadline(slot).ToUnixTimeMilliseconds();

    private ulong MillisecondsOf(BatchRound round) => (ulong)TimeOf(round).ToUnixTimeMilliseconds();
}
