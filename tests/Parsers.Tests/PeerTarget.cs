using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tests.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Protocol.Voting;

namespace Cloud.Parsers.Tests;

/// <summary>The frames between installations, and the messages in them.</summary>
internal sealed class PeerTarget : Target
{
    internal override IEnumerable<byte[]> Seeds()
    {
        MessageGenerators any = new(1);
        TestBatches batches = new();
        Batch batch = batches.Make();
        CheckpointHeader head = new(4, any.Hash(), 44, 1, default, default, default, default, default, 1, default, 0);
        Proposal proposal = Proposal.Of(new ViewId(4, 0), new ViewId(3, 2), [head], isLast: false);
        IMessage[] messages =
        [
            any.Flashblock(), any.ChunkProposal(), any.ChunkAttestation(), any.CheckpointAttestation(),
            any.ChunkCertificate(), any.CheckpointCertificate(), any.LockCertificate(), any.Evidence(),
            new Skip(any.Context(), new SkipRange(new ViewId(5, 2), 9, SkipKind.Bonded), any.Signature()),
            new PeerNote(any.Context(), (byte)GossipTopic.BatchRequest, 1, 2, 3, any.Text(96))
            {
                Signature = any.Signature(),
            },
            new BatchOffer(batches.Propose(batch), batch), new CertifiedBatch(batches.Certify(batch), batch),
            new Ballot(any.Context(), false, proposal, any.Signature()),
            new ViewCertificate(any.Context(), true, proposal, any.Signers()),
        ];
        return
        [
            .. messages.Select(message => GossipItem.Of(message).Encode()),
            (new PeerRequest(RequestKind.Bodies, 3) { Hashes = [any.Hash()] }).ToFrame(1).Encode(),
            any.CheckpointProposal().Encode(),
        ];
    }

    internal override bool Accepts(byte[] input)
    {
        if (PeerFrame.Decode(input) is { } frame)
        {
            PeerRequest.Read(frame);
            Assert.True(frame.Encode().AsSpan().SequenceEqual(input));
            return true;
        }

        if (GossipItem.Decode(input) is { } item)
        {
            Assert.Equal(item.Key, GossipItem.Decode(item.Encode())?.Key);
            return true;
        }

        // These come as answers to requests.
        return VotingMessages.Decode(input) is not null || Is<CheckpointProposal>(input) || Is<Batch>(input)
            || Is<FlashblockCertificate>(input) || Is<ListedFlashblock>(input) || Is<BlsKey>(input);
    }

    private static bool Is<T>(byte[] input)
        where T : class, IMessage<T>
    {
        T? message = GossipItem.Read<T>(input);
        Assert.True(message?.Encode().AsSpan().SequenceEqual(input) ?? true);
        return message is not null;
    }
}
