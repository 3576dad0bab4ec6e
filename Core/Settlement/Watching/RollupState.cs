using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>The rollup contract as of an L1 block, derived from its events alone. Immutable: a reorganisation goes back to an older value.</summary>
public sealed record RollupState
{
    /// <summary>Committees that are remembered while epochs are proven.</summary>
    private const int CommitteesKept = 65;

    /// <summary>
    /// The same while none is. A locked checkpoint can come until its proof window ends, 168 epochs by default.
    /// </summary>
    private const int MostCommitteesKept = 1024;

    /// <summary>Calls that are remembered; of a chain that works there is none.</summary>
    private const int CallsKept = 64;

    /// <summary>Messages that stay in the inbox after a proven checkpoint has consumed them.</summary>
    private const ulong ProvenMessagesKept = 256;

    private RollupState(ImmutableList<PostedCheckpoint> checkpoints) => Checkpoints = checkpoints;

    /// <summary>Checkpoints from the proven one to the pending one, by number; the first is the proven one or genesis.</summary>
    public ImmutableList<PostedCheckpoint> Checkpoints { get; private init; }

    /// <summary>Committees by epoch.</summary>
    public ImmutableSortedDictionary<ulong, Committee> Committees { get; private init; } = ImmutableSortedDictionary<ulong, Committee>.Empty;

    /// <summary>The messages from L1. Those that proven checkpoints have consumed are forgotten over time.</summary>
    public Inbox Inbox { get; private init; } = Inbox.Empty;

    /// <summary>Validators that paid for two contradictory signatures, oldest first.</summary>
    public ImmutableList<Punishment> Punishments { get; private init; } = [];

    /// <summary>Locked checkpoints that somebody has called for and that are not here, oldest first.</summary>
    public ImmutableList<CalledCheckpoint> Calls { get; private init; } = [];

    /// <summary>The call that reserves the place after <see cref="Pending"/>; null for none.</summary>
    public CalledCheckpoint? Reservation => IsReserved ? Calls[^1] : null;

    /// <summary>Whether the pending tip has stayed since the last call.</summary>
    internal bool IsReserved { get; init; }

    /// <summary>The last checkpoint that was posted.</summary>
    public PostedCheckpoint Pending => Checkpoints[^1];

    /// <summary>The last checkpoint that is proven.</summary>
    public PostedCheckpoint Proven => Checkpoints[0];

    /// <summary>The contract after its deployment.</summary>
    /// <param name="genesisHash">The deployment's <see cref="RollupParameters.GenesisHash"/>.</param>
    /// <returns>The state.</returns>
    public static RollupState Genesis(Hash256 genesisHash) => new([new PostedCheckpoint(0, CheckpointRecord.Genesis(genesisHash), default, 0, default)]);

    /// <summary>A state that was stored.</summary>
    internal static RollupState Restore(
        Inbox inbox,
        IEnumerable<PostedCheckpoint> checkpoints,
        IEnumerable<Committee> committees,
        IEnumerable<Punishment> punishments,
        IEnumerable<CalledCheckpoint> calls) => new([.. checkpoints])
        {
            Inbox = inbox,
            Committees = committees.ToImmutableSortedDictionary(static each => each.Epoch, static each => each),
            Punishments = [.. punishments],
            Calls = [.. calls],
        };

    /// <summary>Whether an epoch has no committee and never gets one: the contract draws for the epoch it is in and those that follow, so that a later committee alone means that this one was over.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <returns>False also for epochs whose committees are not kept any more.</returns>
    public bool IsSkipped(ulong epoch)
    {
        if (Committees.IsEmpty || Committees.ContainsKey(epoch) || epoch > Committees.Keys.Last())
        {
            return false;
        }

        // Until a committee is dropped, the oldest one here is the first that was ever drawn.
        return epoch > Committees.Keys.First() || Committees.Count < CommitteesKept;
    }

    /// <summary>How many epochs in a row are skipped, from one on.</summary>
    internal ulong CountSkipped(ulong epoch) =>
        IsSkipped(epoch) ? Committees.Keys.First(drawn => drawn > epoch) - epoch : 0;

