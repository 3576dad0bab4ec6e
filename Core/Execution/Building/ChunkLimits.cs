using Cloud.Execution.Evm;

namespace Cloud.Execution.Building;

/// <summary>What a chunk, or a part of one, may use; or what it has used.</summary>
/// <param name="Gas">Gas.</param>
/// <param name="Transactions">Transactions, without deposits.</param>
/// <param name="Data">Bytes of transactions, with deposits: as they land in blobs, or as long as they are on older rollups (<see cref="ChunkContext.CountsPackedData"/>).</param>
public readonly record struct ChunkLimits(ulong Gas, int Transactions, long Data)
{
    /// <summary>Only of what a chunk has used; see <see cref="SlowGasWeights"/>.</summary>
    internal ulong SlowGas { get; init; }

    /// <summary>Only of what a chunk has used: that of its <see cref="ChunkContext.Pace"/>.</summary>
    internal ProverPace? Pace { get; init; }

    /// <summary>What counts against <see cref="SlowGasLimit"/>: its own slow gas, and the debt before it.</summary>
    internal ulong SlowGasLoad => SlowGas + (Pace?.Debt ?? 0);

    /// <summary>Whether its slot has more slow gas than voters allow.</summary>
    internal bool IsUnprovable => SlowGas > Pace?.Room;

    /// <summary>The smaller of each.</summary>
    /// <param name="left">One.</param>
    /// <param name="right">The other.</param>
    /// <returns>Limits that hold both.</returns>
    public static ChunkLimits Min(in ChunkLimits left, in ChunkLimits right) =>
        new(Math.Min(left.Gas, right.Gas), Math.Min(left.Transactions, right.Transactions), Math.Min(left.Data, right.Data));

    /// <summary>What is left after some use; never below zero.</summary>
    /// <param name="used">What was used.</param>
    /// <returns>The rest.</returns>
    public ChunkLimits Minus(in ChunkLimits used) =>
        new(Gas > used.Gas ? Gas - used.Gas : 0, Math.Max(0, Transactions - used.Transactions), Math.Max(0, Data - used.Data));

    /// <summary>The slow gas that fills the chunk that has used this.</summary>
    internal ulong SlowGasLimit(ulong gasLimit) => Pace is null ? SlowGasWeights.LimitFor(gasLimit) : gasLimit;

    /// <summary>Whether it is more than the limit, the reserves, the deposits and one transaction over them.</summary>
    internal bool IsBeyondHonest(ulong gasLimit) =>
        SlowGas > (2 * SlowGasLimit(gasLimit)) + (Pace is null ? SlowGasWeights.MostOverrun : ProverPace.MostOverrun);

    /// <summary>Compares the public members only, since a program outside can neither see nor set another.</summary>
    public bool Equals(ChunkLimits other) => (Gas, Transactions, Data) == (other.Gas, other.Transactions, other.Data);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Gas, Transactions, Data);
}
