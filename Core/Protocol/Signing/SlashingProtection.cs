using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Protocol.Signing;

/// <summary>What one key has signed, and so what it may still sign. Not thread-safe.</summary>
/// <remarks>
/// The caller stores <see cref="Records"/> and <see cref="Watermarks"/> by a conditional write before the key signs.
/// After a failed write it calls <see cref="Load"/> with what is stored. A proposer's flashblocks have no records: it
/// takes a term for the slot, and a log with one entry for each position decides about them from then on.
/// </remarks>
/// <param name="domains">The rollup's signing domains.</param>
/// <param name="committees">The rules of committee selection.</param>
/// <param name="inclusionWindow">Slots in which a checkpoint may be posted, from 1.</param>
/// <param name="findFlashblock">The digest of a signed flashblock that the caller still has, or null.</param>
public sealed class SlashingProtection(
    SigningDomains domains, CommitteeRules committees, int inclusionWindow, Func<Duty, Hash256?> findFlashblock)
{
    /// <summary>Slots that are remembered below the newest one; older duties are refused by watermark.</summary>
    private const ulong SlotsKept = 4;

    private readonly Dictionary<Duty, Hash256?> _signed = [];

    private readonly SortedSet<ulong> _terms = [];

    private readonly SortedDictionary<ulong, Hash256> _parents = [];

    // Flashblocks, their attestations, prefixes, batches and lists are signed in order. The newest index of a series
    // rules out all earlier ones, which therefore need no records. The key is the duty at index 0.
    private readonly Dictionary<Duty, uint> _newest = [];

    // See UnknownPast.MaySignEntry. It outlives Load, which only reads the same database again.
    private ulong? _firstVote;

    // The key may have voted in the slots below this one without a record here. Unlike a watermark it does not follow
    // new signatures, which would keep a key without a lock waiting for L1 for ever.
    private ulong _unknownBefore;

    /// <summary>The digest at each remembered position; null where it is unknown.</summary>
    public IReadOnlyDictionary<Duty, Hash256?> Records => _signed;

    /// <summary>The slots below which the key signs nothing.</summary>
    public SigningWatermarks Watermarks { get; private set; }

    /// <summary>The slots in which a log decides about the key's flashblocks.</summary>
    public IReadOnlySet<ulong> Terms => _terms;

    /// <summary>By slot, the parents of the checkpoints that the key has attested above its lock.</summary>
    public IReadOnlyDictionary<ulong, Hash256> Parents => _parents;

    /// <summary>The watermarks for a reader without the logs: it signs no flashblock in the slots of terms.</summary>
    public SigningWatermarks Fenced =>
        Watermarks with { Flashblocks = Math.Max(Watermarks.Flashblocks, _terms.Count == 0 ? 0 : _terms.Max + 1) };

    private MemberLocks Promised => MemberLocks.Of(_signed);

    /// <summary>Replaces the state with what is stored.</summary>
    /// <param name="watermarks">The stored watermarks.</param>
    /// <param name="records">The stored records.</param>
    /// <param name="signFrom">The first slot that a restored key cannot have signed; 0 if its past is known.</param>
    /// <param name="terms">The stored terms; null for none.</param>
    /// <param name="parents">The stored <see cref="Parents"/>; without one, its attestation leaves all slots.</param>
    public void Load(
        SigningWatermarks watermarks,
        IEnumerable<SignedDuty> records,
        ulong signFrom,
        IEnumerable<ulong>? terms = null,
        IEnumerable<(ulong Slot, Hash256 Parent)>? parents = null)
    {
        ArgumentNullException.ThrowIfNull(records);
        _signed.Clear();
        SetWatermarks(UnknownPast.SitOut(watermarks, signFrom, inclusionWindow));
        foreach ((Duty duty, Hash256? root) in records)
        {
            _signed[duty] = root;
        }

        _parents.Clear();
        foreach ((ulong slot, Hash256 parent) in parents ?? [])
        {
            _parents[slot] = parent;
        }

        _terms.Clear();
        _terms.UnionWith(terms?.Where(slot => slot >= Watermarks.Flashblocks) ?? []);
        FindNewest();
    }

    /// <summary>Leaves the key's flashblocks of a slot to a log, which must be there before this is stored.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>The decision.</returns>
    public ProtectionOutcome TakeTerm(ulong slot)
    {
        if (slot < Watermarks.Flashblocks)
        {
            return new ProtectionOutcome.Refused(
                new SigningDecision.BelowWatermark(Duty.Flashblock(slot, 0, 0), Watermarks.Flashblocks).Message);
        }

        if (!_terms.Add(slot))
        {
            return new ProtectionOutcome.Repeated();
        }

        // A term is taken while the slot before is still built.
        ForgetBefore(Math.Max(slot, 1) - 1);
        return new ProtectionOutcome.Recorded();
    }

    /// <summary>Whether something here forbids a flashblock that the log of its slot may allow.</summary>
    /// <param name="duty">The position.</param>
    /// <param name="digest">The digest to sign.</param>
    /// <returns>The reason: a watermark, or a record from before the term. Null for none.</returns>
    public string? RefuseInTerm(Duty duty, Hash256 digest) =>
        SigningRules.Decide(duty, digest, Watermarks.Flashblocks, Find(duty)) switch
        {
            SigningDecision.WouldEquivocate conflict => conflict.Message,
            SigningDecision.BelowWatermark below => below.Message,
            _ => _terms.Contains(duty.Slot) ? null : $"{duty}: the key has no term in that slot.",
        };

    /// <summary>Decides about one signature, and records it if it is new and allowed.</summary>
    /// <param name="duty">The position.</param>
    /// <param name="digest">The digest to sign.</param>
    /// <param name="ground">The ancestry of what is attested; null where locks do not matter.</param>
    /// <returns>The decision.</returns>
    public ProtectionOutcome Decide(Duty duty, Hash256 digest, LockGround? ground = null)
    {
        SignedDuty? existing = Find(duty);

        // A key that sits out stays bound by its votes. They must be able to complete their locks, and are not new.
        if (existing?.SigningRoot == digest && duty == Duty.CheckpointAttestation(duty.Slot, AttestationKind.Locked))
        {
            return new ProtectionOutcome.Repeated();
        }

        switch (SigningRules.Decide(duty, digest, Fenced.Of(duty.Kind), existing))
        {
            case SigningDecision.Sign
                when duty is { Kind: MessageKind.CheckpointAttestation, Attestation: AttestationKind.Locked }
                && RefuseVote(duty, digest) is { } left:
                return new ProtectionOutcome.Refused($"{duty}: {left}.");
            case SigningDecision.Sign when ground is not null && Refuse(ground) is { } locked:
                return new ProtectionOutcome.Refused($"{duty}: {locked}.");
            case SigningDecision.Sign:
                Record(duty, digest);
                RecordParent(duty, ground);
                return new ProtectionOutcome.Recorded();
            case SigningDecision.SameAgain:
                return new ProtectionOutcome.Repeated();
            case SigningDecision.WouldEquivocate conflict:
                // After a takeover a flashblock is published again whose successors are attested. A batch that a
                // quorum has signed without this member is overtaken in the same way.
                return new ProtectionOutcome.Refused(
                    conflict.Message, IsOvertaken: duty.Kind != MessageKind.Flashblock && IsPassed(duty));
            case SigningDecision.BelowWatermark below:
                return new ProtectionOutcome.Refused(below.Message);
            default:
                throw new InvalidOperationException("A decision of an unknown kind.");
        }
    }

    /// <summary>Whether the key's lock, or its unknown past, forbids an attestation or a lock vote.</summary>
    /// <param name="ground">The ancestry of what would be signed.</param>
    /// <returns>Null if neither does.</returns>
    public LockRefusal? Refuse(LockGround ground)
    {
        ArgumentNullException.ThrowIfNull(ground);
        if (!ground.IsLockVote && Promised.RefuseAttestation(ground, committees, domains) is { } refusal)
        {
            return refusal;
        }

        // A recorded vote binds the key, so it must be able to complete its lock. The check below has allowed it, but
        // asks for more as the watermark rises. Decide signs nothing else at that position.
        if (ground.IsLockVote && _signed.ContainsKey(Duty.CheckpointAttestation(ground.Slot, AttestationKind.Locked)))
        {
            return null;
        }

        // Contract version 2 slashes a key that voted for a checkpoint which L1 has in time, and signed one that skips
        // it. What other members say does not protect the key from that. Chunks are no evidence.
        return (ground.IsCheckpoint || ground.IsPrefix || ground.IsLockVote)
            && !ground.Skipped.HaveLapsedBelow(UnvotedFrom(ground.Slot))
            ? LockRefusal.PassesOpenSlot
            : null;
    }

    /// <summary>One more than the newest slot before another in which the key has a recorded lock vote.</summary>
    /// <param name="slot">The other slot.</param>
    /// <returns>0 for none.</returns>
    public ulong VotedBefore(ulong slot) => SignedEntry.UnlockedFromOf(slot, _signed.Keys, new LapsedSlots(0, slot));

    /// <summary>Whether the key has left a slot in which it holds no lock, and so never will.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="checkpoint">Hash of the slot's checkpoint.</param>
    /// <returns>False for the slot of its lock: a voter waits for the other votes.</returns>
    public bool HasLeft(ulong slot, Hash256 checkpoint)
    {
        Statement vote = new(Duty.CheckpointAttestation(slot, AttestationKind.Locked), checkpoint);
        return Promised.Locked != slot && RefuseVote(vote.Duty, domains.Digest(vote)) is not null;
    }

    /// <summary>What the key's view-change message for a slot says. Once recorded, it never changes.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="lapsed">Slots whose inclusion window L1 has closed without a checkpoint.</param>
    /// <returns>See <see cref="SignedEntry.UnlockedFrom"/>.</returns>
    public ulong UnlockedFromOf(ulong slot, LapsedSlots lapsed) =>
        SaidOnEntering(slot) ?? SignedEntry.UnlockedFromOf(slot, _signed.Keys, lapsed);

    /// <summary>Whether no forgotten lock vote can contradict a view-change message.</summary>
    /// <param name="unlockedFrom">What the message says.</param>
    /// <returns>False if the message has to stay unsigned.</returns>
    public bool MaySignEntry(ulong unlockedFrom) => UnknownPast.MaySignEntry(unlockedFrom, Watermarks, _firstVote);

    /// <summary>The key's history, with the positions that a later index rules out.</summary>
    /// <param name="validator">The key's address.</param>
    /// <returns>The history, ordered by position.</returns>
    public ValidatorHistory Export(Address validator) => new(
        validator,
        Fenced,
        [.. _signed.Select(pair => new SignedDuty(pair.Key, pair.Value)).Concat(Passed()).OrderBy(one => one.Duty)]);

    /// <summary>Whether a history names slots so far ahead that importing it would silence the key.</summary>
    /// <param name="history">The history.</param>
    /// <param name="firstUnsigned">The first slot that no key can have signed yet.</param>
    /// <returns>Null if it may be imported.</returns>
    public InterchangeRefusal? RefuseImport(ValidatorHistory history, ulong firstUnsigned) =>
        // A key that sits out has the highest watermarks. One more slot allows for the exporter's clock.
        SigningInterchange.RefuseBeyond(
            history, UnknownPast.SitOut(default, firstUnsigned + 1, inclusionWindow).Flashblocks);

    /// <summary>Adds what the key has signed elsewhere. The key never becomes free to sign more.</summary>
    /// <param name="history">A history that <see cref="RefuseImport"/> accepts.</param>
    /// <param name="firstUnsigned">The first slot that no key can have signed yet.</param>
    public void Import(ValidatorHistory history, ulong firstUnsigned)
    {
        ArgumentNullException.ThrowIfNull(history);

        // Only a running process exports, so a key that has signed elsewhere may have gone on after the export.
        if (Fenced.Max(history.Watermarks) != Fenced || history.Signed.Any(IsNew))
        {
            SetWatermarks(UnknownPast.SitOut(Watermarks, firstUnsigned, inclusionWindow));
            SetWatermarks(Watermarks.Max(Fenced).Max(history.Watermarks));
            _firstVote = null;
        }

        foreach ((Duty duty, Hash256? root) in history.Signed)
        {
            if (!_signed.TryAdd(duty, root) && _signed[duty] != root)
            {
                _signed[duty] = null;
                _parents.Remove(duty.Slot);
            }
        }

        FindNewest();
        RemoveBelowWatermarks();
    }

    /// <summary>The same duty at another index of its chunk, or in another round; null if it has no index.</summary>
    private static Duty? At(in Duty duty, uint index) => duty.Kind switch
    {
        MessageKind.Flashblock => Duty.Flashblock(duty.Slot, duty.Chunk, index),
        MessageKind.FlashblockAttestation => Duty.FlashblockAttestation(duty.Slot, duty.Producer, duty.Chunk, index),
        MessageKind.ChunkAttestation
            when duty.Attestation is AttestationKind.Stored or AttestationKind.Ordered or AttestationKind.Listed =>
            Duty.ChunkAttestation(duty.Slot, duty.Producer, index, duty.Attestation),
        MessageKind.CheckpointAttestation when duty.Attestation.IsPrefix() =>
            Duty.CheckpointAttestation(duty.Slot, PrefixKinds.EndingWith(index)),
        _ => null,
    };

    private static uint IndexOf(in Duty duty) => duty.Kind switch
    {
        MessageKind.ChunkAttestation => duty.Chunk,
        MessageKind.CheckpointAttestation => duty.Attestation.LastChunk(),
        _ => duty.Index,
    };

    private LockRefusal? RefuseVote(Duty vote, Hash256 digest) =>
        (AttestedParents.AllDescendFrom(vote, digest, _signed, _parents, domains)
            ? Promised with { Attested = null }
            : Promised).RefuseVote(vote.Slot);

    private void RecordParent(Duty duty, LockGround? ground)
    {
        if (duty.Kind != MessageKind.CheckpointAttestation)
        {
            return;
        }

        if (duty.Attestation == AttestationKind.Executed && ground is { IsCheckpoint: true, Parent: { } parent })
        {
            _parents[duty.Slot] = parent;
        }

        // The key never votes below its lock or its watermark.
        ulong oldest = Math.Max(Promised.Locked ?? 0, Watermarks.CheckpointAttestations);
        foreach (ulong slot in _parents.Keys.TakeWhile(slot => slot <= oldest).ToArray())
        {
            _parents.Remove(slot);
        }
    }

    /// <summary>The first slot from which the key has certainly not voted, up to another slot.</summary>
    /// <remarks>Only a key with a lock has had records of votes that its watermark can have removed.</remarks>
    private ulong UnvotedFrom(ulong slot) => Math.Max(
        VotedBefore(slot), Promised.Locked is null ? _unknownBefore : Watermarks.CheckpointAttestations);

    /// <summary>Takes watermarks that do not come from this object's own records.</summary>
    private void SetWatermarks(SigningWatermarks watermarks)
    {
        if (watermarks.CheckpointAttestations > Watermarks.CheckpointAttestations)
        {
            _unknownBefore = watermarks.CheckpointAttestations;
        }

        Watermarks = watermarks;
    }

    private void Record(Duty duty, Hash256 digest)
    {
        _signed.Add(duty, digest);
        if (duty == Duty.CheckpointAttestation(duty.Slot, AttestationKind.Locked))
        {
            _firstVote ??= duty.Slot;
        }

        if (At(in duty, 0) is { } first)
        {
            if (_newest.TryGetValue(first, out uint before) && At(in duty, before) is { } passed)
            {
                _signed.Remove(passed);
            }

            _newest[first] = IndexOf(in duty);
        }

        ForgetBefore(duty.Slot);
    }

    /// <summary>A later duty of an old slot is then refused, which costs an attestation and never a stake.</summary>
    private void ForgetBefore(ulong newest)
    {
        if (newest > SlotsKept && newest - SlotsKept > Watermarks.Flashblocks)
        {
            Watermarks = Watermarks.RaisedTo(newest - SlotsKept, Promised.Locked);
            RemoveBelowWatermarks();
        }
    }

    private SignedDuty? Find(Duty duty) =>
        _signed.TryGetValue(duty, out Hash256? root) ? new SignedDuty(duty, root)
        : IsPassed(duty) ? new SignedDuty(duty, findFlashblock(duty))
        : null;

    /// <summary>Finds a recorded view-change message by its digest, since more slots may have lapsed by now.</summary>
    private ulong? SaidOnEntering(ulong slot)
    {
        if (_signed.GetValueOrDefault(Duty.SlotEntry(slot)) is not { } digest)
        {
            return null;
        }

        IEnumerable<Duty> attested = _signed.Keys.Where(duty => duty.Kind == MessageKind.CheckpointAttestation);
        foreach (ulong said in attested.Select(duty => duty.Slot + 1).Append(0UL))
        {
            if (domains.Digest(SignedEntry.StatementOf(slot, said)) == digest)
            {
                return said;
            }
        }

        return null;
    }

    private bool IsNew(SignedDuty signed) =>
        signed.Duty.Slot >= Watermarks.Of(signed.Duty.Kind)
        && (_signed.TryGetValue(signed.Duty, out Hash256? root) ? root != signed.SigningRoot : !IsPassed(signed.Duty));

    /// <summary>Whether a later index of the same series was signed.</summary>
    private bool IsPassed(in Duty duty) =>
        At(in duty, 0) is { } first && _newest.TryGetValue(first, out uint newest) && IndexOf(in duty) < newest;

    /// <summary>Positions without a record, at which an importer must not sign either.</summary>
    private IEnumerable<SignedDuty> Passed()
    {
        foreach ((Duty first, uint newest) in _newest)
        {
            for (uint index = 0; index < newest; index++)
            {
                if (At(in first, index) is { } duty && !_signed.ContainsKey(duty))
                {
                    yield return new SignedDuty(duty, findFlashblock(duty));
                }
            }
        }
    }

    private void FindNewest()
    {
        _newest.Clear();
        foreach (Duty duty in _signed.Keys)
        {
            if (At(in duty, 0) is { } first)
            {
                _newest[first] = Math.Max(IndexOf(in duty), _newest.GetValueOrDefault(first));
            }
        }
    }

    private void RemoveBelowWatermarks()
    {
        _terms.RemoveWhere(slot => slot < Watermarks.Flashblocks);
        ulong? locked = Promised.Locked;
        foreach (Duty duty in _signed.Keys.ToArray())
        {
            if (!Watermarks.Keeps(duty, locked))
            {
                _signed.Remove(duty);
            }
        }

        foreach (Duty first in _newest.Keys.Where(first => first.Slot < Watermarks.Of(first.Kind)).ToArray())
        {
            _newest.Remove(first);
        }
    }
}
