using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Interfaces.Validators;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Rollups;

/// <summary>The locked checkpoints that the process's replica has and L1 has not.</summary>
/// <param name="replica">The replica.</param>
/// <param name="grains">The slots' grains, which keep the certificates.</param>
/// <param name="l1">Packs, and tells what L1 has.</param>
/// <param name="clock">The contract's time.</param>
/// <param name="queue">What is on its way to L1 with its proposer's signature; null where nobody publishes here.</param>
/// <param name="blobs">Has the blobs that the local validators have voted for.</param>
/// <param name="contract">The contract's version.</param>
internal sealed class ReplicaLocks(
    ReplicaNode replica,
    RollupGrains grains,
    RollupL1 l1,
    RollupClock clock,
    PublicationQueue? queue,
    BlobArchive blobs,
    IRollupContract contract) : ILockedCheckpoints, ILatePublications
{
    private volatile LockedCheckpoint? _last;

    /// <inheritdoc/>
    public ulong? LastSlot => l1.View is { } view && clock.SlotAt(view.Head.Timestamp) is { } current
        ? replica.View.Locks.LastOrDefault(held => held.Checkpoint.Slot <= current)?.Checkpoint.Slot
        : null;

    /// <inheritdoc/>
    public async Task<LatePublication?> FindNextAsync(CancellationToken cancellationToken = default) =>
        l1.View is { State: { } state } && FindOn(state.Pending.Record.PayloadHash) is { } next
            && await CompleteAsync(next, cancellationToken).ConfigureAwait(false) is { } complete
            ? LatePublication.Of(complete, state, clock)
            : null;

    /// <inheritdoc/>
    public async Task<LockCertificate?> FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken = default)
    {
        LockCertificate? found = FindOn(tip);
        if (found is null || queue is null || l1.View is not { } view)
        {
            return found;
        }

        PublicationLedger ledger = await queue.ReadAsync(cancellationToken).ConfigureAwait(false);
        Hash256 checkpoint = found.Checkpoint.Hash;

        // The queue keeps an expired publication until L1 is final, which takes a quarter of an hour on Ethereum.
        return ledger.Queue.Any(
            queued => queued.Job.Checkpoint == checkpoint && !queue.HasExpired(queued.Job, view.Head))
            ? null
            : found;
    }

    /// <inheritdoc/>
    public async Task<LockedCheckpoint?> CompleteAsync(LockCertificate locked, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(locked);
        CheckpointHeader header = locked.Checkpoint;
        if (_last is { } last && last.Header == header)
        {
            return last;
        }

        // Packing again gives the same blobs only while the compressor is the same, which a runtime upgrade may change.
        LockedBlobs? named = locked.Data?.Blobs;
        if (named is not null
            && await blobs.FindAsync(named.VersionedHashes, cancellationToken).ConfigureAwait(false) is { } kept)
        {
            return _last = new LockedCheckpoint(locked, kept);
        }

        SlotView? tally = await grains.Slot(header.Slot).View().WaitAsync(cancellationToken).ConfigureAwait(false);
        CheckpointCertificate? certificate = tally?.Certificate;
        return certificate?.CheckpointHash == header.Hash && replica.View.FindChunks(header) is { } chunks
            && await l1.PackAsync(
                new(header, certificate, chunks, default, DateTimeOffset.MaxValue) { IsForLockVote = true },
                cancellationToken).ConfigureAwait(false) is PackingOutcome.Packed packed
            && (named is null || named.VersionedHashes.SequenceEqual(packed.VersionedHashes))
            && (named is null && contract.LocksNameBlobs
                ? await NameBlobsAsync(locked, tally!.Proposal, new(packed.VersionedHashes), cancellationToken)
                    .ConfigureAwait(false)
                : locked) is { } complete
            ? _last = new LockedCheckpoint(complete, packed.Request.Payload.Blobs)
            : null;
    }

    /// <summary>Whether the lock and the data of a checkpoint are here.</summary>
    internal async Task<bool> HasAsync(Hash256 checkpoint, CancellationToken cancellationToken) =>
        replica.View.Locks.FirstOrDefault(held => held.Checkpoint.Hash == checkpoint) is { } locked
        && await CompleteAsync(locked, cancellationToken).ConfigureAwait(false) is not null;

    /// <summary>The first checkpoint on L1 that the replica skips, and the lock that belongs in its place.</summary>
    /// <returns>Null for none. Bad attestations are for <c>invalidate</c>, unless a lock can replace them.</returns>
    internal async Task<Damage?> FindDamagedAsync(RollupState state)
    {
        // A lock on top of the tip is the usual case. Only other ones are worth a turn of the replica.
        if (replica.View.Locks is not [var next, ..] || next.Checkpoint.Parent == state.Pending.Record.PayloadHash
            || await replica.FindL1TipAsync().ConfigureAwait(false) is not { FirstSkipped: { } number } seen
            || state.At(number) is not { } wrong)
        {
            return null;
        }

        bool belongs = next.Checkpoint.Hash == wrong.Record.PayloadHash
            ? !seen.CanBeInvalidated || (wrong == state.Pending && !contract.HasRemedies)
            : next.Data is not null && !seen.CanBeInvalidated;
        return belongs ? new Damage(wrong, next, contract.HasRemedies) : null;
    }

    /// <summary>Has a local member of the checkpoint's committee sign, through its slashing protection.</summary>
    internal async Task<SigningOutcome> SignAsync(
        IEnumerable<Address> local, LatePublication publication, Hash256 blobsHash, CancellationToken cancellationToken)
    {
        CheckpointHeader header = publication.Checkpoint.Header;
        foreach (Address member in local.Intersect(publication.Committee.Members))
        {
            SignReply reply = await grains.Validator(member).SignPublication(header.Slot, header.Hash, blobsHash)
                .WaitAsync(cancellationToken).ConfigureAwait(false);
            if (Signature.Decode(reply.Signature, out Signature signature) == SignatureFault.None)
            {
                return new SigningOutcome.Signed(signature);
            }
        }

        return new SigningOutcome.Failed("no member of its committee signs here", IsTransient: true);
    }

    /// <summary>The lock that builds on L1's tip, once the replica has accepted the tip's blobs.</summary>
    /// <remarks>A checkpoint on top of wrong blobs could never be proven, and would keep them from repair.</remarks>
    private LockCertificate? FindOn(Hash256 tip)
    {
        ImmutableArray<LockCertificate> unposted = replica.View.Locks;
        return unposted.Any(held => held.Checkpoint.Hash == tip)
            ? null
            : unposted.FirstOrDefault(held => held.Checkpoint.Parent == tip);
    }

    /// <summary>Has the voters repeat their votes with the blobs; null without a quorum.</summary>
    /// <remarks>An earlier release named none with <c>HoldsLocks</c> off. Its voters can still add them.</remarks>
    private async Task<LockCertificate?> NameBlobsAsync(
        LockCertificate locked, CheckpointProposal? proposal, LockedBlobs named, CancellationToken cancellationToken)
    {
        if (proposal?.Header != locked.Checkpoint
            || l1.View?.State.Committees.GetValueOrDefault(clock.EpochOf(proposal.Header.Slot)) is not Committee voters)
        {
            return null;
        }

        AttestReply<CheckpointAttestation>[] replies = await Task
            .WhenAll(voters.Members.Select(member => grains.Validator(member).Lock(proposal, named.VersionedHashes)))
            .WaitAsync(cancellationToken).ConfigureAwait(false);
        SignerSet signers = SignerSet.Of(
            replies.Index().Where(static reply => reply.Item.Attestation?.Data is not null)
                .Select(static reply => KeyValuePair.Create(reply.Index, reply.Item.Attestation!.Data!.Signature)),
            voters.Quorum);
        return signers.Count == voters.Quorum ? locked with { Data = new DataCertificate(named, signers) } : null;
    }
}
