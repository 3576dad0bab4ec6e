using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Proposing;

/// <summary>What happens to a <see cref="ProposerMachine"/>.</summary>
public abstract record ProposerInput
{
    private ProposerInput()
    {
    }

    /// <summary>An instant that was asked for, or any other.</summary>
    public sealed record Tick : ProposerInput;

    /// <summary>The block to build on is known.</summary>
    /// <param name="Block">Its hash.</param>
    /// <param name="MayRest">Whether a slot without transactions may stay without a chunk.</param>
    public sealed record ParentChosen(Hash256 Block, bool MayRest = false) : ProposerInput;

    /// <summary>How many transactions could be in a chunk now.</summary>
    /// <param name="Count">The number.</param>
    /// <param name="NewestAt">When the newest transaction of the chain came into a chunk; null where that is long ago.</param>
    /// <param name="LowersBaseFee">Whether empty chunks are needed to lower the base fee.</param>
    public sealed record TransactionsAvailable(int Count, DateTimeOffset? NewestAt = null, bool LowersBaseFee = false)
        : ProposerInput;

    /// <summary>The builder sealed the chunk.</summary>
    /// <param name="Header">The chunk.</param>
    /// <param name="BlockHash">Hash of its block.</param>
    /// <param name="IsSlotFull">Whether gas, transactions or data of the slot are used up, so that no other chunk makes sense.</param>
    public sealed record ChunkBuilt(ChunkHeader Header, Hash256 BlockHash, bool IsSlotFull = false) : ProposerInput;

    /// <summary>Too few transactions turned out to be valid: the fork is where it was.</summary>
    public sealed record TooFewTransactions : ProposerInput;

    /// <summary>The builder failed.</summary>
    public sealed record BuildFailed : ProposerInput;

    /// <summary>The signature that was asked for.</summary>
    /// <param name="Signature">The signature; its duty is durable in the ledger.</param>
    public sealed record Signed(Signature Signature) : ProposerInput;

    /// <summary>The ledger refused the signature.</summary>
    public sealed record SigningRefused : ProposerInput;

    /// <summary>What was to be stored is durable.</summary>
    public sealed record Stored : ProposerInput;

    /// <summary>What was to be stored is not: a chunk, or a flashblock of the chunk under construction.</summary>
    public sealed record StorageFailed : ProposerInput;

    /// <summary>Work for the slot ended in an unexpected exception, so its answer will never come.</summary>
    /// <param name="Effect">The effect that it carried out; null for the search for the slot's parent.</param>
    public sealed record Faulted(ProposerEffect? Effect) : ProposerInput;

    /// <summary>The committee has signed off the slot's checkpoint.</summary>
    /// <param name="Header">The checkpoint.</param>
    /// <param name="Certificate">Its certificate.</param>
    public sealed record CheckpointCertified(CheckpointHeader Header, CheckpointCertificate Certificate)
        : ProposerInput;

    /// <summary>L1 is followed through the slot before.</summary>
    /// <param name="Standing">What it has.</param>
    public sealed record ParentSynced(ParentStanding Standing) : ProposerInput;

    /// <summary>A process takes the slot over from the journal, in place of <see cref="ParentChosen"/>.</summary>
    /// <param name="Block">The block that the slot is built on.</param>
    /// <param name="Chunks">The chunks that are signed and stored.</param>
    /// <param name="IsChunkOpen">Whether flashblocks of the next chunk were shown.</param>
    public sealed record Resumed(Hash256 Block, ImmutableArray<ChunkProposal> Chunks, bool IsChunkOpen) : ProposerInput
    {
        /// <summary>Whether the open chunk has its last flashblock already, and only has to be signed.</summary>
        public bool IsChunkComplete { get; init; }

        /// <summary>Whether a proposal has ended the slot, or a skip.</summary>
        public bool IsEnded { get; init; }
    }
}
