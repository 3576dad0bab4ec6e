using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Execution.Evm;
using Cloud.L1.Blobs;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Deployment.Plans;

/// <summary>How much a new rollup has room for: gas by what its machines execute, data and blobs by what L1 takes. All of it grows with the length of a slot.</summary>
public sealed record RollupCapacity
{
    /// <summary>Most of <see cref="MegagasPerSecond"/>: numbers of the gas limit stay exact in JavaScript.</summary>
    public const int MaxMegagas = 100_000;

    /// <summary>Most of <see cref="DataPerSecond"/>.</summary>
    public const int MaxData = 100_000;

    /// <summary>The Mgas/s that take half of one core of <c>preconf-prover</c>, where prover gas is weighed.</summary>
    internal const int SecondProverMegagas = ProverGasWeights.OfCore / 2_000_000;

    /// <summary>The Mgas/s that it sustains on its slowest gas, and so where prover gas is not weighed.</summary>
    internal const int UnweighedMegagas = 1;

    // The target of L1's blocks is 14 blobs. What is not needed costs nothing.
    private const int BlobsPerL1Block = 9;
    private const int MostBlobs = 54;

    // Headers of chunk and block, with a full bloom filter; and the checkpoint's own.
    private const int BytesPerChunk = 640;

    // As blocks count it.
    private const int BytesOfTransfer = 80;

    // However small a chain is, one sender's longest line fits.
    private const int LeastBacklog = 257;

    // A block takes twice its target, and 12 million gas hold a slot's deposits or the creation of a large contract.
    private const double MegagasOfBlock = 6;

    private readonly int? _megagas;

    /// <summary>Million gas a second that blocks aim at. They take twice as much at a price that rises. A transfer has 0.021, a swap about 0.1.</summary>
    public int MegagasPerSecond { get => _megagas ?? 150; init => _megagas = value; }

    /// <summary>Kilobytes of transactions a second, as they land in blobs; null for all that the blobs hold. A transfer has 0.08.</summary>
    public int? DataPerSecond { get; init; }

    /// <summary>Most blobs of a checkpoint; null for 9 for each block of L1 in a slot, and at most 54. More than 6 take several transactions.</summary>
    public int? Blobs { get; init; }

    /// <summary>How many transactions may wait before a chain counts as congested: the transfers of a second, so that a burst waits no longer.</summary>
    /// <param name="genesis">The rollup.</param>
    /// <returns>No bound for a rollup of format 1, whose clients count on the whole pool.</returns>
    public static int BacklogOf(GenesisConfig genesis)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        SlotLimits slot = genesis.SlotLimits;
        return slot.Blobs is null ? int.MaxValue : (int)Math.Clamp(Math.Min(slot.DataBytes / BytesOfTransfer, slot.Transactions) / genesis.Timing.Slot.TotalSeconds, LeastBacklog, int.MaxValue);
    }

    /// <summary>The same with what somebody has asked for.</summary>
    /// <param name="megagasPerSecond">Instead of <see cref="MegagasPerSecond"/>; null to leave it.</param>
    /// <param name="dataPerSecond">Instead of <see cref="DataPerSecond"/>; null to leave it.</param>
    /// <param name="blobs">Instead of <see cref="Blobs"/>; null to leave it.</param>
    /// <returns>The capacity.</returns>
    public RollupCapacity With(int? megagasPerSecond, int? dataPerSecond, int? blobs) =>
        (megagasPerSecond is { } gas ? this with { MegagasPerSecond = gas } : this) with
        {
            DataPerSecond = dataPerSecond ?? DataPerSecond,
            Blobs = blobs ?? Blobs,
        };

    /// <summary>The same with another gas target, unless somebody has chosen one.</summary>
    internal RollupCapacity ByDefault(int megagas) => this with { MegagasPerSecond = _megagas ?? megagas };

    /// <summary>The default chunk: the fewest seconds that give a block its room, and let blocks fill a slot.</summary>
    internal TimeSpan ShortestChunk(TimeSpan slot)
    {
        double forGas = Math.Min(MegagasOfBlock / Math.Max(1, MegagasPerSecond), slot.TotalSeconds);
        double forSlot = slot.TotalSeconds / ConsensusTiming.LargestMaxChunksPerSlot;
        return TimeSpan.FromSeconds(Math.Max(1, Math.Ceiling(Math.Max(forGas, forSlot))));
    }

    /// <summary>The lowest target whose blocks, of twice the target, have room for a slot's deposits.</summary>
    internal static int LeastMegagas(TimeSpan chunk) =>
        (int)Math.Ceiling(DepositLimits.Default.Gas / 2e6 / chunk.TotalSeconds);

    /// <summary>Gives a genesis its limits.</summary>
    /// <param name="genesis">The genesis, with its timing and its committee.</param>
    /// <returns>The same with limits.</returns>
    public GenesisConfig ApplyTo(GenesisConfig genesis)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        ConsensusTiming timing = genesis.Timing;
        int blobs = Blobs ?? (int)Math.Clamp(BlobsPerL1Block * (timing.Slot / timing.L1Slot), 1, MostBlobs);
        int chunks = (int)Math.Ceiling(timing.Slot / timing.Chunk) + 1;
        long room = BlobFrame.Capacity(blobs, genesis.Committee.CommitteeSize) - ((chunks + 1) * BytesPerChunk);
        long data = DataPerSecond is { } kilobytes ? Math.Min(room, (long)(kilobytes * 1000 * timing.Slot.TotalSeconds)) : room;
        double gas = MegagasPerSecond * 1e6 * genesis.Fees.Elasticity;
        ulong slotGas = (ulong)(gas * timing.Slot.TotalSeconds);
        return genesis with
        {
            GasLimit = (ulong)(gas * timing.Chunk.TotalSeconds),
            SlotLimits = new SlotLimits(slotGas, (ulong)Math.Max(data, 0), slotGas / Ethereum.Transactions.IntrinsicGas.Base) { Blobs = blobs },
            MaxTransactionsPerChunk = MessageLimits.MaxTransactionsPerChunk,
        };
    }

    /// <summary>Checks the values.</summary>
    /// <returns>One sentence for each broken rule; none where all is well.</returns>
    public ImmutableArray<string> Check()
    {
        ImmutableArray<string>.Builder faults = ImmutableArray.CreateBuilder<string>();
        Range(nameof(MegagasPerSecond), MegagasPerSecond, MaxMegagas);
        Range(nameof(DataPerSecond), DataPerSecond ?? 1, MaxData);
        Range(nameof(Blobs), Blobs ?? 1, BlobFrame.MaxBlobs);
        return faults.ToImmutable();

        void Range(string name, int value, int most)
        {
            if (value < 1 || value > most)
            {
                faults.Add($"{name} is {value}; it is from 1 to {most}.");
            }
        }
    }
}
