using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Doubles;

/// <summary>An L1 with the rollup contract's rules about checkpoints, without a chain: for simulations. The same seed and the same calls give the same blocks.</summary>
/// <remarks>What is taken back goes into the pool again, as on a real L1. Pure: time comes in, updates come out. Not safe for several threads.</remarks>
public sealed partial class SimulatedL1
{
    private readonly ConsensusTimetable _timetable;
    private SimulatedL1Options _options;
    private readonly Random _random;
    private readonly List<MinedBlock> _blocks = [];
    private readonly List<Pending> _pool = [];
    private readonly Hash256 _genesis;
    private DateTimeOffset _next;
    private ulong _finalized;
    private int _irreversible;
    private uint _fork;

    /// <summary>Starts with its first block at the rollup's genesis.</summary>
    /// <param name="timetable">The rollup's timetable.</param>
    /// <param name="genesisHash">What the first checkpoint names as its parent.</param>
    /// <param name="options">How L1 behaves.</param>
    public SimulatedL1(ConsensusTimetable timetable, in Hash256 genesisHash, SimulatedL1Options options)
    {
        ArgumentNullException.ThrowIfNull(timetable);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxReorgDepth, 1, nameof(options));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.FinalityDepth, options.MaxReorgDepth, nameof(options));
        _timetable = timetable;
        _options = options;
        _genesis = genesisHash;
        _random = new Random(options.Seed);
        _next = timetable.Timing.Genesis;
    }

    /// <summary>From now on blocks come in time and stay, and transactions arrive.</summary>
    public void EndFaults()
    {
        _options = _options with { MissedBlocks = 0, Reorgs = 0, Lost = 0, Delayed = 0, Refused = 0 };
        (IsCongested, IsHalted) = (false, false);
        ProversReturn = ProversReturn < _next ? ProversReturn : _next;
        _disputes.RemoveAll(dispute => !State.Landed.Exists(landed => landed.Header == dispute.Header));
    }

    /// <summary>Whether fees are so high that publications stay in the pool.</summary>
    public bool IsCongested { get; set; }

    /// <summary>Whether L1 makes no blocks.</summary>
    public bool IsHalted { get; set; }

    /// <summary>Blocks before this time have no proof, also those of a reorganisation.</summary>
    public DateTimeOffset ProversReturn { get; set; }

    /// <summary>The checkpoints that are proven.</summary>
    public IEnumerable<CheckpointHeader> Proven =>
        State.Landed.Take((int)State.Proven).Select(static landed => landed.Header);

    /// <summary>The checkpoints whose proof has outlasted its challenge period in a final block.</summary>
    public IEnumerable<CheckpointHeader> Irreversible => Proven.Take(_irreversible);

    /// <summary>The first slot whose checkpoint the next block can still take or prove.</summary>
    public ulong FirstOpen => FirstOpenIn(_timetable.SlotAt(_next) ?? 0);

    /// <summary>How many blocks a reorganisation takes back to reach the oldest deposit that is not final.</summary>
    public int DepositDepth =>
        _blocks.Skip(1).SkipWhile(block => block.After.Inbox.Count == _blocks[0].After.Inbox.Count).Count();

    /// <summary>The slot of the newest checkpoint in a final block; null for none.</summary>
    public ulong? FinalSlot => _finalized > 0 && _blocks[0].After.Landed is [.., var last] ? last.Header.Slot : null;

    /// <summary>The time of the newest final block; null for none.</summary>
    public DateTimeOffset? FinalTime => _finalized > 0 ? _blocks[0].At : null;

    /// <summary>The messages from L1 to L2.</summary>
    public Inbox Inbox => State.Inbox;

    /// <summary>The checkpoints on the chain that came in their window, with their data and without a lock.</summary>
    public IEnumerable<CheckpointHeader> PostedInTime => State.Landed.Select(static landed => landed.Header)
        .Where(header => !State.Late.Contains(header.Hash) && !State.WrongBodies.ContainsKey(header.Hash));

    /// <summary>The called checkpoint for which the next place is reserved; null for none.</summary>
    public CheckpointHeader? Called => State.Call?.Header is { } called && called.Slot >= FirstOpen ? called : null;

    /// <summary>Whether the call has had its window, so that a locked checkpoint can take the place.</summary>
    public bool HasCallLapsed => _blocks is [.., var head] && HasLapsed(State, _timetable.SlotAt(head.At) ?? 0);

    /// <summary>How many calls the chain has.</summary>
    public int Calls => State.Calls;

    /// <summary>Called checkpoints, each with the one that took its place.</summary>
    public IEnumerable<(CheckpointHeader Called, CheckpointHeader PassedBy)> Withheld => State.Withheld;

    /// <summary>When the next block is due.</summary>
    public DateTimeOffset NextBlock => _next;

    /// <summary>The contract's last checkpoint; null where there is none.</summary>
    public (ulong Number, Hash256 PayloadHash, ulong Slot)? Tip => State.Landed.Count == 0
        ? null
        : (State.Landed[^1].Number, State.Landed[^1].Header.Hash, State.Landed[^1].Header.Slot);

    /// <summary>Number of the first checkpoint with bad attestations; null for none, and where a better one could not come late.</summary>
    public ulong? FirstBad => _options.Late.IsPossible ? State.Landed.Find(CanBeInvalidated)?.Number : null;

    private Contract State => _blocks.Count == 0 ? Contract.Empty : _blocks[^1].After;

    /// <summary>Sends a publication.</summary>
    /// <param name="publication">The checkpoint.</param>
    /// <param name="verdict">Whether its attestations hold, which L1 does not look at.</param>
    /// <returns>Whether the pool took it, as far as the sender can tell.</returns>
    public bool Send(CheckpointPublication publication, AttestationVerdict verdict = AttestationVerdict.Valid)
    {
        ArgumentNullException.ThrowIfNull(publication);
        if (_random.NextDouble() < _options.Refused)
        {
            return false;
        }

        bool isKnown = _pool.Exists(pending => pending.Publication?.Header == publication.Header)
            || State.Landed.Any(landed => landed.Header == publication.Header);
        if (!isKnown && _random.NextDouble() >= _options.Lost)
        {
            _pool.Add(new Pending(publication, verdict));
        }

        return true;
    }

    /// <summary>Offers a checkpoint with its lock, which L1 takes also after the window of its slot.</summary>
    /// <param name="publication">The checkpoint.</param>
    /// <param name="namesBlobs">Whether the lock names its blobs, and so can replace a tip.</param>
    public void SendLocked(CheckpointPublication publication, bool namesBlobs)
    {
        ArgumentNullException.ThrowIfNull(publication);
        bool isKnown = _pool.Exists(pending => pending.IsLocked && pending.Publication!.Header == publication.Header)
            || State.Landed.Any(landed => landed.Header == publication.Header && landed.Verdict == AttestationVerdict.Valid);
        if (_options.Late.IsPossible && !isKnown && _random.NextDouble() >= _options.Lost)
        {
            _pool.Add(new Pending(publication, AttestationVerdict.Valid, IsLocked: true) { NamesBlobs = namesBlobs });
        }
    }

    /// <summary>Whether the contract has a checkpoint under a number.</summary>
    /// <param name="number">The number, from 1.</param>
    /// <param name="header">The checkpoint.</param>
    /// <returns>False once it is removed.</returns>
    public bool Has(ulong number, CheckpointHeader header) =>
        At(State, number)?.Header == header;

    /// <summary>Whether a lock belongs in the place of the tip.</summary>
    /// <param name="locked">The lock.</param>
    /// <returns>False for a lock on another parent.</returns>
    public bool GivesWayTo(LockCertificate locked)
    {
        ArgumentNullException.ThrowIfNull(locked);
        return FindRival(State, locked.Checkpoint, locked.Data is not null) is not null;
    }

    /// <summary>Removes a checkpoint with bad attestations in the next block.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>Whether the contract has such a checkpoint, unproven.</returns>
    public bool Invalidate(ulong number)
    {
        bool isThere = State.Landed.Any(landed => landed.Number == number && CanBeInvalidated(landed)) && number > State.Proven;
        if (isThere)
        {
            _pool.Insert(0, new Pending(null, default, number));
        }

        return isThere;
    }

    /// <summary>Has the unproven checkpoints removed in the next block, if their proof window is over.</summary>
    public void Prune()
    {
        if (_blocks is [.., var head] && IsPruneDue(State, _timetable.SlotAt(head.At) ?? 0))
        {
            _pool.Add(new Pending(null, default) { IsPrune = true });
        }
    }

    /// <summary>Calls for a locked checkpoint that has missed its window.</summary>
    /// <param name="locked">The checkpoint.</param>
    public void Call(CheckpointHeader locked) => _pool.Add(new Pending(null, default) { Call = locked });

    /// <summary>Sends a deposit. It gets the next index of the inbox when it is mined.</summary>
    /// <param name="to">Who receives it.</param>
    /// <param name="value">Wei.</param>
    /// <param name="gas">Its gas limit on the L2.</param>
    public void Deposit(Address to, UInt256 value, ulong gas = 100_000) =>
        _pool.Add(new Pending(null, default) { Deposit = new InboxMessage(0, to, to, value, gas, default) });

    /// <summary>The message for which the contract refuses a checkpoint, whenever it is posted.</summary>
    /// <param name="header">The checkpoint.</param>
    /// <param name="parent">Its parent; null for genesis.</param>
    /// <returns>Its index; null for none.</returns>
    public ulong? FindLeftBehind(CheckpointHeader header, CheckpointHeader? parent)
    {
        ArgumentNullException.ThrowIfNull(header);
        return FindLeftBehind(State.Inbox, header, parent);
    }

    /// <summary>Puts other blocks at the times of the newest ones. Their deposits are lost.</summary>
    /// <param name="depth">How many blocks; none of them is final.</param>
    /// <returns>What a follower sees, in order.</returns>
    public ImmutableArray<L1Update> Rewrite(int depth)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(depth, _blocks.Count);
        ImmutableArray<L1Update>.Builder updates = ImmutableArray.CreateBuilder<L1Update>();
        _blocks[^depth..].ForEach(static block => block.Mined.RemoveAll(static sent => sent.Deposit is not null));
        TakeBack(depth, isRewritten: true, updates);
        return updates.ToImmutable();
    }

    /// <summary>Rewrites the newest blocks with a new deposit ahead of theirs, which are mined again.</summary>
    /// <param name="depth">How many blocks; none of them is final.</param>
    /// <param name="deposit">The new one, which gets its index when it is mined.</param>
    /// <returns>What a follower sees, in order.</returns>
    public ImmutableArray<L1Update> Displace(int depth, InboxMessage deposit)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(depth, _blocks.Count);
        ImmutableArray<L1Update>.Builder updates = ImmutableArray.CreateBuilder<L1Update>();
        _pool.Insert(0, new Pending(null, default) { Deposit = deposit });
        TakeBack(depth, isRewritten: true, updates);
        return updates.ToImmutable();
    }

    /// <summary>Makes the blocks that are due.</summary>
    /// <param name="now">The present.</param>
    /// <returns>What a follower sees, in order.</returns>
    public ImmutableArray<L1Update> Advance(DateTimeOffset now)
    {
        ImmutableArray<L1Update>.Builder updates = ImmutableArray.CreateBuilder<L1Update>();
        while (_next <= now)
        {
            DateTimeOffset at = _next;
            _next += _timetable.Timing.L1Slot;
            if (_random.NextDouble() < _options.MissedBlocks || IsHalted)
            {
                continue;
            }

            if (_random.NextDouble() < _options.Reorgs)
            {
                TakeBack(updates);
            }

            Mine(at, updates);
            Finalize(updates);
        }

        return updates.ToImmutable();
    }

    private void TakeBack(ImmutableArray<L1Update>.Builder updates)
    {
        int depth = Math.Min(_random.Next(1, _options.MaxReorgDepth + 1), _blocks.Count - 1);
        if (depth < 1 || _blocks[^(depth + 1)].Id.Number < _finalized)
        {
            return;
        }

        TakeBack(depth, _options.Rewrites > 0 && _random.NextDouble() < _options.Rewrites, updates);
    }

    private void TakeBack(int depth, bool isRewritten, ImmutableArray<L1Update>.Builder updates)
    {
        List<MinedBlock> orphans = _blocks[^depth..];
        foreach (MinedBlock block in orphans)
        {
            _pool.AddRange(isRewritten ? [.. block.Mined, .. block.Dropped] : block.Mined);
        }

        _blocks.RemoveRange(_blocks.Count - depth, depth);
        _fork++;
        updates.Add(new L1Update.Reorged(_blocks[^1].Id));
        if (isRewritten)
        {
            orphans.ForEach(block => Mine(block.At, updates));
        }
    }

    private void Mine(DateTimeOffset at, ImmutableArray<L1Update>.Builder updates)
    {
        L1BlockRef? parent = _blocks.Count == 0 ? null : _blocks[^1].Id;
        ulong number = (parent?.Number ?? 0) + 1;
        Span<byte> name = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(name, number);
        BinaryPrimitives.WriteUInt32BigEndian(name[8..], _fork);
        BinaryPrimitives.WriteInt32BigEndian(name[12..], _options.Seed);
        L1BlockRef id = new(number, Keccak256.Hash(name));
        Contract contract = State;
        List<Pending> mined = [];
        List<Pending> dropped = [];
        ImmutableArray<RollupChange>.Builder changes = ImmutableArray.CreateBuilder<RollupChange>();
        foreach (Pending pending in _pool.ToArray())
        {
            if (_random.NextDouble() < _options.Delayed || (IsCongested && pending.Publication is not null))
            {
                continue;
            }

            switch (Execute(pending, at, ref contract, changes))
            {
                case Execution.Done:
                    _derivable.UnionWith(Derivable(contract).Select(static landed => landed.Header.BlockHash));
                    mined.Add(pending);
                    _pool.Remove(pending);
                    break;
                case Execution.Never:
                    dropped.Add(pending);
                    _pool.Remove(pending);
                    break;
                default:
                    break;
            }
        }

        contract = RollBackDisputed(WithObjection(contract, at), at, changes);
        if (_options.ProveEvery > 0 && at >= ProversReturn && !IsPruneDue(contract, _timetable.SlotAt(at) ?? 0)
            && ProvableThrough(contract) is var through && through >= contract.Proven + (ulong)_options.ProveEvery)
        {
            contract = contract with { Proven = through, Proofs = contract.Proofs.Add((through, at)) };
            changes.Add(new RollupChange.EpochProven(through));
        }

        _blocks.Add(new MinedBlock(id, at, contract, mined, dropped));
        updates.Add(
            new L1Update.Block(id, parent?.Hash ?? Hash256.Zero, at, changes.ToImmutable()) { Inbox = contract.Inbox });
    }

    private Execution Execute(
        Pending pending, DateTimeOffset at, ref Contract contract, ImmutableArray<RollupChange>.Builder changes)
    {
        ulong slot = _timetable.SlotAt(at) ?? 0;
        if (pending.Invalidate is { } invalid)
        {
            if (contract.Landed.Find(landed => landed.Number == invalid && CanBeInvalidated(landed)) is not { } bad || invalid <= contract.Proven)
            {
                return Execution.Never;
            }

            contract = contract with { Landed = contract.Landed.RemoveAll(landed => landed.Number >= invalid) };
            changes.Add(new RollupChange.CheckpointInvalidated(invalid, bad.Header.Hash));
            return Execution.Done;
        }

        if (pending.Deposit is { } deposit)
        {
            deposit = deposit with { Index = contract.Inbox.Count + 1, Timestamp = (ulong)at.ToUnixTimeSeconds() };
            contract = contract with { Inbox = contract.Inbox.Add(deposit) };
            return Execution.Done;
        }

        if (pending.Mends is { } mended)
        {
            return ExecuteMend(mended, pending.Publication!.Header, at, ref contract, changes);
        }

        if (pending.Drop is var (dropped, successor))
        {
            return ExecuteDrop(dropped, successor, slot, ref contract, changes);
        }

        // CheckpointChain.sol, _prunedTips. A publication or a call that reverts takes its prune along.
        if (IsPruneDue(contract, slot))
        {
            int proven = (int)contract.Proven;
            Contract pruned = contract with { Landed = contract.Landed.GetRange(0, proven) };
            int first = changes.Count;
            Execution after = pending.IsPrune ? Execution.Done : Execute(pending, at, ref pruned, changes);
            if (after == Execution.Done)
            {
                contract = pruned;
                changes.Insert(first, new RollupChange.ChainPruned((ulong)proven));
            }

            return after;
        }

        if (pending.IsPrune)
        {
            return Execution.Never;
        }

        if (contract.RolledBack.ContainsKey((pending.Call ?? pending.Publication!.Header).Slot))
        {
            return Execution.Never;
        }

        if (pending.Call is { } called)
        {
            return ExecuteCall(called, slot, ref contract);
        }

        CheckpointHeader header = pending.Publication!.Header;
        if (header.Slot > slot)
        {
            return Execution.NotYet;
        }

        if (pending.IsLocked && FindRival(contract, header, pending.NamesBlobs) is { } rival
            && rival.Number > contract.Proven && rival.Header.Slot <= header.Slot
            && (rival.Header != header || rival.Verdict != AttestationVerdict.Valid))
        {
            Contract without = contract with { Landed = contract.Landed.Remove(rival) };
            Execution execution = Execute(pending, at, ref without, changes);
            if (execution == Execution.Done)
            {
                contract = without;
                changes.Insert(
                    changes.Count - 1, new RollupChange.CheckpointInvalidated(rival.Number, rival.Header.Hash));
            }

            return execution;
        }

        RollupChange.CheckpointLanded? tip = contract.Landed.IsEmpty ? null : contract.Landed[^1];
        bool isOver = pending.IsLocked
            ? header.Slot < FirstOpenIn(slot)
            : slot - header.Slot >= (ulong)_timetable.Timing.InclusionWindow;
        if (isOver || (tip is not null && header.Slot <= tip.Header.Slot))
        {
            return Execution.Never;
        }

        // Its parent may be in the pool behind it.
        if (!Extends(contract, header))
        {
            return Execution.NotYet;
        }

        if (FindLeftBehind(contract.Inbox, header, tip?.Header) is not null)
        {
            return Execution.Never;
        }

        // Rollup.sol, _endCall.
        if (contract.Call is { } call && call.Header != header && call.Header.Parent == header.Parent
            && call.Header.Slot >= FirstOpenIn(slot))
        {
            if (pending.IsLocked ? !HasLapsed(contract, slot) : header.Slot <= call.LastSlot)
            {
                return Execution.NotYet;
            }

            contract = pending.IsLocked
                ? contract with { PassedCalls = contract.PassedCalls + 1 }
                : contract with { Withheld = contract.Withheld.Add((call.Header, header)) };
        }

        RollupChange.CheckpointLanded landed = new((tip?.Number ?? 0) + 1, header, pending.Verdict);
        contract = contract with
        {
            Landed = contract.Landed.Add(landed),
            Late = pending.IsLocked ? contract.Late.Add(header.Hash) : contract.Late,
            Call = null,
            WrongBodies = pending.Verdict == AttestationVerdict.Unreadable
                ? contract.WrongBodies.SetItem(header.Hash, new WrongBody(at))
                : contract.WrongBodies.Remove(header.Hash),
        };
        changes.Add(landed);
        return Execution.Done;
    }

    /// <summary>EvidenceModule.sol, callForCheckpoint.</summary>
    private Execution ExecuteCall(CheckpointHeader called, ulong slot, ref Contract contract)
    {
        if (slot < called.Slot + (ulong)_timetable.Timing.InclusionWindow
            || called.Slot < FirstOpenIn(slot + _options.CallWindow)
            || !Extends(contract, called)
            || contract.Call?.Header == called)
        {
            return Execution.Never;
        }

        contract = contract with { Call = (called, slot + _options.CallWindow), Calls = contract.Calls + 1 };
        return Execution.Done;
    }

    /// <summary>InboxChecks.sol, _checkMessages. It shares no code with the rule that the nodes apply.</summary>
    private ulong? FindLeftBehind(Inbox inbox, CheckpointHeader header, CheckpointHeader? parent)
    {
        if (_options.ForcedAfter is not { } forcedAfter || inbox.CountAt(header.InHash) is not { } count
            || inbox.CountAt(parent?.InHash ?? default) is not { } before || count == inbox.Count || count < before)
        {
            return null;
        }

        ulong next = (_timetable.SlotAt(DateTimeOffset.FromUnixTimeSeconds((long)inbox[count + 1].Timestamp)) ?? 0) + 1;
        ulong gas = 0;
        for (ulong index = before + 1; index <= count + 1; index++)
        {
            gas += inbox[index].GasLimit;
        }

        return (parent?.Slot ?? 0) < next + forcedAfter || count - before >= 64 || gas > 8_000_000 ? null : count + 1;
    }

    private bool HasLapsed(Contract contract, ulong slot) =>
        _options.Contract.HasRemedies && slot > contract.Call?.LastSlot;

    private static RollupChange.CheckpointLanded? At(Contract contract, ulong number) =>
        contract.Landed.ElementAtOrDefault((int)number - 1);

    private ulong FirstOpenIn(ulong slot) => _options.Late.FirstOpen(slot);

    /// <summary>CheckpointChain.sol, _pruneDue.</summary>
    private bool IsPruneDue(Contract contract, ulong slot) =>
        (ulong)contract.Landed.Count > contract.Proven
        && contract.Landed[(int)contract.Proven].Header.Slot < FirstOpenIn(slot);

    private bool Extends(Contract contract, CheckpointHeader header) =>
        header.Parent == (contract.Landed.IsEmpty ? _genesis : contract.Landed[^1].Header.Hash)
        && contract.Inbox.CountAt(header.InHash) is not null;

    /// <summary>The tip of an older contract, if it came without a lock in a slot that one skips.</summary>
    private RollupChange.CheckpointLanded? FindRival(
        Contract contract, CheckpointHeader locked, bool namesBlobs) =>
        !_options.Contract.HasRemedies && contract.Landed is [.., var tip] && tip.Header.Parent == locked.Parent
        && namesBlobs && tip.Header.Slot < locked.Slot && !contract.Late.Contains(tip.Header.Hash)
            ? tip
            : null;

    private static bool CanBeInvalidated(RollupChange.CheckpointLanded landed) =>
        landed.Verdict is AttestationVerdict.Insufficient or AttestationVerdict.Incorrect;

    private ulong ProvableThrough(Contract contract) => contract.Proven + (ulong)Derivable(contract)
        .Skip((int)contract.Proven).TakeWhile(landed => IsEndorsed(contract, landed.Header)).Count();

    private void Finalize(ImmutableArray<L1Update>.Builder updates)
    {
        int final = _blocks.Count - 1 - _options.FinalityDepth;
        if (final >= 0)
        {
            _finalized = _blocks[final].Id.Number;
            updates.Add(new L1Update.Finalized(_blocks[final].Id) { HasVetoes = _options.ChallengePeriod is not null });
            _blocks.RemoveRange(0, final);
            EndChallengePeriods(_blocks[0], updates);
        }
    }

    /// <summary>Periods count by the time of the final block, as in <c>UnchallengedProofs</c>. Nobody vetoes.</summary>
    private void EndChallengePeriods(MinedBlock final, ImmutableArray<L1Update>.Builder updates)
    {
        DateTimeOffset before = final.At - (_options.ChallengePeriod ?? TimeSpan.Zero);
        int through = (int)final.After.Proofs.FindLast(proof => proof.At <= before).To;
        if (through > _irreversible && _options.ChallengePeriod is not null)
        {
            updates.Add(new L1Update.Unchallenged(final.Id, final.After.Landed[through - 1].Header));
        }

        _irreversible = through;
    }

    private enum Execution
    {
        NotYet,
        Done,
        Never,
    }

    private sealed record Pending(CheckpointPublication? Publication, AttestationVerdict Verdict, ulong? Invalidate = null, bool IsLocked = false)
    {
        internal InboxMessage? Deposit { get; init; }

        internal CheckpointHeader? Call { get; init; }

        internal bool NamesBlobs { get; init; }

        internal bool IsPrune { get; init; }

        /// <summary>The number of the checkpoint for which the publication's data is posted again.</summary>
        internal ulong? Mends { get; init; }

        internal (ulong Number, CheckpointHeader Rival)? Drop { get; init; }
    }

    private sealed record MinedBlock(
        L1BlockRef Id, DateTimeOffset At, Contract After, List<Pending> Mined, List<Pending> Dropped);

    private sealed record Contract(ImmutableList<RollupChange.CheckpointLanded> Landed, ulong Proven)
    {
        internal static readonly Contract Empty = new([], 0);

        internal Inbox Inbox { get; init; } = Inbox.Empty;

        internal ImmutableList<(ulong To, DateTimeOffset At)> Proofs { get; init; } = [];

        /// <summary>The first checkpoint of each roll-back, by its slot.</summary>
        internal ImmutableDictionary<ulong, CheckpointHeader> RolledBack { get; init; } = [];

        /// <summary>The checkpoints whose last posting had a wrong body, by their hashes.</summary>
        internal ImmutableDictionary<Hash256, WrongBody> WrongBodies { get; init; } = [];

        internal int Drops { get; init; }

        internal int PassedCalls { get; init; }

        internal ImmutableHashSet<Hash256> Late { get; init; } = [];

        internal (CheckpointHeader Header, ulong LastSlot)? Call { get; init; }

        internal int Calls { get; init; }

        internal ImmutableList<(CheckpointHeader, CheckpointHeader)> Withheld { get; init; } = [];
    }
}
