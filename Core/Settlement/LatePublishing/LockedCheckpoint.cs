using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.LatePublishing;

/// <summary>A locked checkpoint with all that posting it takes: whoever has it needs nobody else.</summary>
/// <param name="Lock">A quorum's votes to lock it.</param>
/// <param name="Blobs">Its data with a quorum's attestations.</param>
public sealed record LockedCheckpoint(LockCertificate Lock, ImmutableArray<Bytes> Blobs)
{
    /// <summary>The checkpoint.</summary>
    public CheckpointHeader Header => Lock.Checkpoint;

    /// <summary>The form in which it is handed on.</summary>
    /// <returns>RLP.</returns>
    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.WriteRaw(Lock.Encode());
        BlobList.Write(writer, Blobs);
        writer.EndList(list);
        return writer.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> gave.</summary>
    /// <param name="encoded">Any bytes.</param>
    /// <returns>The checkpoint; null for other bytes. What is in it is judged by <see cref="Check"/>.</returns>
    public static LockedCheckpoint? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader reader = new(encoded);
        return reader.TryReadList(out RlpReader fields) && reader.TryEnd() && fields.TryReadItem(out ReadOnlySpan<byte> votes) && BlobList.Read(ref fields) is { } blobs && fields.TryEnd()
            && blobs.All(static blob => blob.Length == BlobSidecar.BlobLength) && LockCertificate.Decode(votes) is Decoded<LockCertificate>.Ok { Value: { } locked }
            ? new LockedCheckpoint(locked, blobs)
            : null;
    }

    /// <summary>Looks for damage before it costs anything: an older contract also takes unreadable blobs.</summary>
    /// <param name="domains">The rollup.</param>
    /// <param name="committee">The committee of the checkpoint's epoch.</param>
    /// <returns>What is wrong; null where all is good.</returns>
    public string? Check(SigningDomains domains, Committee committee)
    {
        if (Lock.Check(domains, committee) is var votes and not CertificateCheck.Valid)
        {
            return $"its lock is invalid: {votes.GetType().Name}";
        }

        if (!OpenedBody.Open(Blobs).TryGet(out OpenedBody? body, out BlobRefusal? refusal)
            || !body.Find(Header.Hash, Header.Slot).TryGet(out _, out refusal))
        {
            return $"its blobs are damaged: {refusal.Message}";
        }

        CheckpointRecord record = new(Header.Hash, default, Header.Slot, 0);
        return BlobFrame.IsBatch(Blobs[0].Span) ? "its blobs are those of a batch"
            : AttestationCheck.Find(domains, committee, record, Blobs[0].Span) is { } fault ? $"the attestations in its blobs are bad: {fault.GetType().Name}"
            : CheckBlobs();
    }

    /// <summary>Holds the blobs against the lock. Null where they fit, or where it names none.</summary>
    internal string? CheckBlobs() =>
        Lock.Data is { } named && !AreBlobsOf(named.Blobs) ? "its blobs are not those that its lock names" : null;

    /// <summary>What L1 calls its blobs. Not every lock names them.</summary>
    internal LockedBlobs HashBlobs() =>
        Lock.Data?.Blobs ?? new([.. Blobs.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)]);

    private bool AreBlobsOf(LockedBlobs named) => Blobs.Length == named.VersionedHashes.Length
        && Blobs.Zip(named.VersionedHashes).All(static blob => KnownBlobs.Is(blob.First.Span, blob.Second));
}
