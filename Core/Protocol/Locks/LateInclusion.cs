namespace Cloud.Protocol.Locks;

/// <summary>Until when the rollup contract takes a checkpoint that a quorum has locked, after the inclusion window of its slot: as long as its epoch can still be proven.</summary>
/// <param name="SlotsPerEpoch">Slots of an epoch.</param>
/// <param name="ProofWindow">Epochs after its own in which an epoch may be proven.</param>
public sealed record LateInclusion(int SlotsPerEpoch, ulong ProofWindow)
{
    /// <summary>For a contract that takes nothing after its window. A lock then binds nobody.</summary>
    /// <remarks>No lock expires under it, because the end of the window has ruled its checkpoint out.</remarks>
    public static LateInclusion None { get; } = new(1, ulong.MaxValue);

    /// <summary>Whether L1 takes a locked checkpoint after its window at all.</summary>
    public bool IsPossible => ProofWindow != ulong.MaxValue;

    /// <summary>The first slot whose locked checkpoint L1 still takes.</summary>
    /// <param name="current">The slot on L1.</param>
    /// <returns>A slot; what is locked below it can never get there.</returns>
    public ulong FirstOpen(ulong current)
    {
        ulong epoch = current / (ulong)SlotsPerEpoch;
        return epoch > ProofWindow ? (epoch - ProofWindow) * (ulong)SlotsPerEpoch : 0;
    }

    /// <summary>The first slot on L1 in which the contract refuses the locked checkpoint of a slot.</summary>
    internal ulong FirstClosed(ulong slot) => ((slot / (ulong)SlotsPerEpoch) + ProofWindow + 1) * (ulong)SlotsPerEpoch;
}
