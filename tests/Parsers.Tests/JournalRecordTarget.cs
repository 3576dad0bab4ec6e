using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Tests.Messages;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.Journaling;
using static Cloud.Replica.Journaling.NodeRecord;

namespace Cloud.Parsers.Tests;

/// <summary>The content of a journal's record, behind the checksum.</summary>
internal sealed class JournalRecordTarget : Target
{
    internal override IEnumerable<byte[]> Seeds()
    {
        MessageGenerators any = new(1);
        TestBatches batches = new();
        Batch batch = batches.Make();
        DateTimeOffset at = batches.Now;
        NodeRecord[] records =
        [
            new Submitted(at, batches.Transfer(0), default, IsOwn: true), new Shown(at, any.Flashblock()),
            new Executed(at, any.ChunkProposal()), new Certified(at, any.ChunkCertificate()),
            new CheckpointProposed(at, any.CheckpointProposal()), new Locked(at, any.LockCertificate()),
            new Intended(at, any.FlashblockPayload()), new Voided(at, any.CheckpointHeader()),
            new BatchStored(at, batch), new BatchCertified(at, batches.Certify(batch)), new BatchesExpired(at, at, [1]),
            new Term(at, 1, any.Address(), new(1, 2, any.Hash())), new Copy(new Dropped(at, any.Hash(), "reason")),
        ];
        return records.Select(record => NodeRecordCodec.Encode(record, _ => 0));
    }

    internal override bool Accepts(byte[] input)
    {
        if (Decode(input) is not { } record)
        {
            return false;
        }

        // Compaction writes a record anew.
        Assert.NotNull(Decode(NodeRecordCodec.Encode(record, _ => 0)));
        return true;
    }

    private static NodeRecord? Decode(byte[] encoded) =>
        NodeRecordCodec.Decode(encoded, distance => distance == 1 ? new byte[] { 1 } : default(Bytes?));
}
