using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Network.Gossiping;

/// <summary>A gossiped message with its identity. A relay can change an encoding, but not the identity.</summary>
/// <param name="Key">Its position. The signer is filled in when it is verified.</param>
/// <param name="Subject">What tells it from others at that position.</param>
/// <param name="Message">The message.</param>
internal sealed record GossipItem(GossipKey Key, Hash256 Subject, IMessage Message)
{
    internal static GossipItem Of(IMessage message)
    {
        (GossipKey key, Hash256 subject) = message switch
        {
            Flashblock { Payload: var it } =>
                (new GossipKey(GossipTopic.Flashblock, it.Slot, it.Chunk, it.Index), it.Hash),
            ChunkProposal { Header: var it } => (new(GossipTopic.Chunk, it.Slot, it.Index), it.Hash),
            Ballot { Proposal: var it, IsCommit: var commits } =>
                (new(GossipTopic.Ballot, it.View.Slot, it.View.Index, commits ? 1u : 0), it.Hash),
            ViewCertificate { Proposal: var it, IsCommit: var commits } =>
                (new(GossipTopic.ViewCertificate, it.View.Slot, it.View.Index, commits ? 1u : 0), it.Hash),
            Skip { Range: var it, Context: var context } => (
                new(GossipTopic.Skip, it.To, 0, it.IsForgotten ? 2u : it.IsStandIn ? 1u : 0),
                it.MessageOf(context).Digest),
            FlashblockVote it => (new(GossipTopic.FlashblockVote, it.Slot, it.Chunk, it.Index), it.BlockHash),

            // By its whole encoding, so that a copy without an optional item does not keep the whole one out.
            ChunkAttestation it =>
                (new(GossipTopic.ChunkVote, it.Slot, it.Index, (uint)it.Attestation), Keccak256.Hash(it.Encode())),
            CheckpointAttestation it =>
                (new(GossipTopic.CheckpointVote, it.Slot, 0, (uint)it.Attestation), SubjectOf(it)),
            ChunkCertificate it => (new(GossipTopic.ChunkCertificate, it.Slot, it.Index), it.ChunkHash),
            CheckpointCertificate it =>
                (new(GossipTopic.CheckpointCertificate, it.Slot, 0, (uint)it.Attestation), it.CheckpointHash),
            LockCertificate { Checkpoint: var it } => (new(GossipTopic.Lock, it.Slot), it.Hash),
            Evidence it => (new(GossipTopic.Evidence, it.Position.Slot), Hash256.Zero),
            CertifiedBatch { Batch.Header: var it } => (GossipKey.Of(GossipTopic.CertifiedBatch, it), it.Hash),
            BatchOffer { Batch.Header: var it } => (GossipKey.Of(GossipTopic.BatchOffer, it), it.Hash),
            BatchReceipt it => (it.Offer with { Topic = GossipTopic.BatchReceipt }, it.Hash),
            PeerNote it => (new GossipKey((GossipTopic)it.Topic, it.Slot, 0, it.Round), Hash256.Zero),
            _ => throw new ArgumentException($"A {message.GetType().Name} is not gossiped.", nameof(message)),
        };
        return new GossipItem(key, subject, message);
    }

