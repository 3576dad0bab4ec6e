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

/// <summary>Plans a chunk of this process: its parent, deposits, limits and schedule. Called in turns.</summary>
internal sealed class ChunkPlanner(
    BlockTree tree,
    PendingChunks pending,
    L1Inbox inbox,
    IntendedFlashblocks intents,
    RunningSlot running,
    BlockRules rules,
    ProposerFees fees,
    Timetable timetable,
    ReplicaOptions options,
    AcceptedOrder? order)
{
    private static readonly int MaxFlashblocks = ProposalLimits.Default.MaxFlashblocksPerChunk;

    /// <summary>What a chunk is built from; both null where its deposits have to be waited for.</summary>
    /// <param name="request">The chunk.</param>
    /// <param name="isTaken">Whether the chunk would begin a slot in a place that is no longer free.</param>
    /// <param name="now">The present.</param>
    internal (BuildOutcome? Refusal, BuildPlan? Plan) Prepare(BuildRequest request, bool isTaken, DateTimeOffset now)
    {
        if (rules.FindObstacle(request.Slot) is { } obstacle)
        {
            return (new BuildOutcome.CannotResume(obstacle), null);
        }

        if (isTaken)
        {
            return (BuildOutcome.TooFewTransactions.Instance, null);
        }

        if (pending.FindParent(request.Parent) is not { } parent)
        {
            return (new BuildOutcome.ParentUnavailable(request.Parent), null);
        }

        PendingSession? session =
            pending.Find(request.Slot, request.Index) is { } open && open.ParentHash == request.Parent ? open : null;
        PendingBlock? emitted = session?.Block;
        Flashblock? unsigned = FindIntended(request, emitted);
        FlashblockPayload? intended = unsigned?.Payload;
        ImmutableArray<Transaction> again = intended is null ? [] : TransactionsOf(intended);
        if (emitted is null)
        {
            session = unsigned is null ? null : new PendingSession(unsigned);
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
            : DateTimeOffset.FromUnixTimeMilliseconds((long)emitted.Flashblocks[0].Payload.EmittedAt)
                - timetable.Budgets.FlashblockInterval;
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
                before.Add(new EmittedFlashblock(
                    [.. emitted.Transactions.AsSpan(from..emitted.Counts[i])], payload.Diff.BlockHash, payload.IsLast));
                from = emitted.Counts[i];
            }
        }

        if (intended is not null)
        {
            before.Add(new EmittedFlashblock(again, intended.Diff.BlockHash, intended.IsLast));
        }

        chunk = order?.Apply(chunk, request.Slot, before) ?? chunk;
        Hash256 previous = emitted?.Flashblocks[^1].Payload.Hash ?? default;
        return (null, new BuildPlan(chunk, before.ToImmutable(), intended, previous, used, inHash, first));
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
        return new(open.Flashblocks[0].Context, header, default, [.. open.Transactions.Select(static one => one.Raw)]);
    }

    /// <summary>A chunk's early flashblocks are spread over it: seven eighths of those that it may have.</summary>
    private static TimeSpan SpacingIn(Timetable timetable)
    {
        TimeSpan spacing = timetable.Budgets.FlashblockSpacing;
        TimeSpan least = timetable.Consensus.Timing.Chunk / (MaxFlashblocks * 7 / 8);
        return spacing > TimeSpan.Zero && spacing < least ? least : spacing;
    }

    /// <summary>The flashblock after the published ones that was about to be signed at a crash.</summary>
    private Flashblock? FindIntended(BuildRequest request, PendingBlock? emitted) =>
        intents.Find(request.Slot, request.Index, request.Producer) is { Payload: var intended } unsigned
            && intended.Index == (uint)(emitted?.Flashblocks.Length ?? 0)
            && (emitted is null
                ? intended.Base?.ParentHash == request.Parent
                : intended.Previous == emitted.Flashblocks[^1].Payload.Hash)
                ? unsigned
                : null;

    private static ImmutableArray<Transaction> TransactionsOf(FlashblockPayload own) =>
    [
        .. own.Diff.Transactions.Select(static raw =>
            (Transaction.Decode(raw.Span, PendingChunks.BodyRules) as TransactionDecoding.Decoded)?.Transaction
            ?? throw new InvalidOperationException("A local flashblock has an undecodable transaction.")),
    ];

    /// <summary>The deposits that a chunk begins with, and their running hash; null while they are unknown.</summary>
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
    ChunkPlan Chunk,
    ImmutableArray<EmittedFlashblock> Emitted,
    FlashblockPayload? Intended,
    Hash256 Previous,
    ChunkLimits UsedBelow,
    Hash256 InHash,
    OwnSlot? Begun);
