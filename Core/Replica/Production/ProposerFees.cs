using Cloud.Deployment.Fees;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;
using Cloud.Replica.Blocks;
using Cloud.Replica.Head;

namespace Cloud.Replica.Production;

/// <summary>Gives <see cref="HonestTarget"/> what this node knows. Safe for several threads.</summary>
internal sealed class ProposerFees(BlockRules rules, int chunksPerSlot, FeePolicy policy, CurrentView view)
{
    // Stands in for L1's prices until there are any. It is read once: a target that fed on itself could only rise.
    private readonly Lazy<UInt256> _inherited = new(() => TargetIn(view.Value.Latest.Header));

    /// <summary>The base fee that this node steers to while blocks have room; null if no target is declared.</summary>
    internal ulong? Floor
    {
        get
        {
            if (!rules.Genesis.Fees.HasTarget)
            {
                return null;
            }

            FeeTerms terms = policy.Terms();
            ulong floor = policy.Prices is { } prices ? terms.FloorAt(prices) : terms.Clamp(_inherited.Value);
            return Target.WithBacklog(floor, (ulong)view.Value.Locks.Sum(FullBlobsOf), terms);
        }
    }

    internal ulong DataTarget => rules.Genesis.Fees.HasTarget ? Target.DataTarget : ulong.MaxValue;

    private HonestTarget Target => new(rules.At(view.Value.Latest.Header.Timestamp).Genesis, chunksPerSlot);

    internal bool IsFarAbove(ulong floor, in UInt256 baseFee) => Target.IsFarAbove(floor, baseFee);

    /// <summary>The extraData of a new chunk.</summary>
    internal Bytes ExtraDataAfter(ParentState parent) => Floor is { } floor
        ? FeeTarget.Encode(new HonestTarget(rules.LimitsOf(parent.Header), chunksPerSlot)
            .For(floor, rules.BaseFeeAfter(parent.Header), parent.Used))
        : default;

    /// <summary>A checkpoint's last blob may be nearly empty, so a quiet rollup that waits has no backlog.</summary>
    private static int FullBlobsOf(LockCertificate locked) => (locked.Data?.Blobs.VersionedHashes.Length ?? 1) - 1;

    private static UInt256 TargetIn(BlockHeader header) =>
        FeeTarget.Decode(header.ExtraData) is { } declared ? declared : header.BaseFeePerGas;
}
