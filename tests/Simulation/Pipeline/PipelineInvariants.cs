using System.Collections.Immutable;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Pipeline;

/// <summary>The rules of the design that always hold, fed by signers, replicas and L1, and asked after every step.</summary>
public sealed class PipelineInvariants
{
    private static readonly string Removed = new DropReason.Removed().Message;

    private readonly SimulatedPipeline _pipeline;
    private readonly Dictionary<Duty, Hash256> _lists = [];
    private readonly Dictionary<Hash256, int> _accepted = [];
    private readonly Dictionary<int, Watcher> _watchers = [];
    private readonly Dictionary<ulong, Hash256> _final = [];
    private readonly Dictionary<ulong, CheckpointHeader> _locked = [];

    // Locks that came while the keys had forgotten their votes. They bind nobody, but L1 may rule them out too.
    private readonly List<CheckpointHeader> _unbound = [];

    // Locks that came after their window, from a committee with more than f traitors and restored keys.
    private readonly HashSet<Hash256> _late = [];
    private readonly Dictionary<Hash256, CheckpointHeader> _parents = [];
    private readonly Dictionary<int, List<ReplicaEvent>> _events = [];
    private ulong? _forgottenThrough;
    private string? _broken;

    internal PipelineInvariants(SimulatedPipeline pipeline)
    {
        _pipeline = pipeline;
        Judge = new EvidenceJudge(pipeline.Settings.Domains, pipeline.Genesis.Timing.MaxChunksPerSlot);
    }

    /// <summary>Transactions that a replica has accepted.</summary>
    public IReadOnlyCollection<Hash256> Accepted => _accepted.Keys;

    /// <summary>How many signatures left validators' keys, the same one again included.</summary>
    public long Signatures { get; private set; }

    /// <summary>How many status changes broke a promise, with a reason.</summary>
    public long Broken { get; private set; }

    /// <summary>How many chunks the replicas have executed, each counted in each replica.</summary>
    public long Executed { get; private set; }

    /// <summary>Largest distance in blocks of a reorganisation that a replica went through.</summary>
    public int LongestReorg { get; private set; }

    /// <summary>A validator that signs past its ledger in this scenario, so that its signatures prove nothing against the product.</summary>
    public ISet<Address> Misbehaving { get; } = new HashSet<Address>();

    internal EvidenceJudge Judge { get; }

    /// <summary>How many forged checkpoints leave out a message that is due.</summary>
    internal int Censoring { get; set; }

    /// <summary>The forged checkpoints whose chunk has a false list of transactions or a false running hash.</summary>
    internal HashSet<Hash256> Misdescribed { get; } = [];

    /// <summary>The newest slot in which a key has voted to lock.</summary>
    internal ulong NewestLockVote { get; private set; }

    /// <summary>Whether no lock may break. A forgotten checkpoint can land until L1 has a later one for good.</summary>
    private bool LocksHold => _pipeline.Late.IsPossible && _forgottenThrough is null;

    internal IReadOnlyList<ReplicaEvent> EventsOf(int silo) => _events.TryGetValue(silo, out List<ReplicaEvent>? events) ? events : [];

    internal void OnAccepted(int silo, Hash256 transaction) => _accepted.TryAdd(transaction, silo);

    /// <summary>Rules 1 and 8: a key signs one thing at a position, and nothing that costs stake.</summary>
    internal void OnSigned(Address validator, Duty duty, Hash256 digest)
    {
        Signatures++;
        NewestLockVote = Math.Max(NewestLockVote, duty.Attestation == AttestationKind.Locked ? duty.Slot : 0);
        _broken ??= Judge.Add(validator, duty, digest);
    }

    internal void OnSent(SimulatedMessage message)
    {
        if ((message.Argument(0) as CheckpointProposal ?? message.Argument(1) as CheckpointProposal) is { } proposal)
        {
            Judge.Learn(proposal.Header);
        }
    }

