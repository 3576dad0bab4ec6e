using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Faults;

/// <summary>Offences whose evidence verifies, each once by offender, offence and position. Not thread-safe.</summary>
/// <remarks>
/// A faulty member can make evidence without end. So each offender has fixed room for each offence and kind of
/// message, in which a slot displaces only an older one that the contract charges alike.
/// </remarks>
/// <param name="domains">The rollup.</param>
public sealed class FaultRegister(SigningDomains domains)
{
    // The contract charges once for a kind of message in a slot, and the first charge ejects the offender.
    private const int KeptInSlot = 4;
    private const int KeptSlots = 16;

    // Evidence of an invalid chunk has the hashes of its transactions, up to 2 MiB. Signatures never come near this.
    private const int KeptBytes = 1 << 20;

    private readonly List<Fault> _faults = [];

    /// <summary>Takes evidence.</summary>
    /// <param name="evidence">From anybody.</param>
    /// <param name="isReexecuted">Whether re-execution here gave what the evidence claims; not looked at where signatures alone prove the offence.</param>
    /// <returns>What was done.</returns>
    public FaultOutcome Add(Evidence evidence, bool isReexecuted = false) =>
        Add(evidence, isReexecuted, needsRoom: true);

    /// <summary>Takes back stored evidence, which was confirmed. Earlier releases stored it without a bound.</summary>
    internal void Restore(Evidence evidence) => Add(evidence, isReexecuted: true, needsRoom: false);

    private FaultOutcome Add(Evidence evidence, bool isReexecuted, bool needsRoom)
    {
        ArgumentNullException.ThrowIfNull(evidence);
        Fault fault;
        switch (evidence.Verify(domains))
        {
            case EvidenceVerdict.Proven proven:
                fault = new Fault(proven.Offender, proven.Offence, evidence);
                break;
            case EvidenceVerdict.NeedsReexecution claim when !isReexecuted:
                return new FaultOutcome.NeedsReexecution(claim.Offence, claim.Offender);
            case EvidenceVerdict.NeedsReexecution claim:
                fault = new Fault(claim.Offender, claim.Offence, evidence);
                break;
            case EvidenceVerdict.NotProven not:
                return new FaultOutcome.NotProven(not.Reason);
            default:
                throw new InvalidOperationException("A verdict of an unknown kind.");
        }

        ulong slot = fault.Position.Slot;
        List<Fault> alike = _faults.FindAll(known => KindOf(known) == KindOf(fault));
        if (alike.Exists(known => Repeats(fault, known)) || _faults.Exists(known => Excuses(known, fault)))
        {
            return new FaultOutcome.Duplicate();
        }

        // These two cost stake only for some slots, so none may displace another. Peers cannot send them.
        bool keepsAll = evidence is Evidence.FalseEntry or Evidence.LockPassedBy;
        HashSet<ulong> kept = [.. alike.Select(static one => one.Position.Slot)];
        if (kept.Add(slot) && kept.Count > KeptSlots && !keepsAll && needsRoom)
        {
            kept.Remove(kept.Min());
        }

        while (needsRoom && !keepsAll && kept.Contains(slot) && BytesOf(alike, kept) >= KeptBytes)
        {
            kept.Remove(kept.Min());
        }

        if (!kept.Contains(slot) || (needsRoom && alike.Count(known => known.Position.Slot == slot) >= KeptInSlot))
        {
            return new FaultOutcome.NoRoom();
        }

        _faults.RemoveAll(
            known => Excuses(fault, known) || (KindOf(known) == KindOf(fault) && !kept.Contains(known.Position.Slot)));
        _faults.Add(fault);
        return new FaultOutcome.Recorded(fault);
    }

    /// <summary>A slot's offences.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>In the order in which they were found.</returns>
    public ImmutableArray<Fault> Of(ulong slot) => [.. _faults.Where(fault => fault.Position.Slot == slot)];

    /// <summary>All offences.</summary>
    /// <returns>Lowest slot first.</returns>
    public ImmutableArray<Fault> All() => [.. _faults.OrderBy(static fault => fault.Position.Slot)];

    /// <summary>Offences of one validator.</summary>
    /// <param name="offender">The validator.</param>
    /// <returns>Lowest slot first.</returns>
    public ImmutableArray<Fault> Of(Address offender) => [.. All().Where(fault => fault.Offender == offender)];

    /// <summary>The contract charges a skip once, however many commits it covers.</summary>
    private static bool Repeats(Fault fault, Fault known) => fault.Position == known.Position
        || (fault.Evidence is Evidence.SkippedCommit { Skip: var skip }
            && known.Evidence is Evidence.SkippedCommit { Skip: var other }
            && (skip.Slot, skip.Index) == (other.Slot, other.Index));

    /// <summary>An attester of an invalid chunk may have seen the other one of a proposer that signed two.</summary>
    private static bool Excuses(Fault twins, Fault attested) =>
        twins.Offence is Offence.DuplicateChunkProposal or Offence.DuplicateCheckpointProposal
        && attested.Offence == Offence.AttestedToInvalid && attested.Position.Slot == twins.Position.Slot;

    private static long BytesOf(List<Fault> faults, HashSet<ulong> slots) =>
        faults.Where(one => slots.Contains(one.Position.Slot)).Sum(static one => (long)one.Evidence.Encode().Length);

    private static (Address, Offence, MessageKind) KindOf(Fault fault) =>
        (fault.Offender, fault.Offence, fault.Position.Kind);
}
