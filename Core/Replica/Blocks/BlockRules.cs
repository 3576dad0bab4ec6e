using System.Buffers.Binary;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.L1.Blobs;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Time;

namespace Cloud.Replica.Blocks;

/// <summary>What a chunk's block must look like, given the block below: the one place for proposers and validators.</summary>
/// <param name="genesis">The rollup.</param>
/// <param name="timetable">Its timetable.</param>
public sealed class BlockRules(GenesisConfig genesis, ConsensusTimetable timetable) : IBlockRules
{
    /// <summary>With so many hashes, the most data and the most deposits, a chunk still fits into a message.</summary>
    internal const int MostPostableTransactions = 32_768;

    // Upper bounds in bytes: a transaction's RLP prefix; a chunk's header with the compressor's framing.
    private const int PrefixLength = 4;
    private const int ChunkOverhead = 1024;

    /// <summary>Has the forks that L1 schedules; null where the genesis file has all.</summary>
    public GovernanceWatch? Governance { get; init; }

    /// <summary>The EVM's rules, with the forks that L1 has scheduled.</summary>
    public ChainConfig Chain => Governance?.Schedule.Chain ?? genesis.Chain;

    /// <summary>The genesis file's values, with the limits of these rules.</summary>
    internal GenesisConfig Genesis => genesis;

    /// <summary>The rules with a slot's limits. All its blocks have those of its first block's time.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>The rules to ask for limits and shares.</returns>
    public BlockRules In(ulong slot) => At(timetable.ChunkTimestamp(slot, 0));

    /// <inheritdoc/>
    IBlockRules IBlockRules.In(ulong slot) => In(slot);

    /// <summary>The gas limit of a slot's blocks.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Gas.</returns>
    public ulong GasLimitIn(ulong slot) => In(slot).Genesis.GasLimit;

    /// <summary>The rules with the limits of a time, for estimates that have no slot.</summary>
    internal BlockRules At(ulong timestamp) =>
        Governance?.Schedule.LimitsAt(genesis, timestamp) is { } forked && !ReferenceEquals(forked, genesis)
            ? new BlockRules(forked, timetable) { Governance = Governance }
            : this;

    /// <summary>The limits by which a block's use is judged. A fork in its slot has not changed its gas.</summary>
    internal GenesisConfig LimitsOf(BlockHeader block) =>
        At(block.Timestamp).Genesis with { GasLimit = block.GasLimit };

    /// <summary>Says why this process does not know a slot's rules, and so must not build or execute it.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Cause and remedy; null where it knows them for all of the slot's blocks.</returns>
    public string? FindObstacle(ulong slot) => Governance?.Schedule.FindObstacle(LastTimestampOf(slot));

    /// <inheritdoc/>
    public Task<string?> FindObstacleAsync(ulong slot, CancellationToken cancellationToken = default) =>
        Governance?.FindObstacleAsync(LastTimestampOf(slot), cancellationToken) ?? Task.FromResult<string?>(null);

    /// <summary>The block's fields that do not depend on its transactions.</summary>
    /// <param name="parent">Header of the block below.</param>
    /// <param name="parentHash">Its hash.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="index">Index of the chunk in the slot.</param>
    /// <param name="feeRecipient">Who gets the tips: the proposer's choice.</param>
    /// <param name="hashes">Hashes of earlier blocks; null for none.</param>
    /// <param name="extraData">The proposer's choice. The context has it only if the rollup allows it.</param>
    /// <returns>The context for builder and verifier.</returns>
    public ChunkContext ContextOf(
        BlockHeader parent,
        in Hash256 parentHash,
        ulong slot,
        uint index,
        in Address feeRecipient,
        IBlockHashes? hashes,
        Bytes extraData = default)
    {
        ArgumentNullException.ThrowIfNull(parent);
        return new ChunkContext
        {
            Chain = Chain,
            ParentHash = parentHash,
            Number = parent.Number + 1,
            Timestamp = timetable.ChunkTimestamp(slot, index),
            FeeRecipient = feeRecipient,
            GasLimit = GasLimitIn(slot),
            BaseFeePerGas = BaseFeeAfter(parent),
            BaseFeeVault = genesis.Fees.Vault,
            ExtraData = genesis.Fees.Allows(extraData) ? extraData : default,
            PrevRandao = RandaoOf(in parentHash, slot, index),
            BlockHashes = hashes,
            CountsPackedData = genesis.SlotLimits.Blobs is not null,
        };
    }

    /// <summary>The <see cref="ChunkContext.Pace"/> of a chunk. Only the committee applies it.</summary>
    /// <param name="slot">The chunk's slot.</param>
    /// <param name="parentSlot">That of the block below.</param>
    /// <param name="parent">What the block below uses.</param>
    internal ProverPace? PaceAfter(ulong slot, ulong? parentSlot, in ChunkLimits parent)
    {
        GenesisConfig limits = In(slot).Genesis;
        if (parentSlot == slot && parent.Pace is { } before)
        {
            return before.After(parent.SlowGas, limits.GasLimit);
        }

        return limits.WeighsProverGas ? ProverPace.First(limits.SlotLimits.Gas) : null;
    }