    /// <summary>All nodes lose their data: their transactions are gone, and every key forgets its lock.</summary>
    internal void ForgetPromises()
    {
        Check();
        _accepted.Clear();
        _locked.Clear();
        _unbound.Clear();
        _forgottenThrough = _pipeline.Timetable.FirstUnsignedSlotAt(_pipeline.Now);
    }

    /// <summary>Rule 2: no checkpoint on L1 without a quorum.</summary>
    internal AttestationVerdict OnPublished(CheckpointPublication publication)
    {
        if (_pipeline.Replaced?.Invoke(publication) is { } replaced)
        {
            return replaced;
        }

        Committee committee = _pipeline.CommitteeOf(publication.Header.Slot);
        CertificateCheck? check = publication.Certificate?.Check(_pipeline.Settings.Domains, committee);
        if (check is not CertificateCheck.Valid || publication.Certificate!.CheckpointHash != publication.Header.Hash)
        {
            Break($"2: the checkpoint of slot {publication.Header.Slot} was posted without a quorum: {check?.ToString() ?? "no certificate"}");
        }

        if (publication.Chunks.Length != publication.Header.Chunks
            || CheckpointHeader.HashOfChunks([.. publication.Chunks.Select(chunk => chunk.Header.Hash)]) != publication.Header.ChunksHash
            || publication.Chunks.Any(chunk => chunk.Bodies is null && !chunk.Header.Transactions.IsEmpty))
        {
            Break($"5: the checkpoint of slot {publication.Header.Slot} was posted with other chunks than its header names, or without their transactions: {publication.Chunks.Length} of {publication.Header.Chunks}, "
                + $"without transactions: {string.Join(' ', publication.Chunks.Where(chunk => chunk.Bodies is null).Select(chunk => chunk.Header.Index))}");
        }

        CheckDeposits(publication);
        CheckDescribed(publication.Header);
        return _pipeline.Mishaps.Wrong.HasWrongBody(publication.Header.Slot)
            ? AttestationVerdict.Unreadable
            : AttestationVerdict.Valid;
    }

    /// <summary>Rule 7: nobody can derive a chunk whose header does not describe its block.</summary>
    private void CheckDescribed(CheckpointHeader checkpoint)
    {
        if (Misdescribed.Contains(checkpoint.Hash))
        {
            Break($"7: the checkpoint of slot {checkpoint.Slot} has a chunk with a false header");
        }
    }

    /// <summary>Rule 7: a slot begins with the messages that end at its running hash, or nobody derives it.</summary>
    private void CheckDeposits(CheckpointPublication publication)
    {
        Inbox inbox = _pipeline.Chain.Inbox;
        if (publication.Chunks is [{ Bodies: { } bodies } first, ..]
            && inbox.CountAt(publication.Header.InHash) is { } end)
        {
            int count = bodies.Count(static raw => raw.Span is [(byte)TransactionType.Deposit, ..]);
            if ((ulong)count > end || !inbox.Transactions(end - (ulong)count, end).Select(static one => one.Hash)
                .SequenceEqual(first.Header.Transactions.Take(count)))
            {
                Break($"7: the checkpoint of slot {publication.Header.Slot} has other deposits than L1");
            }
        }
    }

    internal void Unwatch(int silo)
    {
        _watchers.Remove(silo, out Watcher? former);
        former?.Subscription.Dispose();
    }

    internal void Watch(int silo)
    {
        long? after = _watchers.TryGetValue(silo, out Watcher? former) ? former.Last : null;
        former?.Subscription.Dispose();
        ReplicaNode replica = _pipeline.Replica(silo);
        switch (replica.Events.Subscribe(after, capacity: 65_536))
        {
            case Subscribing.Subscribed subscribed:
                _watchers[silo] = new Watcher(silo, replica, subscribed.Subscription, former);
                break;
            case Subscribing.TooOld old:
                // The journal was written anew just before the end: what is not settled is told from its beginning.
                former?.Levels.Clear();
                Subscribing again = replica.Events.Subscribe(old.Oldest, capacity: 65_536);
                _watchers[silo] = new Watcher(silo, replica, ((Subscribing.Subscribed)again).Subscription, former);
                break;
            default:
                Break($"the replica of silo {silo} takes no reader");
                break;
        }
    }

