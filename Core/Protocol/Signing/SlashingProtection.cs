using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Protocol.Signing;

/// <summary>What one key has signed, and so what it may still sign. Not thread-safe.</summary>
/// <remarks>
/// The caller stores <see cref="Records"/> and <see cref="Watermarks"/> by a conditional write before the key signs.
/// After a failed write it calls <see cref="Load"/> with what is stored. A proposer's flashblocks have no records: it
/// takes a term for the slot, and a log with one entry for each position decides about them from then on.
/// </remarks>
/// <param name="domains">The rollup's signing domains.</param>
/// <param name="inclusionWindow">Slots in which a checkpoint may be posted, from 1.</param>
public sealed class SlashingProtection(SigningDomains domains, int inclusionWindow)
{
    /// <summary>Slots that are remembered below the newest one; older duties are refused by watermark.</summary>
    private const ulong SlotsKept = 4;

    /// <summary>Sign-offs that are remembered of a key that locks nothing. No backlog has more.</summary>
    private const int SignOffsKept = (int)BacklogRules.MostSlots;

    private readonly Dictionary<Duty, Hash256?> _signed = [];

    private readonly SortedSet<ulong> _terms = [];

    // Flashblocks, their attestations, prefixes, batches and lists are signed in order. The newest index of a series
    // rules out all earlier ones, which therefore need no records. The key is the duty at index 0.
    private readonly Dictionary<Duty, uint> _newest = [];

    /// <summary>The digest at each remembered position; null where it is unknown.</summary>
    public IReadOnlyDictionary<Duty, Hash256?> Records => _signed;

    /// <summary>The slots below which the key signs nothing.</summary>
    public SigningWatermarks Watermarks { get; private set; }

    /// <summary>Whether the rollup has certified batches.</summary>
    internal bool SignsBatches { get; init; }

    /// <summary>The slots in which a log decides about the key's flashblocks.</summary>
    public IReadOnlySet<ulong> Terms => _terms;

    /// <summary>The watermarks for a reader without the logs: it signs no flashblock in the slots of terms.</summary>
    public SigningWatermarks Fenced =>
        Watermarks with { Flashblocks = Math.Max(Watermarks.Flashblocks, _terms.Count == 0 ? 0 : _terms.Max + 1) };

    /// <summary>Its newest vote, commit and skip.</summary>
    internal VotingState Voting { get; private set; } = VotingState.New;

    /// <summary>One more than the slot of the key's newest lock vote; 0 for none.</summary>
    internal ulong LockedBefore => NewestLockOf(_signed.Keys) + 1 ?? 0;

    private IEnumerable<SignedDuty> VotingRecords => new[] { Voting.Voted, Voting.Committed }.OfType<Statement>()
        .Select(statement => new SignedDuty(statement.Duty, domains.Digest(statement)));

    /// <summary>The watermark of entries says which slots the key has left, and so does a skip.</summary>
    private SigningWatermarks Exported =>
        Fenced with { SlotEntries = Math.Max(Fenced.SlotEntries, Voting.SkippedBefore) };

    /// <summary>The slot of the newest lock vote among some positions; null for none.</summary>
    internal static ulong? NewestLockOf(IEnumerable<Duty> signed) => signed
        .Where(static duty => duty is { Kind: MessageKind.CheckpointAttestation, Attestation: AttestationKind.Locked })
        .Max(static duty => (ulong?)duty.Slot);

    /// <summary>Replaces the state with what is stored.</summary>
    /// <param name="watermarks">The stored watermarks.</param>
    /// <param name="records">The stored records.</param>
    /// <param name="signFrom">
    /// The first slot that the key cannot have signed without a record; 0 for no such gap.
    /// </param>
    /// <param name="terms">The stored terms.</param>
    /// <param name="voting">
    /// The stored votes; null for a new key, and for one that has signed by the lock protocol.
    /// </param>
    internal void Load(
        SigningWatermarks watermarks,
        IEnumerable<SignedDuty> records,
        ulong signFrom,
        IEnumerable<ulong>? terms = null,
        VotingState? voting = null)
    {
        _signed.Clear();
        foreach ((Duty duty, Hash256? root) in records)
        {
            _signed[duty] = root;
        }

        // What a key has signed by the lock protocol could contradict a sign-off or a lock vote in the same slots.
        ulong unknown = Math.Max(
            _signed.Keys.Select(static duty => duty.Slot + 1).DefaultIfEmpty().Max(),
            watermarks.CheckpointAttestations);
        Voting = voting ?? (unknown == 0 ? VotingState.New : VotingState.New.AsUsed() with { UnknownBefore = unknown });
        Watermarks = watermarks;
        SitOut(signFrom);
        _terms.Clear();
        _terms.UnionWith(terms?.Where(slot => slot >= Watermarks.Flashblocks) ?? []);
        FindNewest();
    }

