using System.Collections.Immutable;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using static Cloud.Protocol.Voting.ChainStanding;

namespace Cloud.Replica.ForkChoice;

/// <summary>The state of each unsettled checkpoint: certified, final, locked, or ruled out by L1.</summary>
/// <remarks>It knows headers only, and not whether their chunks are here.</remarks>
internal sealed class KnownCheckpoints(L1View l1, ChainOptions options)
{
    private readonly SortedDictionary<ulong, LockCertificate> _locks = [];

    // Unsettled checkpoints that L1 has had, or whose lock has expired. What builds on one shares its fate.
    private readonly Dictionary<Hash256, CheckpointHeader> _former = [];

    // Expired locks, with the L1 block that ended each: the block that replaces it must be able to end them again.
    private readonly List<(LockCertificate Lock, ulong L1Block)> _expired = [];

    // Slots of checkpoints whose deposits a settled L1 block has displaced.
    private readonly HashSet<ulong> _displaced = [];

    // Slots whose committee L1 has drawn anew. A lock that is good for the new one still counts.
    private readonly HashSet<ulong> _voided = [];

    // What such a committee has adopted of an earlier epoch. A sound committee's certificate for it still counts.
    private readonly HashSet<CheckpointHeader> _disowned = [];

    // The node asks for these after each flashblock, so they are kept until an input changes the chain.
    private readonly Dictionary<Hash256, bool> _ruledOut = [];
    private Dictionary<Hash256, CheckpointHeader>? _anchored;
    private Dictionary<Hash256, CheckpointHeader>? _named;

    /// <summary>The certified proposals that are not below a locked or settled checkpoint.</summary>
    internal CertifiedViews Views { get; private set; } = CertifiedViews.None;

    /// <summary>The locks, oldest first.</summary>
    internal IEnumerable<LockCertificate> Locks => _locks.Values;

    /// <summary>The locks that decide the chain. A lock binds only if L1 takes it late.</summary>
    internal IEnumerable<LockCertificate> BindingLocks => l1.PostsLate ? Locks : [];

    /// <summary>The checkpoints of the newest certified proposal's chain, newest first.</summary>
    internal IEnumerable<CheckpointHeader> Certified => Lineage(Views.Newest?.Proposal.Head ?? default);

    /// <summary>The checkpoints of the newest final proposal's chain above the locked ones, newest first.</summary>
    internal IEnumerable<CheckpointHeader> Final =>
        Lineage(Views.NewestCommit?.Proposal.Head ?? default).TakeWhile(header => !Anchored.ContainsKey(header.Hash));

    /// <summary>The closed checkpoints that are neither locked nor settled, oldest first.</summary>
    internal IEnumerable<CheckpointHeader> Closed => Views.NewestCommit?.Proposal is { } final
        ? Final.Where(header => header.Slot < final.Next.Slot && !IsLocked(header)
            && (l1.Has(header.Hash) || !(IsRuledOut(header.Hash) || IsGivenUp(header, Views.Newest)))).Reverse()
        : [];

    /// <summary>
    /// Messages of earlier slots are needless: they are below a lock or a settled checkpoint, or expired.
    /// </summary>
    /// <remarks>The margin keeps an expired view until every member counts it as skipped by its own clock.</remarks>
    internal ulong NeededFrom => Anchored.Values.Select(static header => header.Slot).Append(l1.Settled.Slot ?? 0)
        .Append(l1.PostableFrom - Math.Min(l1.PostableFrom, 2 * ConsensusTimetable.LateSlots)).Max();

    /// <summary>The newest checkpoint that is on L1, or whose lock binds.</summary>
    internal Landmark Anchor => BindingLocks.Select(static held => held.Checkpoint)
        .LastOrDefault(header => header.Slot >= l1.Tip.NextSlot && !IsRuledOut(header.Hash)) is { } locked
        ? Landmark.Of(locked)
        : l1.Tip;

    /// <summary>L1's tip, if it is a prefix that a lock can replace.</summary>
    /// <remarks>
    /// Earlier releases could post the first chunks of a slot beside its lock. L1 takes the lock in the place of such
    /// a prefix, until a proof or a child makes the prefix stay.
    /// </remarks>
    internal LandedCheckpoint? OpenPrefix => l1.Prefix is { } tip && !IsLocked(tip.Header) ? tip : null;

