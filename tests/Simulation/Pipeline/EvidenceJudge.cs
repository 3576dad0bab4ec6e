using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Simulation.Doubles;

namespace Cloud.Simulation.Pipeline;

/// <summary>Keeps every signature of the keys, and judges their pairs as contract versions 2 and 3 do.</summary>
/// <remarks>
/// It never asks the product's own rules. Where it differs from the contracts it is stricter: it takes every checkpoint
/// on L1 for proven, and does not compare the blobs that signatures name.
/// </remarks>
internal sealed class EvidenceJudge(SigningDomains domains)
{
    private readonly Dictionary<Address, Key> _keys = [];
    private readonly Dictionary<Hash256, CheckpointHeader> _headers = [];

    // A signer shows only digests: these are those of attestations and lock votes.
    private readonly Dictionary<Hash256, CheckpointHeader> _byDigest = [];

    /// <summary>Pairs of signatures of one key that fit the form of some evidence.</summary>
    internal long Pairs { get; private set; }

    /// <summary>Signatures on checkpoints whose header nobody has shown, so that nobody has it for evidence.</summary>
    internal long Unknown { get; private set; }

    internal void Learn(CheckpointHeader header)
    {
        if (_headers.TryAdd(header.Hash, header))
        {
            _byDigest[DigestOf(header, AttestationKind.Executed)] = header;
            _byDigest[DigestOf(header, AttestationKind.Locked)] = header;
        }
    }

    /// <summary>Records a signature, and judges what needs no L1: equivocation and false entries.</summary>
    /// <returns>The fault; null for none.</returns>
    internal string? Add(Address validator, Duty duty, Hash256 digest)
    {
        if (!_keys.TryGetValue(validator, out Key? key))
        {
            _keys.Add(validator, key = new Key());
        }

        if (!key.Signed.TryAdd(duty, digest))
        {
            // A voter may name other blobs for the same checkpoint: the contract knows no such equivocation.
            Pairs++;
            bool isSame = key.Signed[duty] == digest || duty.Kind == MessageKind.LockedData;
            return isSame ? null : $"1: {validator} signed two things: {duty}";
        }

        if (duty.Kind == MessageKind.SlotEntry)
        {
            (ulong, ulong) entry = (duty.Slot, UnlockedFromOf(duty.Slot, digest));
            key.Entries.Add(entry);
            return FirstFault(key.Votes.Select(vote => CheckEntry(validator, vote, entry)));
        }

        if (duty == VoteIn(duty.Slot))
        {
            key.Votes.Add(duty.Slot);
            return FirstFault(key.Entries.Select(entry => CheckEntry(validator, duty.Slot, entry)));
        }

        return null;
    }

    /// <summary>Judges what depends on L1's chain: broken locks and withholding.</summary>
    /// <param name="l1">L1 at the end of a run.</param>
    /// <param name="locksBind">False for contract version 1, which knows neither.</param>
    /// <returns>The first fault; null for none.</returns>
    internal string? CheckAgainst(SimulatedL1 l1, bool locksBind)
    {
        CheckpointHeader[] inTime = [.. l1.PostedInTime];
        Array.ForEach(inTime, Learn);
        return !locksBind ? null : FirstFault(_keys.SelectMany(key =>
            CheckLocks(key.Key, key.Value, inTime).Concat(CheckCalls(key.Key, key.Value, l1))));
    }

    private static Duty VoteIn(ulong slot) => Duty.CheckpointAttestation(slot, AttestationKind.Locked);

    private static string? FirstFault(IEnumerable<string?> faults) =>
        faults.FirstOrDefault(static fault => fault is not null);

    /// <summary>slashFalseEntry of version 2. Version 3 accepts only some of these pairs.</summary>
    private string? CheckEntry(Address validator, ulong vote, (ulong Slot, ulong UnlockedFrom) entry)
    {
        Pairs++;
        return vote >= entry.UnlockedFrom && vote < entry.Slot
            ? $"8: {validator} denies its lock vote of slot {vote} in its entry of slot {entry.Slot}"
            : null;
    }

    /// <summary>slashBrokenLock of version 2.</summary>
    private IEnumerable<string> CheckLocks(Address validator, Key key, CheckpointHeader[] inTime)
    {
        CheckpointHeader[] voted = Array.FindAll(inTime, locked => HasVoted(key, locked));
        foreach ((Duty duty, Hash256 digest) in key.Signed)
        {
            // Version 2 knows no prefixes, and there no key signs one.
            if (duty.Kind != MessageKind.CheckpointAttestation || duty.Attestation.IsPrefix())
            {
                continue;
            }

            if (!_byDigest.TryGetValue(digest, out CheckpointHeader? later))
            {
                Unknown++;
                continue;
            }

            // Genesis has no header, which spares its child in the contract. It counts here as the oldest one.
            ulong? parent = later.Parent.IsZero ? 0 : _headers.GetValueOrDefault(later.Parent)?.Slot;
            Unknown += parent is null ? 1 : 0;
            foreach (CheckpointHeader locked in voted.Where(locked => locked.Slot < later.Slot))
            {
                Pairs++;
                if (parent <= locked.Slot && later.Parent != locked.Hash)
                {
                    yield return $"8: {validator} skips its lock of slot {locked.Slot}, which L1 has in time: {duty}";
                }
            }
        }
    }

    /// <summary>slashWithholding of version 3.</summary>
    private IEnumerable<string> CheckCalls(Address validator, Key key, SimulatedL1 l1)
    {
        foreach ((CheckpointHeader called, CheckpointHeader passedBy) in l1.Withheld)
        {
            Pairs++;
            if (key.Signed.ContainsKey(Duty.LockedData(called.Slot))
                && key.Signed.ContainsKey(Duty.CheckpointPublication(passedBy.Slot)))
            {
                yield return $"8: {validator} withholds the called slot {called.Slot} in its slot {passedBy.Slot}";
            }
        }
    }

    private bool HasVoted(Key key, CheckpointHeader header) =>
        key.Signed.TryGetValue(VoteIn(header.Slot), out Hash256 vote)
        && vote == DigestOf(header, AttestationKind.Locked);

    private Hash256 DigestOf(CheckpointHeader header, AttestationKind kind) =>
        domains.Digest(new Statement(Duty.CheckpointAttestation(header.Slot, kind), header.Hash));

    /// <summary>Finds what an entry says by its digest. One that is not found denies everything.</summary>
    private ulong UnlockedFromOf(ulong slot, Hash256 digest)
    {
        ulong said = slot;
        while (said > 0 && domains.Digest(SignedEntry.StatementOf(slot, said)) != digest)
        {
            said--;
        }

        return said;
    }

    private sealed class Key
    {
        public Dictionary<Duty, Hash256> Signed { get; } = [];

        public List<ulong> Votes { get; } = [];

        public List<(ulong Slot, ulong UnlockedFrom)> Entries { get; } = [];
    }
}
