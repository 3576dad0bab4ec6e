using System.Collections.Immutable;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Transactions;
using Cloud.Protocol.Voting;

namespace Cloud.Gateway.Status;

/// <summary>Signed messages about a chunk, without its transactions: those are in its block, from which the messages are put together again. So what is kept does not grow with the load.</summary>
internal sealed class ChunkProofs
{
    /// <summary>About what is kept of a flashblock, in bytes: two filters over logs and a dozen hashes.</summary>
    private const int FlashblockLength = 1024;
    private const int ProposalLength = 1536;
    private const int CertificateLength = 4096;

    private readonly List<SignedFlashblock> _flashblocks = [];
    private ChunkProposal? _proposal;
    private Hash256 _proposalHash;

    public bool HasProposal => _proposal is not null;

    public ChunkCertificate? Certificate { get; private set; }

    /// <summary>The newest certificate from while the chunk was built; null for none, and where there is one of the whole chunk.</summary>
    public FlashblockCertificate? EarlyCertificate { get; private set; }

    /// <summary>A quorum's commits, and the headers from their proposal down to this chunk's; null for none.</summary>
    public (ViewCertificate Certificate, ImmutableArray<CheckpointHeader> Headers)? Commit { get; private set; }

    /// <summary>About how many bytes they take.</summary>
    public long Bytes { get; private set; }

    /// <summary>What the producer signed with each flashblock.</summary>
    public IEnumerable<(Statement Statement, Signature Signature)> FlashblockSignatures =>
        from kept in _flashblocks
        let payload = kept.Flashblock.Payload
        let duty = Duty.Flashblock(payload.Slot, payload.Chunk, payload.Index)
        select (new Statement(duty, kept.Hash), kept.Flashblock.Signature);

    /// <summary>Keeps a flashblock.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <param name="first">Place of its first transaction in the block.</param>
    public void Add(Flashblock flashblock, int first)
    {
        FlashblockPayload payload = flashblock.Payload;
        _flashblocks.Add(new SignedFlashblock(payload.Hash, flashblock with { Payload = payload.WithTransactions([]) }, first, payload.Diff.Transactions.Length));
        Bytes += FlashblockLength;
    }

    public void Add(ChunkProposal proposal)
    {
        _proposal = new ChunkProposal(proposal.Context, WithTransactions(proposal.Header, []), proposal.Signature);
        _proposalHash = proposal.Header.Hash;
        Bytes += ProposalLength;
    }

    public void Add(ChunkCertificate certificate)
    {
        Bytes += EarlyCertificate is null ? CertificateLength : 0;
        Certificate = certificate;
        EarlyCertificate = null;
    }

    public void Add(ViewCertificate commits, ImmutableArray<CheckpointHeader> headers)
    {
        Bytes += Commit is null ? CertificateLength + (headers.Length * CheckpointHeader.MaxLength) : 0;
        Commit = (commits, headers);
    }

    public void Add(FlashblockCertificate certificate)
    {
        if (Certificate is null)
        {
            Bytes += EarlyCertificate is null ? CertificateLength : 0;
            EarlyCertificate = certificate;
        }
    }

    /// <summary>What shows that a quorum signed the chunk up to a flashblock with a transaction or a later one.</summary>
    /// <param name="transactions">The block's transactions.</param>
    /// <param name="index">The transaction's place among them.</param>
    /// <returns>Null where none did, or what it takes is not kept.</returns>
    public ProofRung.AttestedFlashblock? EarlyAttestation(ImmutableArray<Transaction> transactions, int index)
    {
        if (EarlyCertificate is not { } certificate || _flashblocks is not [{ Flashblock.Payload.Base: { } fields }, ..]
            || _flashblocks.Find(flashblock => flashblock.Flashblock.Payload.Index == certificate.Index) is not { } last || index >= last.First + last.Count
            || last.First + last.Count > transactions.Length)
        {
            return null;
        }

        ImmutableArray<Bytes> raw = [.. transactions.AsSpan(0, last.First + last.Count).ToArray().Select(transaction => transaction.Raw)];
        BlockHeader header = FlashblockAssembler.HeaderOf(fields, last.Flashblock.Payload.Diff, raw);
        return header.ComputeHash() == certificate.BlockHash
            ? new ProofRung.AttestedFlashblock(certificate, header, index, OrderedTrie.Prove(raw, static (transaction, writer) => writer.WriteRaw(transaction.Span), index))
            : null;
    }

    /// <summary>Whether a flashblock is here.</summary>
    public bool HasFlashblock(Hash256 payloadHash) => _flashblocks.Exists(flashblock => flashblock.Hash == payloadHash);

    /// <summary>The flashblock that has a transaction, as it was signed.</summary>
    /// <param name="transactions">The block's transactions, at least those up to this flashblock's last.</param>
    /// <param name="index">The transaction's place among them.</param>
    /// <returns>Null where it is not kept, or where the block has others than those that were shown.</returns>
    public Flashblock? FlashblockWith(ImmutableArray<Transaction> transactions, int index)
    {
        foreach (SignedFlashblock kept in _flashblocks)
        {
            if (index >= kept.First && index < kept.First + kept.Count && kept.First + kept.Count <= transactions.Length)
            {
                ImmutableArray<Bytes> raw = [.. transactions.AsSpan(kept.First, kept.Count).ToArray().Select(transaction => transaction.Raw)];
                Flashblock whole = kept.Flashblock with { Payload = kept.Flashblock.Payload.WithTransactions(raw) };
                return whole.Payload.Hash == kept.Hash ? whole : null;
            }
        }

        return null;
    }

    /// <summary>The proposal as it was signed.</summary>
    /// <param name="transactions">The block's transactions.</param>
    /// <returns>Null where it is not kept, or was made over others.</returns>
    public ChunkProposal? Proposal(ImmutableArray<Transaction> transactions)
    {
        if (_proposal is not { } kept)
        {
            return null;
        }

        ChunkHeader header = WithTransactions(kept.Header, [.. transactions.Select(transaction => transaction.Hash)]);
        return header.Hash == _proposalHash ? new ChunkProposal(kept.Context, header, kept.Signature) : null;
    }

    private static ChunkHeader WithTransactions(ChunkHeader header, ImmutableArray<Hash256> transactions) =>
        new(header.Slot, header.Producer, header.Index, header.IsLast, header.InHash, header.Block, transactions);

    private sealed record SignedFlashblock(Hash256 Hash, Flashblock Flashblock, int First, int Count);
}
