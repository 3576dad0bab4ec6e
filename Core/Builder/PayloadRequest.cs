using System.Text.Json;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Builder;

/// <summary>The chunk that a sequencer's attributes ask a builder for.</summary>
internal sealed record PayloadRequest(ChunkPlan Plan, TimeSpan Interval)
{
    private const ulong MaxMilliseconds = 3_600_000;

    private static readonly TransactionRules DepositRules = new() { AllowDeposits = true, MaxLength = int.MaxValue };

    /// <summary>Null while the replica lacks the parent. Throws what EngineJson.IsMalformed names.</summary>
    internal static PayloadRequest? Read(ReplicaNode replica, Hash256 head, JsonElement attributes, DateTimeOffset now)
    {
        JsonElement chunk = attributes.GetProperty("chunk");
        ReplicaView view = replica.View;
        (BlockHeader Header, IStateLayer State)? found = view.FindRecent(head) is { } block
            ? (block.Header, block.State)
            : view.PendingBlocks.FirstOrDefault(open => open.Hash == head) is { } shown ? (shown.Header, shown.State)
            : null;
        if (found is not { } parent)
        {
            return null;
        }

        ChunkContext context = replica.Rules.ContextOf(
            parent.Header,
            in head,
            slot: 0,
            index: 0,
            attributes.GetProperty("suggestedFeeRecipient").AsAddress(),
            new ViewHashes(view),
            chunk.GetProperty("extraData").AsBytes());
        TimeSpan interval = TimeOf(chunk, "intervalMs", least: 10);
        ChunkPlan plan = new()
        {
            Parent = parent.State,

            // The attributes give all that depends on slot and index.
            Context = context with
            {
                Timestamp = attributes.GetProperty("timestamp").AsQuantity(),
                GasLimit = attributes.GetProperty("gasLimit").AsQuantity(),
                PrevRandao = attributes.GetProperty("prevRandao").AsHash(),
                ParentBeaconBlockRoot = attributes.GetProperty("parentBeaconBlockRoot").AsHash(),
                Deposits = [.. attributes.GetProperty("transactions").EnumerateArray().Select(DepositOf)],
                Pace = chunk.Optional("slowGas") is { } pace
                    ? new(pace.GetProperty("debt").AsQuantity(), pace.GetProperty("room").AsQuantity())
                    : null,
            },
            Limits = new ChunkLimits(
                chunk.GetProperty("maxGas").AsQuantity(),
                checked((int)chunk.GetProperty("maxTransactions").AsQuantity()),
                checked((long)chunk.GetProperty("maxData").AsQuantity())),
            MaxRawData = chunk.Optional("maxRawData") is { } raw ? checked((long)raw.AsQuantity()) : long.MaxValue,
            MaxTransactionGas = chunk.GetProperty("maxTransactionGas").AsQuantity(),
            Schedule = new FlashblockSchedule(now, now + TimeOf(chunk, "durationMs", least: 0), interval),
        };
        return new PayloadRequest(plan, interval);
    }

    private static TimeSpan TimeOf(JsonElement chunk, string name, ulong least) =>
        chunk.GetProperty(name).AsQuantity() is var value && value >= least && value <= MaxMilliseconds
            ? TimeSpan.FromMilliseconds((long)value)
            : throw new FormatException(FormattableString.Invariant($"{name} is from {least} to {MaxMilliseconds}."));

    private static Transaction DepositOf(JsonElement raw) => Transaction.Decode(raw.AsBytes().Span, DepositRules)
        is TransactionDecoding.Decoded { Transaction: { Type: TransactionType.Deposit } deposit }
        ? deposit
        : throw new FormatException("transactions has only deposits.");
}