    /// <summary>Null if the bytes are no message.</summary>
    internal static GossipItem? Decode(ReadOnlySpan<byte> wire)
    {
        if (wire.IsEmpty)
        {
            return null;
        }

        ReadOnlySpan<byte> encoded = wire[1..];
        IMessage? message = (GossipTopic)wire[0] switch
        {
            GossipTopic.Flashblock => Read<Flashblock>(encoded),
            GossipTopic.Chunk => ChunkProposal.DecodeStored(encoded),
            GossipTopic.Ballot => Read<Ballot>(encoded),
            GossipTopic.ViewCertificate => Read<ViewCertificate>(encoded),
            GossipTopic.Skip => Read<Skip>(encoded),
            GossipTopic.FlashblockVote => FlashblockVote.Decode(encoded),
            GossipTopic.ChunkVote => Read<ChunkAttestation>(encoded),
            GossipTopic.CheckpointVote => Read<CheckpointAttestation>(encoded),
            GossipTopic.ChunkCertificate => Read<ChunkCertificate>(encoded),
            GossipTopic.CheckpointCertificate => Read<CheckpointCertificate>(encoded),
            GossipTopic.Lock => Read<LockCertificate>(encoded),
            GossipTopic.Evidence => Read<Evidence>(encoded),
            GossipTopic.CertifiedBatch => ReadWithBatch<BatchCertificate>(encoded, static it => it.Header)
                is var (certificate, batch) ? new CertifiedBatch(certificate, batch) : null,
            GossipTopic.BatchOffer => ReadWithBatch<BatchProposal>(encoded, static it => it.Header)
                is var (proposal, batch) ? new BatchOffer(proposal, batch) : null,
            GossipTopic.BatchReceipt => BatchReceipt.Decode(encoded),
            GossipTopic.BatchRequest or GossipTopic.BatchAnswer =>
                Read<PeerNote>(encoded) is { } note && note.Topic == wire[0] ? note : null,
            _ => null,
        };
        return message is null ? null : Of(message);
    }

    /// <summary>Decodes a message of the protocol; null if the bytes are none.</summary>
    internal static T? Read<T>(ReadOnlySpan<byte> encoded)
        where T : class, IMessage<T> => (T.Decode(encoded) as Decoded<T>.Ok)?.Value;

    internal byte[] Encode() => [(byte)Key.Topic, .. Message.Encode()];

    /// <summary>What the pool keeps: no transactions, and of a flashblock only its block hash.</summary>
    internal GossipItem Stripped() => Message switch
    {
        Flashblock it => this with { Message = new StrippedFlashblock(it.Payload.Diff.BlockHash) },
        ChunkProposal it => this with { Message = it.WithoutBodies() },
        CertifiedBatch it => this with { Message = it.Certificate },
        BatchOffer it => this with { Message = it.Proposal },
        _ => this,
    };

    /// <summary>A pooled message as it travels; null if it needs a batch that is not found by its hash.</summary>
    internal GossipItem? Restored(Func<Hash256, Batch?> find) => Message switch
    {
        BatchCertificate it => find(Subject) is { } batch ? Of(new CertifiedBatch(it, batch)) : null,
        BatchProposal it => find(Subject) is { } batch ? Of(new BatchOffer(it, batch)) : null,
        _ => this,
    };

    /// <summary>Whether it says all that another message at its position does. A skip covers narrower ones.</summary>
    internal bool Covers(GossipItem other) => (Message, other.Message) is (Skip own, Skip narrower)
        ? own.Range.From <= narrower.Range.From
        : Subject == other.Subject;

    internal GossipItem By(Address signer) => this with { Key = Key with { Signer = signer } };

    /// <summary>A message and its batch; null if the bytes are none, or the message is about another batch.</summary>
    private static (T Message, Batch Batch)? ReadWithBatch<T>(ReadOnlySpan<byte> encoded, Func<T, BatchHeader> headerOf)
        where T : class, IMessage<T>
    {
        RlpReader fields = new(encoded);
        return fields.TryReadItem(out ReadOnlySpan<byte> first) && fields.TryReadItem(out ReadOnlySpan<byte> second)
            && fields.TryEnd() && Read<T>(first) is { } message && Read<Batch>(second) is { } batch
            && (batch.Context, batch.Header) == (message.Context, headerOf(message))
                ? (message, batch)
                : null;
    }

    private static Hash256 SubjectOf(CheckpointAttestation vote) => vote.Data is { } data
        ? Keccak256.Hash((byte[])[.. vote.CheckpointHash.ToArray(), .. data.Blobs.Hash.ToArray()])
        : vote.CheckpointHash;
}

/// <summary>What the pool keeps of a flashblock, so that it can tell which votes are for it.</summary>
internal sealed record StrippedFlashblock(Hash256 BlockHash) : IMessage
{
    public byte[] Encode() => throw new InvalidOperationException("Only the identity of this flashblock was kept.");
}