    /// <summary>After every step: null where everything holds.</summary>
    internal string? Check()
    {
        foreach (Watcher watcher in _watchers.Values)
        {
            while (watcher.Subscription.Reader.TryRead(out ReplicaEvent? happened))
            {
                watcher.Last = happened.Sequence;
                if (_pipeline.Setup.KeepsLog)
                {
                    Keep(watcher.Silo, happened);
                }

                Take(watcher, happened);
            }
        }

        return _broken;
    }

    /// <summary>At the end of every scenario.</summary>
    internal void CheckNow()
    {
        Check();
        _broken ??= Judge.CheckAgainst(_pipeline.Chain, locksBind: _pipeline.Late.IsPossible);
        CheckL1();
        foreach (Watcher watcher in _watchers.Values)
        {
            if (watcher.Replica.Completion.IsFaulted)
            {
                Break($"the replica of silo {watcher.Silo} stopped: {watcher.Replica.Completion.Exception!.InnerException}");
            }
        }

        if (_broken is not null)
        {
            _pipeline.Context.Break("pipeline", _broken);
        }
    }

    /// <summary>Whether every accepted transaction is on L1, dropped with a reason, or waits behind a nonce that was never accepted.</summary>
    internal bool HasSettled() => _accepted.All(accepted => StandingOf(accepted.Key, accepted.Value) is "settled" or "dropped" or "queued");

    /// <summary>Rules 3, 4, 5 and 7 when everything is quiet.</summary>
    internal void CheckEnd()
    {
        foreach ((Hash256 transaction, int silo) in _accepted)
        {
            if (StandingOf(transaction, silo) is "lost" or "open")
            {
                ReplicaNode replica = _pipeline.Replica(silo);
                string steps = string.Join(" > ", replica.FindReport(in transaction)?.History.Select(static step => $"{step.Status.GetType().Name} {step.At:mm:ss.fff}") ?? []);
                Break($"4: transaction {transaction}, accepted by silo {silo}, is {StandingOf(transaction, silo)}: {steps}; in the pool {replica.Pool.Status(in transaction)}");
            }
        }

        foreach ((int silo, ReplicaNode replica) in _pipeline.Replicas)
        {
            if (replica.View.Latest.Proposal?.Header is { } head && _pipeline.Chain.Inbox.CountAt(head.InHash) is null)
            {
                Break($"5: silo {silo} builds in slot {head.Slot} on a deposit that L1 does not have");
            }
        }

        CheckL1();
    }

    private string StandingOf(Hash256 transaction, int silo)
    {
        ReplicaNode replica = _pipeline.Replica(silo);
        return replica.FindReport(in transaction)?.Status switch
        {
            TransactionStatus.Checkpointed or TransactionStatus.Proven or TransactionStatus.Finalized => "settled",

            // Nobody here takes one out of a pool: a defect did.
            TransactionStatus.Dropped { Reason: var reason } when reason == Removed => "lost",
            TransactionStatus.Dropped => "dropped",
            null => replica.View.FindTransaction(in transaction) is not null ? "settled" : "lost",
            TransactionStatus.Pending when !replica.Pool.TryGet(in transaction, out _) => "lost",
            TransactionStatus.Pending when replica.Pool.Counts.Pending == 0 => "queued",
            _ => "open",
        };
    }

    private void Keep(int silo, ReplicaEvent happened)
    {
        if (!_events.TryGetValue(silo, out List<ReplicaEvent>? events))
        {
            _events.Add(silo, events = []);
        }

        events.Add(happened);
    }

    internal void Break(string what) => _broken ??= what;