    /// <summary>Base fee of the block on top of another one.</summary>
    /// <param name="parent">Header of the block below.</param>
    /// <returns>In wei, never below <see cref="FeeRules.MinBaseFee"/>.</returns>
    public UInt256 BaseFeeAfter(BlockHeader parent) => genesis.Fees.BaseFeeAfter(parent);

    /// <summary>What a chunk may use at most, as a validator checks it.</summary>
    /// <param name="usedInSlot">What the slot's chunks before it use.</param>
    /// <returns>The rest of the slot's limits, and no more than any chunk may use.</returns>
    public ChunkLimits LimitsAfter(in ChunkLimits usedInSlot) => ChunkLimits.Min(genesis.LimitsOfSlot.Minus(in usedInSlot), genesis.ChunkLimits);

    /// <summary>What a chunk may use at most, as a proposer shares the slot's limits out.</summary>
    /// <param name="usedInSlot">What the slot's chunks before it use.</param>
    /// <param name="chunksLeft">How many chunks the slot can still have, this one included.</param>
    /// <returns>The limits.</returns>
    public ChunkLimits ShareAfter(in ChunkLimits usedInSlot, int chunksLeft) => CheckpointBudget.Next(genesis.LimitsOfSlot, in usedInSlot, chunksLeft, genesis.ChunkLimits);

    /// <summary>Whether a slot has no room for another transaction.</summary>
    /// <param name="usedInSlot">What its chunks use.</param>
    /// <returns>True where the smallest transaction does not fit.</returns>
    public bool IsSlotFull(in ChunkLimits usedInSlot)
    {
        ChunkLimits rest = genesis.LimitsOfSlot.Minus(in usedInSlot);
        return rest.Gas < IntrinsicGas.Base || rest.Transactions < 1 || rest.Data < 128;
    }

    /// <summary>Whether the committee takes a new chunk of so many transactions and bytes, deposits included.</summary>
    /// <param name="count">Its transactions.</param>
    /// <param name="rawLeft">What it leaves of <see cref="RawRoomAfter"/>.</param>
    internal static bool IsPostable(int count, long rawLeft) =>
        rawLeft >= 0 && count <= MostPostableTransactions + DepositLimits.Default.Messages;

    /// <summary>Bytes of transactions with which a slot still fits into a checkpoint's blobs uncompressed.</summary>
    /// <remarks>
    /// The packed length is an estimate, and a sender can repeat data in a way that Brotli misses. Only the committee
    /// applies this rule. Derivation does not, because stored chains may have larger slots.
    /// </remarks>
    /// <param name="below">The transactions of the slot's earlier chunks.</param>
    internal long RawRoomAfter(IEnumerable<Transaction> below) => Math.Max(
        0,
        BlobFrame.Capacity(BlobFrame.MaxBlobs, genesis.Committee.CommitteeSize)
            - ((genesis.Timing.MaxChunksPerSlot + 1) * ChunkOverhead) - (MostPostableTransactions * PrefixLength)
            - below.Sum(static one => (long)one.Raw.Length + PrefixLength));

    /// <summary>Narrows a proposer's plan to its share of <see cref="RawRoomAfter"/>.</summary>
    internal ChunkPlan KeepPostable(ChunkPlan plan, IEnumerable<Transaction> below, int chunksLeft)
    {
        long raw = RawRoomAfter(below.Concat(plan.Context.Deposits));
        ChunkLimits room = new(ulong.MaxValue, MostPostableTransactions, raw);
        long share = CheckpointBudget.Next(room, default, chunksLeft, room).Data;
        return plan with { Limits = ChunkLimits.Min(plan.Limits, room with { Data = share }), MaxRawData = share };
    }

    private ulong LastTimestampOf(ulong slot) =>
        timetable.ChunkTimestamp(slot, (uint)genesis.Timing.MaxChunksPerSlot - 1);

    /// <summary>A value that all nodes compute and no proposer chooses: the hash of the block below and of the chunk's place. Not unpredictable, as on every rollup of this kind.</summary>
    private static Hash256 RandaoOf(in Hash256 parentHash, ulong slot, uint index)
    {
        Span<byte> input = stackalloc byte[Hash256.Length + 12];
        parentHash.CopyTo(input);
        BinaryPrimitives.WriteUInt64BigEndian(input[Hash256.Length..], slot);
        BinaryPrimitives.WriteUInt32BigEndian(input[(Hash256.Length + 8)..], index);
        return Keccak256.Hash(input);
    }
}
