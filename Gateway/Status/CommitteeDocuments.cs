using System.Collections.Immutable;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Faults;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <summary>Documents about committees, validators and the roles of addresses. Reads the stores, and is called where that is safe.</summary>
internal sealed class CommitteeDocuments(
    ReplicaNode node, CommitteeBook committees, SettlementBook settlement, SlotStore slots, IncidentStore incidents, SlotDocuments documents, TimeProvider time)
{
    /// <summary>A validator's document looks at no more, so that its cost does not grow with the archive.</summary>
    private const int SearchedEvidence = 1024;

    /// <summary>Addresses of the validators whose keys this installation holds.</summary>
    public ImmutableHashSet<Address> Hosted { get; set; } = [];

    /// <summary>The committee of an epoch and what its members did in the newest slots.</summary>
    public CommitteeDocument? Committee(ulong? epoch, int count)
    {
        DateTimeOffset now = time.GetUtcNow();
        ulong building = documents.BuildingSlot(now) ?? 0;
        ulong wanted = epoch ?? committees.EpochOf(building);
        if (committees.Find(wanted) is not { } committee)
        {
            return null;
        }

        ulong perEpoch = (ulong)node.Genesis.Committee.SlotsPerEpoch;
        ulong first = wanted * perEpoch;
        ulong last = first + perEpoch - 1;
        ReplicaView view = node.View;
        List<SlotAttendanceDocument> attendance = [];
        List<ValidatorRecord> records = [.. committee.Members.Select(_ => default(ValidatorRecord))];
        List<double>[] delays = [.. committee.Members.Select(_ => new List<double>())];
        ulong newest = epoch is null ? building : Math.Min(building, last);
        ulong oldest = Math.Max(slots.Oldest, newest + 1 > (ulong)count ? newest + 1 - (ulong)count : 0);
        for (ulong slot = oldest; slot <= newest; slot++)
        {
            SlotRecord? record = slots.Find(slot);
            SlotSummaryDocument summary = documents.SummaryOf(slot, record, view, now);
            Committee? its = committees.OfSlot(slot);
            char[] letters = new char[committee.Size];
            for (int i = 0; i < letters.Length; i++)
            {
                Attendance? attended = AttendanceOf(record, its, committee.Members[i]);
                letters[i] = its is null || its.IndexOf(committee.Members[i]) < 0 ? '-' : LetterOf(attended);
                records[i] = attended is { } known ? records[i].With(known, IsGood(summary.Result)) : records[i];
                if (record?.AfterSealMs(committee.Members[i]) is { } delay)
                {
                    delays[i].Add(delay);
                }
            }

            int proposer = summary.Proposer is { } address ? committee.IndexOf(address) : -1;
            if (proposer >= 0)
            {
                records[proposer] = Proposed(records[proposer], summary.Result);
            }

            attendance.Add(new SlotAttendanceDocument(slot, proposer < 0 ? null : proposer, summary.Result, new string(letters)));
        }

        return new CommitteeDocument(
            wanted,
            first,
            last,
            committee.Size,
            committee.Quorum,
            [.. committee.Members.Select((member, i) =>
                new MemberDocument(member, records[i], SlotRecord.Median(delays[i]), Hosted.Contains(member)))],
            [.. attendance]);
    }

    /// <summary>A validator's record.</summary>
    public ValidatorDocument? Validator(in Address address, int count)
    {
        DateTimeOffset now = time.GetUtcNow();
        ulong building = documents.BuildingSlot(now) ?? 0;
        int index = committees.OfSlot(building)?.IndexOf(address) ?? -1;
        ReplicaView view = node.View;
        ValidatorRecord total = default;
        List<DutyDocument> duties = [];
        bool isKnown = index >= 0 || Hosted.Contains(address);
        ulong oldest = Math.Max(slots.Oldest, building + 1 > (ulong)count ? building + 1 - (ulong)count : 0);
        for (ulong slot = building; slot >= oldest; slot--)
        {
            SlotRecord? record = slots.Find(slot);
            Committee? committee = committees.OfSlot(slot);
            int position = committee?.IndexOf(address) ?? -1;
            if (position >= 0)
            {
                isKnown = true;
                SlotSummaryDocument summary = documents.SummaryOf(slot, record, view, now);
                bool isProposer = summary.Proposer == address;
                Attendance? attended = AttendanceOf(record, committee, address);
                total = attended is { } known ? total.With(known, IsGood(summary.Result)) : total;
                total = isProposer ? Proposed(total, summary.Result) : total;
                duties.Add(new DutyDocument(slot, isProposer, summary.Result, attended));
            }

            if (slot == 0)
            {
                break;
            }
        }

        Address wanted = address;
        ImmutableArray<EvidenceDocument> evidence = [..
            from one in incidents.Evidences(null).Take(SearchedEvidence)
            where one.Offender == wanted
            select WithPunishment(one)];
        ImmutableArray<PenaltyDocument> penalties = [..
            from one in settlement.StakeLog?.PenaltiesOf(address) ?? []
            select new PenaltyDocument(one.Kind, one.Slot, one.Transaction, one.Block, one.Amount, one.Reporter)];
        return isKnown || !evidence.IsEmpty || !penalties.IsEmpty
            ? new ValidatorDocument(address, index >= 0, index < 0 ? null : index, total, [.. duties], evidence)
            {
                Penalties = penalties,
            }
            : null;
    }

    /// <summary>Roles of an address.</summary>
    public ImmutableArray<string> RolesOf(in Address address)
    {
        ulong building = documents.BuildingSlot(time.GetUtcNow()) ?? 0;
        Committee? committee = committees.OfSlot(building);
        ImmutableArray<string>.Builder roles = ImmutableArray.CreateBuilder<string>();
        Address wanted = address;
        if (committee?.IndexOf(address) >= 0 || node.Genesis.Validators.Contains(address))
        {
            roles.Add("validator");
        }

        if (committee?.ProposerAt(building) == address)
        {
            roles.Add("proposer");
        }

        if (settlement.Present.Keys.Any(key => key.Publisher == wanted))
        {
            roles.Add("publisher");
        }

        if (node.Genesis.Rollup == address)
        {
            roles.Add("rollup");
        }

        return roles.ToImmutable();
    }

    private static ValidatorRecord Proposed(ValidatorRecord record, SlotResult? result) => result switch
    {
        null => record,
        SlotResult.CheckpointMissed or SlotResult.ChunksMissed => record with { NotProposed = record.NotProposed + 1 },
        SlotResult.CheckpointInvalid => record with { Invalid = record.Invalid + 1 },
        _ => record with { Proposed = record.Proposed + 1 },
    };

    private static bool IsGood(SlotResult? result) => result <= SlotResult.CheckpointValid;

    /// <summary>A member's part in a slot: as it was reported, otherwise as the certificates show it, which name a quorum and do not tell of the others.</summary>
    /// <returns>Null where it is not known.</returns>
    private static Attendance? AttendanceOf(SlotRecord? record, Committee? committee, in Address member)
    {
        if (record?.AttendanceOf(member) is { } reported)
        {
            return reported.Attendance;
        }

        int position = committee?.IndexOf(member) ?? -1;
        foreach (ChunkRecord chunk in position < 0 ? [] : record?.Chunks ?? [])
        {
            if (chunk.Certificate?.Signers.Contains(position) == true)
            {
                return Attendance.Sent;
            }
        }

        return null;
    }

    private static char LetterOf(Attendance? attendance) => attendance switch
    {
        Attendance.Sent => 's',
        Attendance.Late => 'l',
        Attendance.Missed => 'm',
        Attendance.Other => 'o',
        Attendance.Conflicting => 'c',
        _ => '.',
    };

    /// <summary>What L1 took for a fault, as far as it has.</summary>
    public EvidenceDocument WithPunishment(EvidenceDocument evidence) =>
        evidence.Fault is { } fault && settlement.Present.View?.State.FindPunishment(evidence.Offender, fault.Kind, fault.Slot) is { } punishment
            ? evidence with { Punishment = new PunishmentDocument(punishment.Transaction, punishment.Block, punishment.Amount, punishment.Reporter) }
            : evidence;
}