    /// <summary>The checkpoint with a number.</summary>
    /// <param name="number">The number.</param>
    /// <returns>The checkpoint; null below the proven one and above the pending one.</returns>
    public PostedCheckpoint? At(ulong number) =>
        number >= Proven.Number && number <= Pending.Number ? Checkpoints[(int)(number - Proven.Number)] : null;

    /// <summary>The checkpoint with a payload hash.</summary>
    /// <param name="payloadHash">Hash of its header.</param>
    /// <returns>The checkpoint; null where the contract has none from the proven one on.</returns>
    public PostedCheckpoint? Find(in Hash256 payloadHash)
    {
        for (int i = Checkpoints.Count - 1; i >= 0; i--)
        {
            if (Checkpoints[i].Record.PayloadHash == payloadHash)
            {
                return Checkpoints[i];
            }
        }

        return null;
    }

    /// <summary>What L1 took for two contradictory signatures.</summary>
    /// <param name="validator">Who signed.</param>
    /// <param name="kind">Number of the kind of message.</param>
    /// <param name="slot">The slot.</param>
    /// <returns>The punishment; null where there was none.</returns>
    public Punishment? FindPunishment(Address validator, byte kind, ulong slot) =>
        Punishments.Find(punishment => punishment.Slot == slot && punishment.Kind == kind && punishment.Validator == validator);

    /// <summary>Applies an event.</summary>
    /// <param name="block">The block that it is in.</param>
    /// <param name="log">The log.</param>
    /// <param name="read">The event in the log.</param>
    /// <returns>The state after it, or what is impossible about it: then the endpoint lies.</returns>
    public (RollupState State, string? Fault) Apply(L1Block block, L1Log log, RollupEvent read)
    {
        ArgumentNullException.ThrowIfNull(block);
        ArgumentNullException.ThrowIfNull(log);
        return read switch
        {
            RollupEvent.CheckpointProposed proposed => proposed.Number != Pending.Number + 1
                ? (this, $"checkpoint {proposed.Number} is posted after checkpoint {Pending.Number}")
                : (this with
                {
                    Checkpoints = Checkpoints.Add(new PostedCheckpoint(proposed.Number, proposed.Record, new L1BlockRef(block.Number, block.Hash), block.Timestamp, log.TransactionHash)),
                    Calls = Calls.RemoveAll(call => call.PayloadHash == proposed.Record.PayloadHash),
                    IsReserved = false,
                }, null),
            RollupEvent.CheckpointInvalidated invalidated => At(invalidated.Number) is null || invalidated.Number == Proven.Number
                ? (this, $"checkpoint {invalidated.Number} is invalidated, which is not pending")
                : (this with { Checkpoints = Below(invalidated.Number), IsReserved = false }, null),

            // It names a later checkpoint as proven if that proof has been revoked since.
            RollupEvent.ChainPruned pruned => At(pruned.ProvenNumber) is null
                ? (this, $"the chain is pruned to checkpoint {pruned.ProvenNumber}, but checkpoint {Proven.Number} is proven")
                : (this with { Checkpoints = Below(pruned.ProvenNumber + 1), IsReserved = false }, null),
            RollupEvent.EpochProven proven => At(proven.To) is null
                ? (this, $"checkpoint {proven.To} is proven, which is not pending")
                : (this with { Checkpoints = Checkpoints.RemoveRange(0, (int)(proven.To - Proven.Number)) }, null),
            RollupEvent.CommitteeDrawn drawn => Draw(drawn),
            RollupEvent.DepositQueued queued => Queue(queued, block, log),
            RollupEvent.EquivocationProven proven => (this with
            {
                Punishments = Punishments.Add(new Punishment(proven.Validator, proven.Kind, proven.Slot, new L1BlockRef(block.Number, block.Hash), log.TransactionHash, default, default)),
            }, null),
            RollupEvent.CheckpointCalled called => (this with
            {
                Calls = [.. Calls.TakeLast(CallsKept - 1), new CalledCheckpoint(called.PayloadHash, called.Slot, called.FirstSlot, called.LastSlot, [])],
                IsReserved = true,
            }, null),
            RollupEvent.WithholdingProven proven => (this with
            {
                Calls = [.. Calls.Select(call => call.PayloadHash == proven.PayloadHash ? call with { Paid = call.Paid.Add(proven.Validator) } : call)],
            }, null),
            RollupEvent.ValidatorSlashed slashed => (Charge(slashed, log.TransactionHash), null),
            RollupEvent.Malformed malformed => (this, $"an event with topic {malformed.Topic} lacks its values"),
            _ => (this, null),
        };
    }