    private void Take(Watcher watcher, ReplicaEvent happened)
    {
        switch (happened)
        {
            case ReplicaEvent.StatusChanged { Change: var change }:
                Take(watcher, change);
                break;
            case ReplicaEvent.FlashblockShown { Flashblock.Payload: var shown }
                when !Misbehaving.Contains(shown.Producer) && _pipeline.SignsBeforeJournal(shown.Producer):
                OnSigned(shown.Producer, shown.Statement.Duty, _pipeline.Settings.Domains.Digest(shown.Statement));
                break;
            case ReplicaEvent.TipMoved { Tip: Tip.Checkpointed, To: { Number: > 0 } tip }
                when !_pipeline.Chain.WasDerivable(tip.Hash):
                Break($"7: silo {watcher.Silo} calls block {tip.Number} checkpointed, and L1 lacks its data");
                break;
            case ReplicaEvent.TipMoved { Tip: Tip.Finalized } moved:
                if (!_pipeline.Chain.Irreversible.Any(proven => proven.BlockHash == moved.To.Hash))
                {
                    Break($"4: silo {watcher.Silo} calls block {moved.To.Number} finalized, and L1 can remove it");
                }

                // Rule 7: what is final is the same everywhere, for ever.
                if (_final.TryGetValue(moved.To.Number, out Hash256 known) && known != moved.To.Hash)
                {
                    Break($"7: two replicas have different final blocks {moved.To.Number}: {known} and {moved.To.Hash} in silo {watcher.Silo}");
                }

                _final[moved.To.Number] = moved.To.Hash;
                if (_forgottenThrough is { } forgotten && _pipeline.Chain.FinalSlot >= forgotten)
                {
                    _forgottenThrough = null;
                }

                break;
            case ReplicaEvent.CheckpointLocked { Certificate.Checkpoint: var locked }:
                // Rule 8: a slot has one lock, and L1 has nothing else of the slot.
                if (_locked.TryGetValue(locked.Slot, out CheckpointHeader? other) && other != locked)
                {
                    Break($"8: slot {locked.Slot} is locked twice: {other.Hash} and {locked.Hash} in silo {watcher.Silo}");
                }

                if (other is null && _pipeline.Now > _pipeline.Timetable.InclusionEnd(locked.Slot)
                    && _pipeline.Mishaps.ExceedsFaults(locked.Slot))
                {
                    _late.Add(locked.Hash);
                }

                if (_forgottenThrough is null)
                {
                    _locked[locked.Slot] = locked;
                }
                else
                {
                    _unbound.Add(locked);
                }

                _parents[locked.Hash] = locked;
                CheckDescribed(locked);
                CheckPostable(locked);
                break;
            case ReplicaEvent.CheckpointLanded { Skipped: null, Header: var landed }
                when _locked.TryGetValue(landed.Slot, out CheckpointHeader? held) && held != landed:
                Break($"8: L1 has {landed.Hash} of slot {landed.Slot}, where {held.Hash} is locked");
                break;
            case ReplicaEvent.CheckpointLanded { Header: var landed }:
                _parents[landed.Hash] = landed;
                break;
            case ReplicaEvent.ChunkExecuted executed:
                Executed++;
                CheckExecutedOnce(watcher, executed.Block);
                Take(watcher, executed.Block);
                if (_pipeline.Setup.Defect == PlantedDefect.ReorgLosesTransactions)
                {
                    watcher.Transactions[executed.Block.Hash] = [.. executed.Block.Transactions.Select(transaction => transaction.Hash)];
                }

                break;
            case ReplicaEvent.Pruned pruned:
                LongestReorg = Math.Max(LongestReorg, pruned.Blocks.Length);
                foreach (BlockId block in pruned.Blocks)
                {
                    if (_final.TryGetValue(block.Number, out Hash256 final) && final == block.Hash)
                    {
                        Break($"5: silo {watcher.Silo} gave up block {block.Number} of slot {pruned.Slot}, which is final: {pruned.Reason}");
                    }
                }

                if (_pipeline.Setup.Defect == PlantedDefect.ReorgLosesTransactions)
                {
                    Lose(watcher, pruned);
                }

                break;
            case ReplicaEvent.EvidenceFound { Evidence: var evidence } when evidence.Verify(_pipeline.Settings.Domains) is EvidenceVerdict.Proven proven:
                if (!Misbehaving.Contains(proven.Offender))
                {
                    Break($"1: evidence against {proven.Offender}, which is honest: {proven.Offence} {evidence.Position}");
                }

                break;
            default:
                break;
        }
    }

