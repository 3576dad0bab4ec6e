using System.Collections.Immutable;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Orleans.Concurrency;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>One validator: proposes in its slots and attests the others' chunks. Keyed by its address.</summary>
[Alias("IValidatorGrain")]
public interface IValidatorGrain : IGrainWithStringKey
{
    /// <summary>Makes sure that the validator is awake and, where the slot is its own, that it builds it.</summary>
    /// <param name="slot">The slot that is or will be built.</param>
    /// <returns>What it does.</returns>
    [Alias("Wake")]
    [AlwaysInterleave]
    Task<ValidatorView> Wake(ulong slot);

    /// <summary>Leaves its silo for one with fewer validators, which the call names as its placement hint. It stays where it proposes now or soon.</summary>
    /// <param name="validatorsThere">How many that silo has.</param>
    /// <returns>Whether it leaves.</returns>
    [Alias("Leave")]
    [AlwaysInterleave]
    Task<bool> Leave(int validatorsThere);

    /// <summary>Attests a chunk that the silo's replica has checked.</summary>
    /// <param name="chunk">The chunk and what checking it gave.</param>
    /// <returns>The attestation, or why there is none.</returns>
    [Alias("AttestChunk")]
    [AlwaysInterleave]
    Task<AttestReply<ChunkAttestation>> Attest([Immutable] ChunkToAttest chunk);

    /// <summary>Votes, commits, skips and signs off by the voting rules, and by what its node knows.</summary>
    /// <param name="valid">The hashes of the proposals and checkpoints that were executed for this validator.</param>
    /// <returns>What it has signed that is still needed.</returns>
    [Alias("Vote")]
    Task<VoteReply> Vote(ImmutableArray<Hash256> valid);

    /// <summary>Votes to lock a signed-off checkpoint, in the blobs that the silo has packed and stored.</summary>
    /// <param name="proposal">The checkpoint, without the last chunk.</param>
    /// <param name="blobs">The versioned hashes of its blobs; none where locks name none.</param>
    /// <returns>The vote with its signature of the blobs, or why there is none.</returns>
    [Alias("Lock")]
    [AlwaysInterleave]
    Task<AttestReply<CheckpointAttestation>> Lock(
        [Immutable] CheckpointProposal proposal, [Immutable] ImmutableArray<Hash256> blobs);

    /// <summary>Attests a chunk under construction that the silo's replica has executed up to a flashblock.</summary>
    /// <param name="flashblock">How far.</param>
    /// <returns>The signature, or why there is none.</returns>
    [Alias("AttestFlashblock")]
    [AlwaysInterleave]
    Task<SignReply> Attest([Immutable] FlashblockToAttest flashblock);

    /// <summary>Takes transactions of the accounts that the validator bundles. What gets lost is sent again, to all silos.</summary>
    /// <param name="transactions">As in <see cref="Feed.FeedItem"/>.</param>
    /// <returns>When they are in its silo's pool.</returns>
    [Alias("Bundle")]
    [AlwaysInterleave]
    [OneWay]
    Task Bundle([Immutable] ImmutableArray<byte[]> transactions);

    /// <summary>Has the validator's silo fetch a batch from its producer and write it to disk, and then signs that it is stored. The same request gets the same signature.</summary>
    /// <param name="proposal">The batch.</param>
    /// <returns>The signature, or why there is none.</returns>
    [Alias("RequestBatchSignature")]
    [AlwaysInterleave]
    Task<BatchSignature> RequestBatchSignature([Immutable] BatchProposal proposal);

    /// <summary>Serves a batch until its expiry, also one that is built already.</summary>
    /// <param name="hash">Hash of its header.</param>
    /// <param name="expiry">Its expiry, Unix milliseconds.</param>
    /// <returns>The batch, or why there is none.</returns>
    [Alias("RequestBatch")]
    [AlwaysInterleave]
    Task<ServedBatch> RequestBatch(Hash256 hash, ulong expiry);

    /// <summary>Signs what L1 wants to see before a checkpoint is posted.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="payloadHash">Hash of the checkpoint's header.</param>
    /// <param name="blobsHash">Hash of the blobs that carry it.</param>
    /// <returns>The signature, or why there is none.</returns>
    [Alias("SignPublication")]
    [AlwaysInterleave]
    Task<SignReply> SignPublication(ulong slot, Hash256 payloadHash, Hash256 blobsHash);

    /// <summary>Signs a batch of checkpoints that are locked in this silo's view, in blobs that it packs.</summary>
    /// <param name="first">The hash of the first checkpoint's header.</param>
    /// <param name="last">The hash of the last one's.</param>
    /// <param name="blobsHash">The hash of the blobs that the caller has packed.</param>
    /// <returns>The signature of <c>LockedBatch</c>, or why there is none.</returns>
    [Alias("SignLockedBatch")]
    [AlwaysInterleave]
    Task<LockedBatchReply> SignLockedBatch(Hash256 first, Hash256 last, Hash256 blobsHash);

    /// <summary>What the validator's key has signed, in the interchange format.</summary>
    /// <returns>JSON in UTF-8.</returns>
    [Alias("ExportHistory")]
    [AlwaysInterleave]
    Task<byte[]> ExportHistory();

    /// <summary>Takes over what the key signed elsewhere, before it signs here.</summary>
    /// <param name="interchange">JSON in UTF-8.</param>
    /// <returns>Empty where it was taken over; otherwise why not, and what to do.</returns>
    [Alias("ImportHistory")]
    [AlwaysInterleave]
    Task<string> ImportHistory(byte[] interchange);
}
