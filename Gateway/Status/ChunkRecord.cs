using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Status;

/// <summary>What is known of a chunk besides its block. It is stored with its slot.</summary>
internal sealed class ChunkRecord
{
    public required ulong Slot { get; init; }

    public required uint Index { get; init; }

    public required ulong Number { get; init; }

    /// <summary>How many chunks its slot had before it. This tells rivals apart.</summary>
    public int Ordinal { get; init; }

    public Address Producer { get; set; }

    public DateTimeOffset OpenedAt { get; init; }

    /// <summary>Null until it is sealed, and while only its block is known.</summary>
    public Hash256? Hash { get; set; }

    public Hash256? BlockHash { get; set; }

    /// <summary>Null until it is sealed. The chain has no header of a chunk that has left it.</summary>
    public BlockFields? Block { get; set; }

    public Hash256 InHash { get; set; }

    public bool IsLast { get; set; }

    /// <summary>The producer's signature of the sealed chunk; the default for one from L1, or adopted.</summary>
    public Signature Signature { get; set; }

    public bool IsPruned { get; set; }

    public bool IsAbandoned { get; set; }

    public int Transactions { get; set; }

    public ulong GasUsed { get; set; }

    public long Size { get; set; }

    public DateTimeOffset? SealedAt { get; set; }

    public DateTimeOffset? ExecutedAt { get; set; }

    public DateTimeOffset? CertifiedAt { get; set; }

    /// <summary>When the committed tip reached it; null while it is above that tip.</summary>
    public DateTimeOffset? CommittedAt { get; set; }

    /// <summary>When its transactions reached each status from attested on.</summary>
    public Dictionary<Tip, DateTimeOffset> Reached { get; init; } = [];

    public ChunkCertificate? Certificate { get; set; }

    /// <summary>The newest certificate from while it was built; null once there is one of the whole chunk.</summary>
    public FlashblockCertificate? EarlyCertificate { get; set; }

    public CommitProof? Commit { get; set; }

    /// <summary>A few of its flashblocks, once its body is deleted.</summary>
    public ImmutableArray<FlashblockDocument> Outline { get; set; } = [];

    /// <summary>Null while it is only on disk: see <see cref="SlotStore.BodyOf"/>.</summary>
    [JsonIgnore]
    public ChunkBody? Body { get; set; }

    public bool IsLive => !IsPruned && !IsAbandoned;

    public bool IsSealed => BlockHash is not null;

    public bool IsSigned => !Signature.R.IsZero;

    public TransactionPlace Place => new(Slot, Index, Hash ?? default, new BlockId(Number, BlockHash ?? default));

    public void Seal(BlockHeader header, Hash256 hash, ImmutableArray<Transaction> transactions, DateTimeOffset at)
    {
        (BlockHash, Block, GasUsed) = (hash, BlockFields.Of(header), header.GasUsed);
        (Transactions, Size) = (transactions.Length, transactions.Sum(static one => (long)one.Raw.Length));
        (SealedAt, ExecutedAt) = (SealedAt ?? at, at);
    }

    public void Sign(ChunkHeader header, Signature signature) => (Hash, InHash, IsLast, Producer, Signature) =
        (header.Hash, header.InHash, header.IsLast, header.Producer, signature);

    /// <summary>Puts its header together from its block, so that nothing stored grows with the transactions.</summary>
    public ChunkHeader HeaderOf(BlockView block) => new(
        Slot, Producer, Index, IsLast, InHash, block.Header, [.. block.Transactions.Select(static one => one.Hash)]);

    /// <summary>What documents show of a block's header.</summary>
    internal sealed record BlockFields(Hash256 ParentHash, Hash256 StateRoot, UInt256 BaseFee, ulong Timestamp)
    {
        public static BlockFields Of(BlockHeader header) =>
            new(header.ParentHash, header.StateRoot, header.BaseFeePerGas, header.Timestamp);
    }

    /// <summary>A quorum's commits, and the headers from their proposal down to this chunk's.</summary>
    internal sealed record CommitProof(ViewCertificate Certificate, ImmutableArray<CheckpointHeader> Headers);
}
