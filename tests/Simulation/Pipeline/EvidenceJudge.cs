using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Simulation.Doubles;

namespace Cloud.Simulation.Pipeline;

/// <summary>Keeps every signature of the keys, and judges their pairs as contract versions 2 to 4 do.</summary>
/// <remarks>
/// It never asks the product's own rules. Where it differs from the contracts it is stricter: it takes every checkpoint
/// on L1 for proven, and does not compare the blobs that signatures name.
/// </remarks>
/// <param name="domains">The rollup.</param>
/// <param name="chunks">The most chunks of a slot.</param>
internal sealed class EvidenceJudge(SigningDomains domains, int chunks)
{
    private readonly Dictionary<Address, Key> _keys = [];
    private readonly Dictionary<Hash256, SkipRange> _ranges = [];
    private readonly Dictionary<Hash256, CheckpointHeader> _headers = [];

    // A signer shows only digests: these are those of attestations and lock votes.
    private readonly Dictionary<Hash256, CheckpointHeader> _byDigest = [];

    /// <summary>Pairs of signatures of one key that fit the form of some evidence.</summary>
    internal long Pairs { get; private set; }

    /// <summary>Signatures on checkpoints whose header nobody has shown, so that nobody has it for evidence.</summary>
    internal long Unknown { get; private set; }

    /// <summary>
    /// Whether a commit and a skip of its view count. Off only to see the next effect of a planted defect.
    /// </summary>
    internal bool JudgesSkips { get; set; } = true;

    /// <summary>Keys that have started on an old copy. Any other must keep its unbonded skips too.</summary>
    internal HashSet<Address> OldCopies { get; } = [];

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

        // Pair 2: a commit, and a skip that covers its view.
        if (duty.Kind == MessageKind.Skip)
        {
            return key.Skips.Add((duty.Slot, digest))
                ? FirstFault(key.Commits.Select(commit => CheckSkip(validator, commit, (duty.Slot, digest))))
                : null;
        }

        if (!key.Signed.TryAdd(duty, digest))
        {
            // A voter may name other blobs for the same checkpoint: the contract knows no such equivocation.
            Pairs++;
            bool isSame = key.Signed[duty] == digest || duty.Kind is MessageKind.LockedData or MessageKind.StandIn;
            return isSame ? null : $"1: {validator} signed two things: {duty}";
        }

        if (duty.Attestation == AttestationKind.Commit)
        {
            key.Commits.Add(new ViewId(duty.Slot, duty.Chunk));
            return FirstFault(key.Skips.Select(skip => CheckSkip(validator, key.Commits[^1], skip)));
        }

        return duty.Kind is MessageKind.SlotEntry or MessageKind.CheckpointProposal || duty.Attestation.IsPrefix()
            ? $"1: {validator} signs a message of the lock protocol: {duty}"
            : null;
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

    /// <summary>A signer shows only digests, so the skip's first view is searched.</summary>
    private string? CheckSkip(Address validator, ViewId commit, (ulong To, Hash256 Digest) skip)
    {
        if (commit.Slot > skip.To || !JudgesSkips)
        {
            return null;
        }

        Pairs++;
        if (!_ranges.TryGetValue(skip.Digest, out SkipRange range))
        {
            // The commit below it may have been stored and never signed. A view that is not found counts as genesis.
            range = _ranges[skip.Digest] = Enumerable.Range(0, ((int)skip.To + 1) * (chunks + 1)).Reverse()
                .Select(view => new ViewId((ulong)(view / (chunks + 1)), (uint)(view % (chunks + 1))))
                .Select(from => new SkipRange(from, skip.To, SkipKind.Bonded))
                .SelectMany(static one => (SkipRange[])[one, one with { Kind = SkipKind.Unbonded }])
                .FirstOrDefault(one => one.MessageOf(domains.Context).Digest == skip.Digest);
        }

        return range.From <= commit && !(range.Kind == SkipKind.Unbonded && OldCopies.Contains(validator))
            ? $"8: {validator} commits {commit}, and skips from {range.From} to slot {skip.To}"
            : null;
    }

    /// <summary>slashBrokenLock of version 2.</summary>
    private IEnumerable<string> CheckLocks(Address validator, Key key, CheckpointHeader[] inTime)
    {
        CheckpointHeader[] voted = Array.FindAll(inTime, locked => HasVoted(key, locked));
        foreach ((Duty duty, Hash256 digest) in key.Signed)
        {
            if (duty.Kind != MessageKind.CheckpointAttestation)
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

    /// <summary>slashWithholding.</summary>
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

    private sealed class Key
    {
        public Dictionary<Duty, Hash256> Signed { get; } = [];

        public List<ViewId> Commits { get; } = [];

        public HashSet<(ulong To, Hash256 Digest)> Skips { get; } = [];
    }
}