    /// <summary>Rule 4: a status goes back only with a reason.</summary>
    private void Take(Watcher watcher, StatusChange change)
    {
        if (change.Broken is { } reason && watcher.Locked.Remove(change.Transaction, out ulong slot) && LocksHold
            && !MayBreak(_locked.Values.Concat(_unbound).Where(held => held.Slot >= slot).MinBy(held => held.Slot)))
        {
            Break($"8: in silo {watcher.Silo} transaction {change.Transaction} was locked, and is given up: {reason}");
        }
        else if (change.Status is TransactionStatus.Locked locked)
        {
            watcher.Locked[change.Transaction] = locked.Place.Slot;
        }
        else
        {
            watcher.Locked.Remove(change.Transaction);
        }

        if (change.Status is TransactionStatus.Ordered { List.Header: var list } && !Misbehaving.Contains(list.Producer)
            && !_lists.TryAdd(list.Statement.Duty, list.Hash) && _lists[list.Statement.Duty] != list.Hash)
        {
            Break($"9: two lists are accepted as {list.Statement.Duty}");
        }

        int before = watcher.Levels.GetValueOrDefault(change.Transaction);
        int now = change.Status.Level;
        if (now < before && change.Broken is null && !(change.Status is TransactionStatus.Dropped && before <= 1))
        {
            Break($"4: in silo {watcher.Silo} transaction {change.Transaction} went back from level {before} to {now} ({change.Status}) without a reason");
        }

        if (change.Broken is not null)
        {
            Broken++;
        }

        watcher.Levels[change.Transaction] = now;
    }

    /// <summary>Rule 4: however many batches hold a transaction, the chain has it once.</summary>
    private void CheckExecutedOnce(Watcher watcher, ExecutedBlock block)
    {
        if (_pipeline.Setup.Batches is not null && !block.Transactions.IsEmpty
            && watcher.Replica.View.Recent.SelectMany(recent => recent.Transactions).CountBy(transaction => transaction.Hash).FirstOrDefault(count => count.Value > 1) is { Value: > 1 } twice)
        {
            Break($"4: silo {watcher.Silo} has executed {twice.Key} twice");
        }
    }

    /// <summary>Rule 6: a sealed chunk is the concatenation of its flashblocks.</summary>
    private void Take(Watcher watcher, ExecutedBlock block)
    {
        if (block.Proposal?.Header is not { } header || Misbehaving.Contains(header.Producer))
        {
            return;
        }

        ImmutableArray<Protocol.Flashblocks.Flashblock> flashblocks = watcher.Replica.FindFlashblocks(header.Slot, header.Index);
        if (flashblocks.IsDefaultOrEmpty || !flashblocks[^1].Payload.IsLast || flashblocks[^1].Payload.Producer != header.Producer)
        {
            return;
        }

        // The committee seals the last chunk of a closed slot at the newest flashblock that has reached it.
        if (block.Proposal.Signature == default && flashblocks.Any(one => one.Payload.Diff.BlockHash == block.Hash))
        {
            return;
        }

        int count = flashblocks.Sum(flashblock => flashblock.Payload.Diff.Transactions.Length);
        if (flashblocks[^1].Payload.Diff.BlockHash != block.Hash || count != block.Transactions.Length)
        {
            Break($"6: chunk {header.Index} of slot {header.Slot} is not the concatenation of its flashblocks in silo {watcher.Silo}");
        }
    }

