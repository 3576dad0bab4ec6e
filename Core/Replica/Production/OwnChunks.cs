using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;
using Cloud.Replica.Attestation;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;
using Cloud.Replica.Options;

namespace Cloud.Replica.Production;

/// <summary>What this process proposes: on which block a slot is built, how a chunk goes on after a restart, and chunks that are built but not signed yet.</summary>
internal sealed class OwnChunks(
    BlockTree tree,
    PendingChunks pending,
    L1Inbox inbox,
    CheckpointBook checkpoints,
    IChainStorage storage,
    BlockRules rules,
    ProposerFees fees,
    Timetable timetable,
    ReplicaOptions options,
    SigningContext context,
    RunAheadGuard? postable,
    bool runsAhead,
    AcceptedOrder? order,
    RunningSlot running)
{
    /// <summary>Final slots without a lock stay in memory, and are given up if they never get one.</summary>
    internal const int MaxUnlockedSlots = 8;

    private static readonly int MaxFlashblocks = ProposalLimits.Default.MaxFlashblocksPerChunk;

    private readonly Dictionary<Hash256, Built> _built = [];
    private readonly Dictionary<(ulong Slot, uint Chunk), FlashblockPayload> _intended = [];

    /// <summary>Remembers what will be signed: after a crash it is signed again, and nothing else at its place.</summary>
    internal void Intend(FlashblockPayload payload)
    {
        _intended[(payload.Slot, payload.Chunk)] = payload;
        foreach ((ulong Slot, uint Chunk) old in _intended.Keys.Where(key => key.Slot + 2 < payload.Slot).ToArray())
        {
            _intended.Remove(old);
        }
    }

    /// <summary>The chunk's newest flashblock is shown: nothing is left to be signed again.</summary>
    internal void Shown(ulong slot, uint chunk) => _intended.Remove((slot, chunk));

    internal bool IsIntended(FlashblockPayload payload) => _intended.GetValueOrDefault((payload.Slot, payload.Chunk))?.Hash == payload.Hash;

    /// <summary>What a chunk is built from; both null where its deposits have to be waited for.</summary>
    internal (BuildOutcome? Refusal, BuildPlan? Plan) Prepare(
        BuildRequest request, ulong? sealable, DateTimeOffset now)
    {
        if (rules.FindObstacle(request.Slot) is { } obstacle)
        {
            return (new BuildOutcome.CannotResume(obstacle), null);
        }

        // The parent was chosen in an earlier turn. The place must still be free, because the first flashblock cannot
        // be signed again.
        if (request.Beginning is { } beginning
            && (request.Parent != tree.Head.Hash || (beginning.AdoptsOpen && sealable < request.Slot)
                || FindAwaited(request.Slot, sealable is not null, now) is not null))
        {
            return (BuildOutcome.TooFewTransactions.Instance, null);
        }

        if (pending.FindParent(request.Parent) is not { } parent)
        {
            return (new BuildOutcome.ParentUnavailable(request.Parent), null);
        }

        PendingSession? session = pending.Find(request.Slot, request.Index) is { } open && open.ParentHash == request.Parent ? open : null;
        PendingBlock? emitted = session?.Block;
        FlashblockPayload? intended = FindIntended(request, emitted);
        ImmutableArray<Transaction> again = intended is null ? [] : TransactionsOf(intended);
        if (emitted is null)
        {
            session = intended is null ? null : new PendingSession(new Flashblock(context, intended, default));
        }

        OwnSlot? first = request.Index == 0 ? running.Begin(request.Slot, parent.Hash, now) : null;
        if (session is not null)
        {
            // A resumed chunk is signed already.
            first?.TrySign();
        }

        if (ChooseDeposits(request, parent, session, emitted?.Transactions ?? again) is not var (deposits, inHash))
        {
            return (null, null);
        }

        Address feeRecipient = session?.Base.FeeRecipient ?? request.FeeRecipient;
        Bytes extraData = session?.Base.ExtraData ?? fees.ExtraDataAfter(parent);
        ChunkLimits used = parent.UsedInSlot(request.Slot);
        ChunkLimits share = rules.In(request.Slot).ShareAfter(in used, request.ChunksLeft);

        // A slot's first chunk has room for any one transaction, because only new slots let older blocks settle.
        ulong room = Math.Max(tree.Memory.GasRoom, request.Index == 0 ? options.MaxTransactionGas : 0);
        share = share with { Gas = Math.Min(share.Gas, room) };
        DateTimeOffset earliest = request.Deadline - timetable.Consensus.Timing.Chunk;
        DateTimeOffset begun = emitted is null
            ? now
            : DateTimeOffset.FromUnixTimeMilliseconds((long)emitted.Flashblocks[0].Payload.EmittedAt) - timetable.Budgets.FlashblockInterval;
        ChunkPlan chunk = new()
        {
            Parent = parent.State,
            Context = rules.ContextOf(
                parent.Header, parent.Hash, request.Slot, request.Index, in feeRecipient,
                pending.HashesAbove(parent.Hash, parent.Header.Number), extraData) with
            {
                Deposits = deposits,
                Pace = rules.PaceAfter(request.Slot, parent.Slot, parent.Used),
            },
            Limits = order?.Widen(request.Slot, share, rules.In(request.Slot).LimitsAfter(in used), now) ?? share,
            Schedule = timetable.Flashblocks(begun > earliest ? begun : earliest, request.Deadline, request.Index == 0),
            MaxTransactionGas = options.MaxTransactionGas,
            FlashblockSpacing = SpacingIn(timetable),
            MaxFlashblocks = MaxFlashblocks,
            MinTransactions = request.MinTransactions,
        };
        chunk = rules.KeepPostable(chunk, pending.TransactionsOf(request.Slot, parent.Hash), request.ChunksLeft);
        ImmutableArray<EmittedFlashblock>.Builder before = ImmutableArray.CreateBuilder<EmittedFlashblock>();
        if (emitted is not null)
        {
            int from = 0;
            for (int i = 0; i < emitted.Flashblocks.Length; i++)
            {
                FlashblockPayload payload = emitted.Flashblocks[i].Payload;
                before.Add(new EmittedFlashblock([.. emitted.Transactions.AsSpan(from..emitted.Counts[i])], payload.Diff.BlockHash, payload.IsLast));
                from = emitted.Counts[i];
            }
        }

        if (intended is not null)
        {
            before.Add(new EmittedFlashblock(again, intended.Diff.BlockHash, intended.IsLast));
        }

        chunk = order?.Apply(chunk, request.Slot, before) ?? chunk;
        return (null, new BuildPlan(chunk, before.ToImmutable(), intended, emitted?.Flashblocks[^1].Payload.Hash ?? default, used, inHash, first));
    }

    /// <summary>Keeps a chunk that is built, until it is signed.</summary>
    internal BuildOutcome Seal(BuildRequest request, BuildPlan plan, BuiltChunk chunk)
    {
        // One that is gone on with may have been shown as a whole: then others stand on the state that its flashblocks gave, and what was computed again is another fork.
        IStateLayer computed = pending.Find(request.Slot, request.Index) is { IsBroken: false, Block: { IsComplete: true } shown } && shown.Hash == chunk.Block.Hash ? shown.State : chunk.State;
        if (storage.Seal(computed, chunk.Block.Header.Number) is not { } state)
        {
            return new BuildOutcome.ParentUnavailable(request.Parent);
        }

        ChunkHeader header = new(
            request.Slot,
            request.Producer,
            request.Index,
            request.IsLast,
            plan.InHash,
            chunk.Block.Header,
            [.. chunk.Block.Transactions.Select(transaction => transaction.Hash)]);
        ChunkLimits used = new(plan.UsedBelow.Gas + chunk.Used.Gas, plan.UsedBelow.Transactions + chunk.Used.Transactions, plan.UsedBelow.Data + chunk.Used.Data);
        _built[chunk.Block.Hash] = new Built(chunk, state, used);
        return new BuildOutcome.Sealed(header, chunk.Block.Hash, rules.In(request.Slot).IsSlotFull(in used));
    }

    /// <summary>A chunk that was built here, with its signature; null for another one.</summary>
    internal ExecutedBlock? FindBuilt(ChunkProposal proposal, in Hash256 blockHash)
    {
        if (!_built.TryGetValue(blockHash, out Built? built))
        {
            return null;
        }

        BuiltChunk chunk = built.Chunk;
        return new ExecutedBlock
        {
            Header = chunk.Block.Header,
            Hash = blockHash,
            Proposal = new ChunkProposal(proposal.Context, proposal.Header, proposal.Signature, [.. chunk.Block.Transactions.Select(transaction => transaction.Raw)]),
            Transactions = chunk.Block.Transactions,
            Receipts = chunk.Receipts,
            State = built.State,
            Changes = chunk.Changes,
            Used = chunk.Used,
            UsedInSlot = built.UsedInSlot,
        };
    }

    internal void ForgetBuiltThrough(ulong number)
    {
        foreach (Hash256 old in _built.Where(entry => entry.Value.Chunk.Block.Header.Number <= number).Select(entry => entry.Key).ToArray())
        {
            _built.Remove(old);
        }
    }

    /// <summary>Chooses the block that a slot is built on, where the chain is known well enough.</summary>
    internal ParentChoice ChooseParent(ulong slot, bool isSealable, DateTimeOffset now)
    {
        running.Own = running.Own?.Slot == slot ? null : running.Own;
        ParentChoice choice = FindParent(slot, isSealable, now);
        return choice is ParentChoice.Chosen chosen
            && postable?.CheckOwn(slot, chosen.Slot, pending.FindParent(chosen.Block.Hash)?.InHash) is { } stop
                ? new ParentChoice.WaitsForL1(stop)
                : choice;
    }

    private ParentChoice FindParent(ulong slot, bool isSealable, DateTimeOffset now)
    {
        ExecutedBlock head = tree.Head;
        ulong? headSlot = head.Slot ?? tree.Tips.Restart.Slot;
        if (headSlot >= slot)
        {
            return new ParentChoice.SlotTaken(headSlot.Value);
        }

        if (rules.FindObstacle(slot) is { } obstacle)
        {
            return new ParentChoice.NotSynced(obstacle);
        }

        // Where the chain runs ahead of L1, a lock is as good as L1.
        int limit = runsAhead ? MaxUnlockedSlots
            : timetable.Consensus.Timing.Profile == TimingProfile.Sequential ? 0 : 1;
        ulong locked = tree.Tips.Bound.Number;
        int openSlots = !runsAhead
            ? tree.Tips.UnpublishedSlots
            : tree.Chain.Where(block => block.Number > locked).Select(static block => block.Slot).Distinct().Count();
        if (openSlots > limit)
        {
            return new ParentChoice.TooDeep(openSlots, limit);
        }

        if (FindAwaited(slot, isSealable, now) is { } awaited)
        {
            return awaited;
        }

        (Hash256 checkpoint, bool isExpected) = checkpoints.EndingWith(head);
        return new ParentChoice.Chosen(head.Id, headSlot, checkpoint, isExpected, tree.Tips.FirstSkipped);
    }

    /// <summary>An earlier slot's chunk on the head, beside which a slot must not begin yet.</summary>
    private ParentChoice.ChunkOpen? FindAwaited(ulong slot, bool isSealable, DateTimeOffset now)
    {
        // Flashblocks are no parent, since their proposer may never sign the chunk. Nothing is built beside them
        // either, until the nodes have had the time to seal it. The seal ends that wait once the slot is skipped.
        // A first flashblock counts before it is executed, since its proposer's silo has shown it.
        Hash256 head = tree.Head.Hash;
        if (pending.StandingOn(head).FirstOrDefault(
            one => !one.IsBroken && (one.Block is not null || one.IsExecuting || one.Queue.Count > 0)
                && !tree.Tips.IsOver(one.Slot))
            is { } open)
        {
            ConsensusTimetable times = isSealable ? timetable.Consensus : timetable.Consensus.BetweenOperators;
            return open.Slot < slot && now - timetable.Budgets.OrphanTolerance <= times.ReceiveDeadline(open.Slot)
                ? new(open.Slot, open.Chunk)
                : null;
        }

        // What was about to be signed when the process ended may be signed: its slot comes first, and goes on with it.
        return _intended.Values.FirstOrDefault(own => own.Slot < slot && own.Base?.ParentHash == head) is { } intended
            && now <= timetable.Deadlines(intended.Slot).Orphaned
                ? new(intended.Slot, intended.Chunk)
                : null;
    }

    /// <summary>The chunk under construction on the head, as it is if it ends at its newest flashblock.</summary>
    /// <returns>The chunk, which nobody has signed; null for none.</returns>
    internal ChunkProposal? FindOpen()
    {
        // Nobody would vote for a chunk after a slot's last, or for other deposits than L1 shows and demands now.
        ExecutedBlock head = tree.Head;
        if (FindShown() is not { } open || pending.Find(open.Slot, open.Chunk) is not { } session
            || (open.Chunk > 0 && head.Proposal is { Header.IsLast: true })
            || pending.InHashOf(session) is not { } inHash
            || !inbox.Allows(head.Slot ?? tree.Tips.Restart.Slot, tree.InHashOf(head), open.Chunk, inHash))
        {
            return null;
        }

        ChunkHeader header = new(
            open.Slot, open.Flashblocks[0].Payload.Producer, open.Chunk, isLast: false, inHash, open.Header,
            [.. open.Transactions.Select(static one => one.Hash)]);
        return new(context, header, default, [.. open.Transactions.Select(static one => one.Raw)]);
    }

    /// <summary>What is here of a slot that was being built when the process ended.</summary>
    internal SlotResumption? FindResumption(ulong slot, Address producer, Func<Hash256, bool> isCertified)
    {
        ImmutableArray<ChunkProposal> chunks = [.. tree.Chain.Where(block => block.Slot == slot && block.Proposal!.Header.Producer == producer).Select(block => block.Proposal!)];
        PendingSession? open = pending.Find(slot, (uint)chunks.Length) is { Block: { } shown } session && shown.Flashblocks[0].Payload.Producer == producer ? session : null;
        FlashblockPayload? intended = _intended.GetValueOrDefault((slot, (uint)chunks.Length)) is { } found && found.Producer == producer ? found : null;
        if (chunks.IsEmpty && open is null && intended?.Base is null)
        {
            return null;
        }

        Hash256 parent = chunks.IsEmpty ? open?.ParentHash ?? intended!.Base!.ParentHash : chunks[0].Header.Block.ParentHash;
        Hash256 checkpoint = tree.Find(parent) is { } below ? checkpoints.EndingWith(below).Hash : Hash256.Zero;
        ImmutableArray<Hash256> certified = [.. chunks.Select(chunk => chunk.Header.Hash).Where(isCertified)];
        return new SlotResumption(parent, checkpoint, chunks, open is not null || intended is not null, certified, checkpoints.Find(slot));
    }

    /// <summary>A chunk's early flashblocks are spread over it: seven eighths of those that it may have.</summary>
    private static TimeSpan SpacingIn(Timetable timetable)
    {
        TimeSpan spacing = timetable.Budgets.FlashblockSpacing;
        TimeSpan least = timetable.Consensus.Timing.Chunk / (MaxFlashblocks * 7 / 8);
        return spacing > TimeSpan.Zero && spacing < least ? least : spacing;
    }

    /// <summary>The flashblock that was about to be signed after those that were shown, when the process ended.</summary>
    private FlashblockPayload? FindIntended(BuildRequest request, PendingBlock? emitted) =>
        _intended.TryGetValue((request.Slot, request.Index), out FlashblockPayload? intended)
            && intended.Producer == request.Producer
            && intended.Index == (uint)(emitted?.Flashblocks.Length ?? 0)
            && (emitted is null ? intended.Base?.ParentHash == request.Parent : intended.Previous == emitted.Flashblocks[^1].Payload.Hash)
                ? intended
                : null;

    private static ImmutableArray<Transaction> TransactionsOf(FlashblockPayload own) =>
        [.. own.Diff.Transactions.Select(raw => Transaction.Decode(raw.Span, PendingChunks.BodyRules) is TransactionDecoding.Decoded decoded
            ? decoded.Transaction
            : throw new InvalidOperationException("A local flashblock has an undecodable transaction."))];

    /// <summary>What a chunk begins with, and the running hash that it names; null where that has to be waited for.</summary>
    private (ImmutableArray<Transaction> Deposits, Hash256 InHash)? ChooseDeposits(
        BuildRequest request, ParentState parent, PendingSession? emitted, ImmutableArray<Transaction> transactions)
    {
        if (parent.InHash is not { } before)
        {
            return null;
        }

        if (emitted is not null)
        {
            return pending.InHashOf(emitted) is { } promised ? (L1Inbox.Leading(transactions), promised) : null;
        }

        return request.Index > 0 ? ([], before) : inbox.Choose(in before);
    }

    /// <summary>The chunk under construction on the head, unless its slot is over.</summary>
    private PendingBlock? FindShown() =>
        pending.FindSoundOn(tree.Head.Hash) is { } open && !tree.Tips.IsOver(open.Slot) ? open : null;

    private sealed record Built(BuiltChunk Chunk, IStateLayer State, ChunkLimits UsedInSlot);
}

/// <summary>What a chunk is built from.</summary>
/// <param name="Chunk">For the builder.</param>
/// <param name="Emitted">Flashblocks to begin with, as they were before a restart.</param>
/// <param name="Intended">The last of those, where it was shown to nobody; null where all were.</param>
/// <param name="Previous">Hash of the newest flashblock that was shown; zero for none.</param>
/// <param name="UsedBelow">What the slot's chunks below use.</param>
/// <param name="InHash">The running hash of the inbox that the chunk names.</param>
/// <param name="Begun">The slot that the chunk begins; null for a later chunk.</param>
internal sealed record BuildPlan(
    ChunkPlan Chunk, ImmutableArray<EmittedFlashblock> Emitted, FlashblockPayload? Intended, Hash256 Previous, ChunkLimits UsedBelow, Hash256 InHash,
    OwnSlot? Begun);
