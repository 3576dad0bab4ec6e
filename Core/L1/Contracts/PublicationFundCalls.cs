using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.Protocol.Committees;

namespace Cloud.L1.Contracts;

/// <summary>The contract that pays who posts checkpoints: its creation, and calldata of its functions.</summary>
public static class PublicationFundCalls
{
    /// <summary>The transaction data that deploys one. It has what is sent to it.</summary>
    /// <param name="rollup">The rollup.</param>
    /// <param name="reward">Wei for a proven checkpoint.</param>
    /// <param name="lateShare">Part of it for who posted the checkpoint with its lock, in basis points.</param>
    /// <returns>Creation code and arguments.</returns>
    public static Bytes Creation(in Address rollup, in UInt256 reward, ushort lateShare) =>
        (byte[])[
            .. ContractArtifact.PublicationFund.CreationCode.Span,
            .. PublicationFundAbi.Constructor(rollup, reward, lateShare).Span];

    /// <summary>Has who posted a checkpoint paid.</summary>
    /// <param name="number">Number of the checkpoint, which is proven.</param>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="committee">The committee of its epoch.</param>
    /// <returns>Calldata.</returns>
    public static Bytes Claim(ulong number, CheckpointRecord checkpoint, Committee committee)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        ArgumentNullException.ThrowIfNull(committee);
        return PublicationFundAbi.Claim(number, checkpoint.ToAbi(), committee.Seed, committee.Members);
    }
}