    /// <summary>Rule 5: L1 has a checkpoint once, and what replicas call checkpointed is on it.</summary>
    private void CheckL1()
    {
        List<CheckpointHeader> landed = [];
        foreach (RollupChange change in _pipeline.L1.Blocks.SelectMany(static block => block.Changes))
        {
            // A mend reports checkpoints again under their numbers.
            int kept = change switch
            {
                RollupChange.CheckpointLanded one => (int)one.Number - 1,
                RollupChange.CheckpointInvalidated removed => (int)removed.Number - 1,
                RollupChange.ChainPruned pruned => (int)pruned.ProvenNumber,
                _ => landed.Count,
            };
            landed.RemoveRange(kept, landed.Count - kept);
            if (change is RollupChange.CheckpointLanded { Header: var header })
            {
                if (landed.Contains(header))
                {
                    Break($"5: the checkpoint of slot {header.Slot} is on L1 twice");
                }

                landed.Add(header);
            }
        }

        ulong newest = landed.LastOrDefault()?.Slot ?? 0;

        // Rule 8: L1 passes nothing by that a quorum has locked.
        foreach ((ulong slot, CheckpointHeader locked) in _locked)
        {
            CheckPostable(locked);
            if (slot < newest && !landed.Contains(locked) && LocksHold && !MayBreak(locked))
            {
                Break($"8: the checkpoint of slot {slot} was locked, and L1 has gone on without it to slot {newest}");
            }
        }
    }

    /// <summary>Rule 8: the rule of forced inclusion keeps nothing from L1 that is locked.</summary>
    private void CheckPostable(CheckpointHeader locked)
    {
        if (_parents.TryGetValue(locked.Parent, out CheckpointHeader? parent)
            && _pipeline.Chain.FindLeftBehind(locked, parent) is { } message)
        {
            Break($"8: the locked checkpoint of slot {locked.Slot} is unpostable: it omits forced message {message}");
        }
    }

    /// <summary>Whether L1 overrides a lock, or it has formed while voting rule 11 may have been giving it up.</summary>
    /// <remarks>More than f members can say that they have forgotten a slot, although their votes still count.</remarks>
    private bool MayBreak(CheckpointHeader? locked) => IsRuledOut(locked)
        || (locked is not null && _late.Contains(locked.Hash)
            && !_locked.Values.Any(child => child.Parent == locked.Hash));

    /// <summary>Whether L1 overrides a lock: it lacks its deposits, has expired, or was rolled back.</summary>
    private bool IsRuledOut(CheckpointHeader? locked) =>
        locked is not null && !_pipeline.Chain.Proven.Contains(locked)
        && (_pipeline.Chain.Inbox.CountAt(locked.InHash) is null || locked.Slot < _pipeline.Chain.FirstOpen
            || _pipeline.Chain.WasRolledBack(locked.Slot) || IsRuledOut(_parents.GetValueOrDefault(locked.Parent)));

    private static void Lose(Watcher watcher, ReplicaEvent.Pruned pruned)
    {
        foreach (BlockId block in pruned.Blocks)
        {
            if (watcher.Transactions.TryGetValue(block.Hash, out ImmutableArray<Hash256> transactions))
            {
                foreach (Hash256 transaction in transactions)
                {
                    watcher.Replica.Pool.Remove(transaction);
                }
            }
        }
    }

    private sealed class Watcher(int silo, ReplicaNode replica, EventSubscription subscription, Watcher? former)
    {
        public int Silo => silo;

        public ReplicaNode Replica => replica;

        public EventSubscription Subscription => subscription;

        public long? Last { get; set; } = former?.Last;

        /// <summary>What the silo has told of each transaction, over its lives.</summary>
        public Dictionary<Hash256, int> Levels { get; } = former?.Levels ?? [];

        /// <summary>The slots of the transactions that it has shown as locked.</summary>
        public Dictionary<Hash256, ulong> Locked { get; } = former?.Locked ?? [];

        public Dictionary<Hash256, ImmutableArray<Hash256>> Transactions { get; } = former?.Transactions ?? [];
    }
}