    /// <summary>The number of that prefix while such a lock is here.</summary>
    internal ulong? Overruled => OpenPrefix is { Header: var prefix } open && LockedHeaders
        .Any(rival => rival.Parent == prefix.Parent && rival.Slot >= prefix.Slot && !IsLost(rival))
        ? open.Number
        : null;

    private IEnumerable<CheckpointHeader> LockedHeaders => Locks.Select(static held => held.Checkpoint);

    /// <summary>The locked checkpoints that descend from the settled one through locked ones, by their hash.</summary>
    private Dictionary<Hash256, CheckpointHeader> Anchored => _anchored ??= FindAnchored();

    /// <summary>The checkpoints that are locked or on L1, by their hash.</summary>
    private Dictionary<Hash256, CheckpointHeader> Named => _named ??= LockedHeaders
        .Concat(l1.Sound.Select(static landed => landed.Header))
        .DistinctBy(static header => header.Hash).ToDictionary(static header => header.Hash);

    /// <summary>The lock of a slot that is not settled; null for none.</summary>
    internal LockCertificate? FindLock(ulong slot) => _locks.GetValueOrDefault(slot);

    internal bool IsLocked(CheckpointHeader header) => FindLock(header.Slot)?.Checkpoint == header;

    /// <summary>Whether a lock that L1 can still take is known for a slot or a later one.</summary>
    internal bool HasLockFrom(ulong slot) =>
        LockedHeaders.Any(header => header.Slot >= Math.Max(slot, l1.LockedFrom) && !IsRuledOut(header.Hash));

    /// <summary>How far the locks are here; null while the node is behind L1, which may have them all.</summary>
    internal LockCoverage? FindLockCoverage()
    {
        ulong from = (Anchored.Values.Max(static header => (ulong?)header.Slot) ?? l1.Settled.Slot) + 1 ?? 0;
        return l1.Missing is null ? new LockCoverage(from, HasLockFrom(from)) : null;
    }

    /// <summary>
    /// Whether a checkpoint cannot be lost, neither by coming late nor where L1 reorganises: it and all below it are
    /// locked, or deep in L1. Where L1 takes nothing late, that makes no difference.
    /// </summary>
    /// <param name="checkpoint">Hash of its header; zero for the chain's start.</param>
    internal bool IsHeld(in Hash256 checkpoint) =>
        !l1.PostsLate || checkpoint == l1.Settled.CheckpointHash || Anchored.ContainsKey(checkpoint);

    /// <summary>The header of a checkpoint that is certified, locked or on L1; null for another.</summary>
    internal CheckpointHeader? FindHeader(Hash256 checkpoint) =>
        Views.FindHeader(checkpoint) ?? Named.GetValueOrDefault(checkpoint);

    /// <summary>The last block of such a checkpoint, or of the settled one; null for another.</summary>
    internal Hash256? FindLastBlock(Hash256 checkpoint) =>
        checkpoint == l1.Settled.CheckpointHash ? l1.Settled.Block.Hash : FindHeader(checkpoint)?.BlockHash;

    /// <summary>The last block of a proposal's chain; null if it has no chunk, and its base is unknown.</summary>
    internal Hash256? FindLastBlock(Proposal proposal) =>
        proposal.Checkpoints.LastOrDefault()?.BlockHash ?? FindLastBlock(proposal.Base);

    /// <summary>The checkpoint of a slot: L1's, or else the locked one, or else the certified one.</summary>
    internal CheckpointHeader? FindOfSlot(ulong slot) =>
        l1.Sound.LastOrDefault(landed => landed.Header.Slot == slot)?.Header
        ?? FindLock(slot)?.Checkpoint
        ?? Certified.FirstOrDefault(header => header.Slot == slot);

    /// <summary>A checkpoint and its ancestors above the settled one, as far as their headers are known.</summary>
    internal IEnumerable<CheckpointHeader> Lineage(Hash256 head)
    {
        for (CheckpointHeader? header = FindHeader(head);
            header is not null && !(header.Slot <= l1.Settled.Slot);
            header = FindHeader(header.Parent))
        {
            yield return header;
        }
    }

    internal CheckpointHeader? FindFirstAbove(Landmark below, Hash256 head) =>
        Lineage(head).TakeWhile(header => header.Slot >= below.NextSlot).LastOrDefault();