    /// <summary>Forgets old messages. No checkpoint that can still be posted or removed consumes them.</summary>
    internal RollupState ForgetProvenMessages() =>
        Math.Min(Proven.Record.DepositCount, Inbox.Count) is var proven && proven > Inbox.Forgotten + ProvenMessagesKept
            ? this with { Inbox = Inbox.Forget(proven - ProvenMessagesKept) }
            : this;

    /// <summary>The message that an event has queued.</summary>
    internal static InboxMessage MessageOf(RollupEvent.DepositQueued queued, L1Block block, L1Log log) =>
        new InboxMessage(queued.Index, queued.Sender, queued.To, queued.Value, queued.GasLimit, queued.Data)
            .QueuedAt(log.BlockHash, log.Index) with { Timestamp = block.Timestamp };

    /// <summary>Leaves the older messages to a shelf; null for a reader that stores nothing.</summary>
    internal RollupState Shelve(IInboxShelf? shelf) =>
        shelf is not null && Inbox.Shelve(shelf) is var inbox && inbox != Inbox ? this with { Inbox = inbox } : this;

    /// <summary>Forgets old committees. A checkpoint that can still be posted or proven is of a later epoch.</summary>
    /// <param name="epochSlots">The slots of an epoch; null forgets none.</param>
    internal RollupState ForgetProvenCommittees(ulong? epochSlots) =>
        Committees.Keys.Take(Committees.Count - CommitteesKept)
            .TakeWhile(epoch => epoch < Proven.Record.Slot / epochSlots).Count() is > 0 and var old
            ? this with { Committees = Newest(Committees, Committees.Count - old) }
            : this;

    /// <summary>The contract tells the fault first and then what it cost.</summary>
    private RollupState Charge(RollupEvent.ValidatorSlashed slashed, in Hash256 transaction) =>
        Punishments.Count > 0 && Punishments[^1] is var last && last.Reporter == default && last.Validator == slashed.Validator && last.Transaction == transaction
            ? this with { Punishments = Punishments.SetItem(Punishments.Count - 1, last with { Amount = slashed.Amount, Reporter = slashed.Reporter }) }
            : this;

    private ImmutableList<PostedCheckpoint> Below(ulong number)
    {
        int keep = (int)(number - Proven.Number);
        return Checkpoints.RemoveRange(keep, Checkpoints.Count - keep);
    }

    private (RollupState State, string? Fault) Draw(RollupEvent.CommitteeDrawn drawn)
    {
        if (Committee.Of(drawn.Epoch, drawn.Members, drawn.Seed) is not CommitteeResult.Formed formed || new CommitteeTree(formed.Committee).Commitment != drawn.Commitment)
        {
            return (this, $"the committee of epoch {drawn.Epoch} does not fit its commitment");
        }

        // Counted, since a locked checkpoint from before a pause may still come, however many epochs have gone by without a committee.
        ImmutableSortedDictionary<ulong, Committee> committees = Committees.SetItem(drawn.Epoch, formed.Committee);
        return (this with { Committees = Newest(committees, MostCommitteesKept) }, null);
    }

    private static ImmutableSortedDictionary<ulong, Committee> Newest(
        ImmutableSortedDictionary<ulong, Committee> committees, int count) =>
        committees.RemoveRange(committees.Keys.Take(committees.Count - count));

    private (RollupState State, string? Fault) Queue(RollupEvent.DepositQueued queued, L1Block block, L1Log log)
    {
        if (queued.Index != Inbox.Count + 1)
        {
            return (this, $"message {queued.Index} follows message {Inbox.Count}");
        }

        Inbox inbox = Inbox.Add(MessageOf(queued, block, log));
        return inbox.InHash != queued.InHash ? (this, $"message {queued.Index} does not give its running hash") : (this with { Inbox = inbox }, null);
    }
}
