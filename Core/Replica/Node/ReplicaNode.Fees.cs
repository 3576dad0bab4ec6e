using Cloud.Deployment.Fees;

namespace Cloud.Replica.Node;

// How this node's proposers steer the base fee.
public sealed partial class ReplicaNode
{
    /// <summary>L1's prices and the terms. The process that follows L1 keeps them current.</summary>
    public FeePolicy Fees { get; } = new();

    /// <summary>Wei to which the base fee falls while blocks have room; null where proposers have no say.</summary>
    public ulong? FeeFloor => _fees.Floor;

    /// <summary>Bytes of a block above which the base fee rises; no bound where it follows gas alone.</summary>
    public ulong DataTarget => _fees.DataTarget;

    /// <summary>
    /// Whether empty blocks should lower the base fee: it is far above the floor, or a transaction pays only the floor.
    /// They also pay off a debt of slow gas, for which calls wait.
    /// </summary>
    public bool AwaitsLowerBaseFee => IsInDebt
        || (FeeFloor is { } floor && Pool.Head.BaseFeePerGas is var baseFee && floor < baseFee
            && (_fees.IsFarAbove(floor, baseFee) || Pool.HasNextWithFeeCap(floor, baseFee)));

    private bool IsInDebt =>
        View.Latest is { Used: { Pace: not null } used } newest && used.SlowGasLoad >= 2 * newest.Header.GasLimit;
}