    /// <summary>The checkpoints that members can sign off, oldest first.</summary>
    /// <param name="recent">The first slot in which a sign-off of a locked one counts for a member's record.</param>
    internal ImmutableArray<ClosedCheckpoint> FindSignable(ulong recent) =>
    [
        .. LockedHeaders.TakeLast(1).Where(header => header.Slot >= recent && Views.FindHeader(header.Hash) is not null)
            .Select(header => new ClosedCheckpoint(header, PassedBy(header)) { IsLocked = true }),
        .. Closed.Select(header => new ClosedCheckpoint(header, PassedBy(header))
        {
            AwaitsLock = IsHeld(header.Parent),
            UnpostedParent = FindUnpostedParent(header),
        }),
    ];

    // What L1 rules out.

    /// <summary>Whether L1 can never take a checkpoint, or has gone beyond it. False where that is not known.</summary>
    internal bool IsRuledOut(Hash256 checkpoint)
    {
        (Landmark tip, ulong next) = (l1.Tip, l1.NextBlock);
        List<Hash256> asked = [];
        bool isRuledOut;
        for (Hash256 at = checkpoint; !_ruledOut.TryGetValue(at, out isRuledOut);)
        {
            asked.Add(at);
            CheckpointHeader? header = FindHeader(at) ?? _former.GetValueOrDefault(at);
            isRuledOut = at != tip.Hash && (header is null
                ? at == l1.Settled.CheckpointHash || HasExpired(at)
                : header.Slot < tip.NextSlot || IsLost(header)
                    || (header.FirstBlock <= next && header.Parent != tip.Hash));
            if (isRuledOut || header is null || at == tip.Hash)
            {
                break;
            }

            at = header.Parent;
        }

        asked.ForEach(hash => _ruledOut[hash] = isRuledOut);
        return isRuledOut;
    }

    /// <summary>Whether L1 rules out all that is known of a chain above a checkpoint.</summary>
    /// <remarks>Its head alone does not tell: a node that was away can lack the certificates of sound slots.</remarks>
    internal bool IsRuledOutAbove(Landmark below, Hash256 head) =>
        IsRuledOut(head) && IsRuledOut(FindFirstAbove(below, head)?.Hash ?? head);

    /// <summary>Whether L1 can never take a checkpoint, whatever it builds on.</summary>
    internal bool IsLost(CheckpointHeader header) => l1.IsClosed(header.Slot) || _displaced.Contains(header.Slot)
        || ((_voided.Contains(header.Slot) || IsDisowned(header)) && !IsLocked(header));

    /// <summary>Finds a locked or certified checkpoint whose deposits a settled block has displaced.</summary>
    /// <param name="firstChunkOf">The executed first chunk of a checkpoint; null where it is not here.</param>
    /// <returns>What to give to <see cref="ChainTips.Displace"/>; null for none.</returns>
    internal BreakReason.DepositsReorged? FindDisplaced(Func<CheckpointHeader, ChunkHeader?> firstChunkOf) =>
        l1.SettledState is { } settled
        && FirstBeyond(settled.Inbox).FirstOrDefault(header => IsDisplacedIn(settled.Inbox, header, firstChunkOf))
            is { } found
            ? new BreakReason.DepositsReorged(found.Slot, settled.Block)
            : null;

    /// <summary>Finds one that L1 can neither take nor rule out, because its inbox is too short.</summary>
    /// <remarks>A message that is only late has had until a settled block closed the checkpoint's window.</remarks>
    /// <param name="inbox">The inbox at L1's head.</param>
    /// <param name="firstChunkOf">The executed first chunk of a checkpoint; null where it is not here.</param>
    internal CheckpointHeader? FindAwaitingDeposit(Inbox inbox, Func<CheckpointHeader, ChunkHeader?> firstChunkOf) =>
        l1.SettledState is { } settled
            ? FirstBeyond(inbox).FirstOrDefault(header => header.Slot < settled.LandsFrom && !IsRuledOut(header.Hash)
                && settled.Inbox.CountAt(header.InHash) is null && !IsDisplacedIn(inbox, header, firstChunkOf))
            : null;

    // Changes. Only ChainTips makes them, and it then chooses the chain anew.

