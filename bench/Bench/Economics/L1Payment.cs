using System.Numerics;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Bench.Economics;

/// <summary>A mined transaction of the operator.</summary>
/// <param name="From">The key that has paid.</param>
/// <param name="Receipt">Its receipt.</param>
/// <param name="BlobPrice">Wei for a unit of blob gas.</param>
internal sealed record L1Payment(Address From, L1Receipt Receipt, UInt256 BlobPrice)
{
    public double Wei =>
        (double)(BigInteger)((Receipt.EffectiveGasPrice * Receipt.GasUsed) + (BlobPrice * Receipt.BlobGasUsed));

    /// <summary>The slots whose checkpoints it has posted.</summary>
    public IEnumerable<ulong> Slots => Receipt.Logs
        .Select(RollupEvent.Read).OfType<RollupEvent.CheckpointProposed>().Select(static one => one.Record.Slot);
}
