using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;

namespace Cloud.Replica.Views;

/// <summary>What memory keeps of a locked chunk that is stored before L1 has settled it.</summary>
/// <param name="Outline">The chunk with an empty list of transactions. The signature is that of the whole.</param>
/// <param name="Hash">Hash of the whole chunk.</param>
/// <param name="Block">Its block.</param>
/// <param name="Transactions">How many transactions it has.</param>
/// <param name="Certificate">Its certificate; null if that never reached this node.</param>
public sealed record ParkedChunk(
    ChunkProposal Outline, Hash256 Hash, BlockId Block, int Transactions, ChunkCertificate? Certificate)
{
    /// <summary>The slot.</summary>
    public ulong Slot => Outline.Header.Slot;

    /// <summary>The chunk as it was signed, without bodies.</summary>
    /// <param name="transactions">The transactions of its block.</param>
    /// <returns>The proposal.</returns>
    public ChunkProposal Restore(ImmutableArray<Transaction> transactions) => Listing(Outline, transactions);

    /// <summary>A chunk with another list of transactions, and without bodies.</summary>
    internal static ChunkProposal Listing(ChunkProposal chunk, ImmutableArray<Transaction> transactions)
    {
        ChunkHeader header = chunk.Header;
        ImmutableArray<Hash256> hashes = [.. transactions.Select(static transaction => transaction.Hash)];
        return new ChunkProposal(
            chunk.Context,
            new(header.Slot, header.Producer, header.Index, header.IsLast, header.InHash, header.Block, hashes),
            chunk.Signature);
    }

    /// <summary>The one with a block number, among consecutive ones; null for none.</summary>
    internal static ParkedChunk? Find(ImmutableArray<ParkedChunk> chunks, ulong number) =>
        chunks is [var first, ..] && number >= first.Block.Number && number <= chunks[^1].Block.Number
            ? chunks[(int)(number - first.Block.Number)]
            : null;
}