    /// <summary>Adds a proposal's certificate, and drops the locks that a final proposal has given up.</summary>
    internal ChainOutcome Add(ViewCertificate certificate)
    {
        if (certificate.View.Slot < NeededFrom)
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver);
        }

        if (!Views.Lacks(certificate))
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate);
        }

        Views = Views.With(certificate);
        foreach (CheckpointHeader passed in LockedHeaders.Where(IsPassed).ToArray())
        {
            _locks.Remove(passed.Slot);
        }

        return ChainOutcome.Accepted.Instance;
    }

    /// <summary>Adds a lock. At the limit the oldest one goes, if it is not above the slot that L1 has.</summary>
    internal ChainOutcome Add(LockCertificate certificate, long limit, ulong? checkpointedSlot)
    {
        ulong slot = certificate.Checkpoint.Slot;
        if (slot <= l1.Settled.Slot || IsPassed(certificate.Checkpoint))
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.SlotOver);
        }

        if (_locks.ContainsKey(slot))
        {
            return new ChainOutcome.Ignored(ChainIgnoreReason.Duplicate);
        }

        if (_locks.Count >= limit)
        {
            // Those on L1 are remembered only in case that L1 takes them back.
            ulong oldest = _locks.First().Key;
            if (!(oldest <= checkpointedSlot))
            {
                return new ChainOutcome.LimitReached(nameof(ChainOptions.MaxProposals));
            }

            _locks.Remove(oldest);
        }

        _locks.Add(slot, certificate);
        return ChainOutcome.Accepted.Instance;
    }

    /// <summary>Keeps a header that has landed, in case that L1 removes it.</summary>
    internal void Remember(CheckpointHeader header) => _former[header.Hash] = header;

    internal void Displace(ulong slot) => _displaced.Add(slot);

    internal void Void(CheckpointHeader checkpoint, bool isAdopted)
    {
        Remember(checkpoint);
        _ = isAdopted ? _disowned.Add(checkpoint) : _voided.Add(checkpoint.Slot);
    }

    /// <summary>The locks that L1 no longer takes.</summary>
    /// <remarks>That of a proven checkpoint stays until it settles, because the later locks stand on it.</remarks>
    internal LockCertificate[] FindExpired() =>
    [
        .. Locks.TakeWhile(held => held.Checkpoint.Slot < l1.LockedFrom)
            .Where(held => !l1.Landed.Any(one => one.ProvenIn is not null && one.Header == held.Checkpoint)),
    ];

    internal void Expire(LockCertificate expired, ulong l1Block)
    {
        _locks.Remove(expired.Checkpoint.Slot);
        _expired.Add((expired, l1Block));
        Remember(expired.Checkpoint);
    }

    /// <summary>Takes back the expiries of the L1 blocks above one.</summary>
    internal void RewindExpiries(ulong l1Block)
    {
        foreach ((LockCertificate expired, _) in _expired.Where(one => one.L1Block > l1Block))
        {
            _locks.TryAdd(expired.Checkpoint.Slot, expired);
        }

        _expired.RemoveAll(one => one.L1Block > l1Block);
    }

    internal void ForgetSettled()
    {
        ulong? settled = l1.Settled.Slot;
        while (_locks.Count > 0 && _locks.First().Key is var oldest && oldest <= settled)
        {
            _locks.Remove(oldest);
        }

        _displaced.RemoveWhere(displaced => displaced <= settled);
        _voided.RemoveWhere(voided => voided <= settled);
        _disowned.RemoveWhere(header => header.Slot <= settled);
        foreach (CheckpointHeader old in _former.Values.Where(header => header.Slot <= settled).ToArray())
        {
            _former.Remove(old.Hash);
        }

        _expired.RemoveAll(one => one.Lock.Checkpoint.Slot <= settled);
    }

    internal void ForgetNeedlessViews()
    {
        ulong needed = NeededFrom;
        Views = Views.Without(known => known.View.Slot < needed);
    }

    /// <summary>Clears the cached answers, which also depend on L1's view.</summary>
    internal void ForgetDerived()
    {
        (_anchored, _named) = (null, null);
        _ruledOut.Clear();
    }

    private Dictionary<Hash256, CheckpointHeader> FindAnchored()
    {
        Dictionary<Hash256, CheckpointHeader> anchored = [];
        foreach (CheckpointHeader header in LockedHeaders)
        {
            if (header.Parent == l1.Settled.CheckpointHash || anchored.ContainsKey(header.Parent))
            {
                anchored.Add(header.Hash, header);
            }
        }

        return anchored;
    }

    /// <summary>Whether a final proposal has given up a locked checkpoint (rule 11).</summary>
    private bool IsPassed(CheckpointHeader locked) => IsGivenUp(locked, Views.NewestCommit);

    private bool IsGivenUp(CheckpointHeader checkpoint, ViewCertificate? by)
    {
        if (by?.Proposal is not { } later || later.Next.Slot <= checkpoint.Slot)
        {
            return false;
        }

        // That chain's newest checkpoint up to the slot. It is not known below a gap.
        Hash256 at = later.Head;
        while (FindHeader(at) is { } header && header.Slot > checkpoint.Slot)
        {
            at = header.Parent;
        }

        return at != checkpoint.Hash && (at == l1.Settled.CheckpointHash || FindHeader(at) is not null);
    }

    /// <summary>The slots between a checkpoint and its parent. On an unknown parent, it may pass any slot.</summary>
    /// <remarks>
    /// Until an expiry has settled, a reorganisation can bring a lock back, so nothing has lapsed. An expiry after the
    /// checkpoint's votes was no reason for them, and with short epochs there is always an unsettled one.
    /// </remarks>
    private SkippedSlots PassedBy(CheckpointHeader header)
    {
        bool isFirst = header.Parent == l1.Settled.CheckpointHash;
        if ((isFirst ? l1.SettledTip.NextSlot : FindHeader(header.Parent)?.Slot + 1) is not { } from)
        {
            return new SkippedSlots(0, header.Slot, default);
        }

        ulong voted = Views.All.FirstOrDefault(known => known.Proposal.Checkpoints.Contains(header))?.View.Slot ?? 0;
        ulong expired = Math.Min(l1.LockedFrom, options.Late.FirstOpen(Math.Max(voted, header.Slot) + 1));
        bool mayComeBack = from < expired && l1.SettledState?.LockedFrom < expired;
        LapsedSlots lapsed = l1.PostsLate ? l1.LapsedBefore(header.Slot) : new LapsedSlots(0, header.Slot);
        return new SkippedSlots(from, header.Slot, mayComeBack ? default : lapsed);
    }

    /// <summary>Whether a checkpoint whose header is forgotten has expired, as a proposal on top of it shows.</summary>
    private bool HasExpired(Hash256 checkpoint) =>
        Views.All.Any(known => known.Proposal.Base == checkpoint && known.Proposal.Previous?.Slot < l1.PostableFrom);

    private bool IsDisowned(CheckpointHeader header) =>
        _disowned.Contains(header) && !Views.All.Any(known => known.Proposal.Checkpoints.Contains(header));

    /// <summary>The slot of a checkpoint's parent if L1 lacks that one, and replaces a body only at its tip.</summary>
    private ulong? FindUnpostedParent(CheckpointHeader header) =>
        options is { BacklogSlots: > 0, AwaitsParent: true }
        && FindHeader(header.Parent)?.Slot is { } slot && slot >= l1.Tip.NextSlot
            ? slot
            : null;

    /// <summary>The locked or certified checkpoints whose messages an inbox lacks, but not their parent's.</summary>
    private IEnumerable<CheckpointHeader> FirstBeyond(Inbox inbox) => !l1.PostsLate
        ? []
        : LockedHeaders.Concat(Certified)
            .Where(header => inbox.CountAt(header.InHash) is null && !_displaced.Contains(header.Slot)
                && FindInHashBefore(header) is { } before && inbox.CountAt(before) is not null);

    private Hash256? FindInHashBefore(CheckpointHeader header) =>
        header.Parent == l1.Settled.CheckpointHash ? l1.Settled.InHash : FindHeader(header.Parent)?.InHash;

    private bool IsDisplacedIn(
        Inbox inbox, CheckpointHeader header, Func<CheckpointHeader, ChunkHeader?> firstChunkOf) =>
        FindInHashBefore(header) is { } before
        && DisplacedDeposits.Exist(inbox, before, header.InHash, firstChunkOf(header)?.Transactions);
}