    /// <summary>Keeps what the voting rules have decided. If they find its past unknown, the key sits out.</summary>
    internal void Keep(VotingState decided)
    {
        SitOut(decided.UnknownBefore > Voting.UnknownBefore ? decided.UnknownBefore : 0);
        Voting = decided;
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
    /// <returns>The decision.</returns>
    public ProtectionOutcome Decide(Duty duty, Hash256 digest)
    {
        SignedDuty? existing = Find(duty);

        // A recorded lock vote is not new, and must be able to complete its lock whatever the watermark is.
        if (existing?.SigningRoot == digest && duty == Duty.CheckpointAttestation(duty.Slot, AttestationKind.Locked))
        {
            return new ProtectionOutcome.Repeated();
        }

        switch (SigningRules.Decide(duty, digest, Fenced.Of(duty.Kind), existing))
        {
            case SigningDecision.Sign:
                Record(duty, digest);
                return new ProtectionOutcome.Recorded();
            case SigningDecision.SameAgain:
                return new ProtectionOutcome.Repeated();
            case SigningDecision.WouldEquivocate conflict:
                // After a takeover a flashblock is published again whose successors are attested. A batch that a
                // quorum has signed without this member is overtaken in the same way.
                return new ProtectionOutcome.Refused(
                    conflict.Message, IsOvertaken: duty.Kind != MessageKind.Flashblock && IsPassed(duty));
            case SigningDecision.BelowWatermark below:
                return new ProtectionOutcome.Refused(
                    below.Message, IsOvertaken: AttestsExecution(duty) && duty.Slot < LockedBefore);
            default:
                throw new InvalidOperationException("A decision of an unknown kind.");
        }
    }

    /// <summary>Whether all that the key has signed off after a slot is among some checkpoints.</summary>
    /// <remarks>An older contract slashes a lock vote for what another sign-off of the key has passed.</remarks>
    internal bool HasSignedOffOnly(ulong after, IEnumerable<CheckpointHeader> chain) => _signed.All(
        one => one.Key.Kind != MessageKind.CheckpointAttestation || one.Key.Slot <= after
            || chain.Any(header => one.Value == domains.Digest(new Statement(one.Key, header.Hash))));

    /// <summary>The key's history, with the positions that a later index rules out.</summary>
    /// <param name="validator">The key's address.</param>
    /// <returns>The history, ordered by position.</returns>
    public ValidatorHistory Export(Address validator) => new(
        validator,
        Exported,
        [
            .. _signed.Select(pair => new SignedDuty(pair.Key, pair.Value)).Concat(Passed()).Concat(VotingRecords)
                .OrderBy(one => one.Duty),
        ]);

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
        if (Exported.Max(history.Watermarks) != Exported || history.Signed.Any(IsNew))
        {
            SitOut(firstUnsigned);
            Watermarks = Watermarks.Max(Fenced).Max(history.Watermarks);
        }

        foreach ((Duty duty, Hash256? root) in history.Signed.Where(static signed => !IsOfView(signed.Duty)))
        {
            if (!_signed.TryAdd(duty, root) && _signed[duty] != root)
            {
                _signed[duty] = null;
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

    private static bool IsOfView(in Duty duty) => duty.Attestation is AttestationKind.Vote or AttestationKind.Commit;

    private static bool AttestsExecution(Duty duty) => duty is { Kind: MessageKind.FlashblockAttestation }
        or { Kind: MessageKind.ChunkAttestation, Attestation: AttestationKind.Executed };

    private void SitOut(ulong signFrom)
    {
        Watermarks = UnknownPast.SitOut(Watermarks, signFrom, inclusionWindow);
        Voting = Voting with { UnknownBefore = Math.Max(Voting.UnknownBefore, signFrom) };
    }

    private void Record(Duty duty, Hash256 digest)
    {
        _signed.Add(duty, digest);

        if (At(in duty, 0) is { } first)
        {
            if (_newest.TryGetValue(first, out uint before) && At(in duty, before) is { } passed)
            {
                _signed.Remove(passed);
            }

            _newest[first] = IndexOf(in duty);
        }

        ForgetBefore(duty.Slot);
        ForgetAttestationsBefore(duty);
    }

    /// <summary>Replaces the attestations of locked slots by a watermark, once the key attests a later slot.</summary>
    /// <remarks>
    /// They would be most of the records, and all records are stored again several times a second. A running member
    /// attests no older slot anyway, and a locked slot needs no attestation repeated after a restart.
    /// </remarks>
    private void ForgetAttestationsBefore(Duty newest)
    {
        ulong slot = Math.Min(newest.Slot, LockedBefore);
        bool isOfFlashblock = newest.Kind == MessageKind.FlashblockAttestation;

        // Batches share the watermark of chunks, and outlive their slot.
        if (!AttestsExecution(newest) || slot <= Watermarks.Of(newest.Kind) || (SignsBatches && !isOfFlashblock))
        {
            return;
        }

        Watermarks = isOfFlashblock
            ? Watermarks with { FlashblockAttestations = slot }
            : Watermarks with { ChunkAttestations = slot };
        RemoveBelowWatermarks();
    }

    /// <summary>A later duty of an old slot is then refused, which costs an attestation and never a stake.</summary>
    private void ForgetBefore(ulong newest)
    {
        if (newest > SlotsKept && newest - SlotsKept > Watermarks.Flashblocks)
        {
            // A slot is signed off once it is closed, however late that is.
            ulong open = Math.Max(
                NewestLockOf(_signed.Keys) ?? 0,
                _signed.Keys.Where(static duty => duty.Kind == MessageKind.CheckpointAttestation)
                    .Select(static duty => duty.Slot).OrderDescending().ElementAtOrDefault(SignOffsKept));
            Watermarks = Watermarks.RaisedTo(newest - SlotsKept, open);
            RemoveBelowWatermarks();
        }
    }

    private SignedDuty? Find(Duty duty) =>
        _signed.TryGetValue(duty, out Hash256? root) ? new SignedDuty(duty, root)
        : IsPassed(duty) ? new SignedDuty(duty, null)
        : null;

    private bool IsNew(SignedDuty signed) => IsOfView(signed.Duty)
        ? signed.Duty.Slot >= Voting.UnknownBefore && !VotingRecords.Contains(signed)
        : signed.Duty.Slot >= Watermarks.Of(signed.Duty.Kind)
            && (_signed.TryGetValue(signed.Duty, out Hash256? root)
                ? root != signed.SigningRoot
                : !IsPassed(signed.Duty));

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
                    yield return new SignedDuty(duty, null);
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
        ulong? locked = NewestLockOf(_signed.Keys);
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
