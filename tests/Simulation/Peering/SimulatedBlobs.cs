using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Network.Ports;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Simulation.Doubles;

namespace Cloud.Simulation.Peering;

/// <summary>L1 as one silo uses it, with the silo's own blob store. The store keeps what the silo packs.</summary>
/// <remarks>All data of a checkpoint stands for one blob, and its Keccak-256 for the versioned hash.</remarks>
internal sealed class SimulatedBlobs(SimulatedL1Adapter l1, Dictionary<Hash256, Bytes> disk, int padding)
    : IL1, IBlobShelf
{
    public IAsyncEnumerable<L1Update> FollowAsync(L1BlockRef? after, CancellationToken cancellationToken = default) =>
        l1.FollowAsync(after, cancellationToken);

    public Task<ImmutableArray<ChunkProposal>?> ReadAsync(
        ulong number, CheckpointHeader header, CancellationToken cancellationToken = default) =>
        l1.ReadAsync(number, header, cancellationToken);

    public Task<ImmutableArray<ChunkProposal>?> ReadLockedAsync(
        LockedBlobs blobs, CancellationToken cancellationToken = default) =>
        Task.FromResult<ImmutableArray<ChunkProposal>?>(
            blobs.VersionedHashes is [var hash] && disk.TryGetValue(hash, out Bytes data)
                ? SimulatedL1Adapter.Unpack(data.Span).Chunks
                : null);

    public async Task<PackingOutcome> PackAsync(
        CheckpointPublication publication, CancellationToken cancellationToken = default)
    {
        PackingOutcome outcome = await l1.PackAsync(publication, padding);
        if (outcome is PackingOutcome.Packed { VersionedHashes: [var hash], Request.Payload.Blobs: var parts })
        {
            disk[hash] = parts.SelectMany(static part => part.ToArray()).ToArray();
        }

        return outcome;
    }

    public Task<bool> IsDataOfAsync(
        CheckpointHeader header, LockedBlobs blobs, CancellationToken cancellationToken = default) =>
        blobs.VersionedHashes.All(disk.ContainsKey)
            ? l1.IsDataOfAsync(header, blobs, cancellationToken)
            : Task.FromResult(false);

    public Task<Bytes?> FindAsync(Hash256 versionedHash, CancellationToken cancellationToken) =>
        Task.FromResult(disk.TryGetValue(versionedHash, out Bytes blob) ? blob : (Bytes?)null);

    public Task<bool> AddAsync(Hash256 versionedHash, Bytes blob, CancellationToken cancellationToken)
    {
        bool isIt = Keccak256.Hash(blob.Span) == versionedHash;
        if (isIt)
        {
            disk[versionedHash] = blob;
        }

        return Task.FromResult(isIt);
    }
}
