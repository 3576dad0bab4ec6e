using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Publishing;

/// <summary>All that a checkpoint's transactions are made of. Kept until the publication is final: pools and nodes forget blobs.</summary>
/// <remarks>The checkpoint's own transaction carries the first blobs. What it has no room for is posted before.</remarks>
/// <param name="Header">The checkpoint.</param>
/// <param name="Signature">The proposer's signature of header and blobs (<see cref="RollupDigests.Publication"/>).</param>
/// <param name="ProposerProof">Shows the contract who proposes in the slot (<see cref="Protocol.Committees.CommitteeTree.ProposerProof"/>).</param>
/// <param name="DepositCount">Messages of the inbox consumed with the checkpoint and all before it.</param>
/// <param name="Blobs">The data, from 1 blob to <see cref="BlobFrame.MaxBlobs"/>.</param>
/// <param name="InvalidateFirst">Number of a checkpoint with bad attestations that goes in the same transaction; null for none.</param>
/// <param name="Invalidation">Calldata that removes it; empty for none.</param>
public sealed record PublicationPayload(
    CheckpointHeader Header,
    CompactSignature Signature,
    Bytes ProposerProof,
    ulong DepositCount,
    ImmutableArray<Bytes> Blobs,
    ulong? InvalidateFirst = null,
    Bytes Invalidation = default)
{
    private const ulong Version = 1;
    private const ulong VersionWithFullParts = 2;
    private const ulong VersionWithDenseParts = 3;
    private const int MaxFieldLength = 1 << 20;

    /// <summary>Versioned hashes of all blobs where they take several transactions; none where one is enough.</summary>
    public ImmutableArray<Hash256> VersionedHashes { get; init; } = [];

    /// <summary>Which blobs go into which transaction. It stays as it was when the publication was queued.</summary>
    public PartLayout Layout { get; init; } = PartLayout.Dense;

    /// <summary>How many transactions come before the checkpoint's own.</summary>
    public int Parts => Layout.Parts(Blobs.Length);

    /// <summary>The call that proposes it, together with the invalidation where there is one.</summary>
    /// <param name="parentBlobs"><see cref="CheckpointRecord.BlobsHash"/> of the checkpoint below.</param>
    /// <param name="locked">Its lock; null for a checkpoint in its window.</param>
    internal PostingCall CallOn(Hash256 parentBlobs, CheckpointLock? locked = null) =>
        new(Blobs, VersionedHashes, Layout, parts =>
        {
            Bytes propose = parts.Length == 0 && locked is null
                ? RollupCalls.Propose(parentBlobs, Signature, Header.Encode(), DepositCount, ProposerProof.Span)
                : RollupCalls.ProposeWith(
                    parentBlobs, Signature, Header.Encode(), DepositCount, ProposerProof.Span, [.. parts], locked);
            return Invalidation.IsEmpty ? propose : RollupAbi.Multicall([Invalidation, propose]);
        });

    /// <summary>The stored form.</summary>
    /// <returns>RLP.</returns>
    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.Write(Parts == 0 ? Version : Layout == PartLayout.Full ? VersionWithFullParts : VersionWithDenseParts);
        writer.WriteRaw(Header.Encode());
        writer.Write(Signature.R);
        writer.Write(Signature.Vs);
        writer.Write(ProposerProof);
        writer.Write(DepositCount);
        writer.Write((InvalidateFirst ?? 0) + (InvalidateFirst is null ? 0UL : 1));
        writer.Write(Invalidation);
        BlobList.Write(writer, Blobs);
        if (Parts > 0)
        {
            int hashes = writer.BeginList();
            foreach (Hash256 hash in VersionedHashes)
            {
                writer.Write(hash);
            }

            writer.EndList(hashes);
        }

        writer.EndList(list);
        return writer.ToArray();
    }

    /// <summary>Reads the stored form.</summary>
    /// <param name="stored">What <see cref="Encode"/> gave.</param>
    /// <returns>The payload; null for other bytes.</returns>
    public static PublicationPayload? Decode(ReadOnlySpan<byte> stored)
    {
        RlpReader reader = new(stored);
        if (!reader.TryReadList(out RlpReader fields) || !reader.TryEnd() || !fields.TryReadUInt64(out ulong version) || version is not (Version or VersionWithFullParts or VersionWithDenseParts)
            || !fields.TryReadItem(out ReadOnlySpan<byte> encoded) || CheckpointHeader.Decode(encoded) is not Decoded<CheckpointHeader>.Ok { Value: { } header }
            || !fields.TryReadHash256(out Hash256 r) || !fields.TryReadHash256(out Hash256 vs) || !fields.TryReadBytes(MaxFieldLength, out Bytes proof)
            || !fields.TryReadUInt64(out ulong deposits) || !fields.TryReadUInt64(out ulong invalidate) || !fields.TryReadBytes(MaxFieldLength, out Bytes invalidation)
            || BlobList.Read(ref fields) is not { } blobs || version == Version == blobs.Length > BlobSidecar.MaxBlobs
            || ReadHashes(ref fields, blobs.Length) is not { } hashes || !fields.TryEnd())
        {
            return null;
        }

        return new PublicationPayload(header, new CompactSignature(r, vs), proof, deposits, blobs, invalidate == 0 ? null : invalidate - 1, invalidation)
        {
            VersionedHashes = hashes,
            Layout = version == VersionWithFullParts ? PartLayout.Full : PartLayout.Dense,
        };
    }

    /// <inheritdoc/>
    public bool Equals(PublicationPayload? other) => other is not null && Encode().AsSpan().SequenceEqual(other.Encode());

    /// <inheritdoc/>
    public override int GetHashCode() => Header.GetHashCode();

    /// <summary>One hash for each blob where there are several transactions, none otherwise; null for anything else.</summary>
    private static ImmutableArray<Hash256>? ReadHashes(ref RlpReader fields, int count)
    {
        if (count <= BlobSidecar.MaxBlobs)
        {
            return [];
        }

        if (!fields.TryReadList(out RlpReader list) || !list.TryCountItems(out int hashes) || hashes != count)
        {
            return null;
        }

        ImmutableArray<Hash256>.Builder read = ImmutableArray.CreateBuilder<Hash256>(count);
        while (read.Count < count)
        {
            if (!list.TryReadHash256(out Hash256 hash))
            {
                return null;
            }

            read.Add(hash);
        }

        return read.MoveToImmutable();
    }
}
