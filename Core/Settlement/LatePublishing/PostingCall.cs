using System.Collections.Immutable;
using System.Security.Cryptography;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Publishing;

namespace Cloud.Settlement.LatePublishing;

/// <summary>The call that brings one locked checkpoint's blobs to L1, with the parts that go ahead of it.</summary>
/// <param name="checkpoint">The checkpoint.</param>
/// <param name="encode">Gives the calldata that names some parts.</param>
internal sealed class PostingCall(LockedCheckpoint checkpoint, Func<ImmutableArray<Hash256>[], Bytes> encode)
{
    private readonly ImmutableArray<Hash256> _blobs = checkpoint.HashBlobs().VersionedHashes;

    /// <summary>Older contracts do not check the parts of a proposal of slot 0, so no simulation shows them.</summary>
    private bool HidesParts { get; init; }

    /// <summary>How many transactions carry the blobs that do not fit the call's own.</summary>
    public int Parts => PartLayout.Dense.Parts(_blobs.Length);

    public Bytes Calldata => encode([.. Enumerable.Range(1, Parts).Select(BlobsOf)]);

    /// <summary>Signs with any key. For blobs that no lock names, a validator's key answers with its stake.</summary>
    /// <remarks>
    /// The signature of the slot's proposer is also valid without the lock, and has no slashing protection here. So
    /// where the lock names the blobs, a key without stake signs in its place.
    /// </remarks>
    public static PublicationSigner SignerOf(IL1Signer key) => async (late, blobsHash, token) =>
    {
        (SigningContext context, CheckpointHeader header) = (late.Checkpoint.Lock.Context, late.Checkpoint.Header);
        byte[] message =
            RollupDigests.Publication(context.ChainId, context.Rollup, header.Slot, header.Hash, blobsHash);
        bool isProposer = key.Address == late.Committee.ProposerAt(header.Slot);
        IL1Signer signer = isProposer && late.Checkpoint.Lock.Data is not null
            ? ((KeyResult.Loaded)LocalSigner.Create(RandomNumberGenerator.GetBytes(32))).Signer
            : key;
        return await signer.SignAsync(message, token).ConfigureAwait(false);
    };

    /// <summary>Puts a checkpoint on top of the chain, or in the place of its tip.</summary>
    public static PostingCall Propose(LatePublication late, Signature signature, ReplacedCheckpoint? replaced) =>
        new(late.Checkpoint, parts => RollupCalls.ProposeWith(
            late.ParentBlobsHash,
            CompactSignature.From(signature),
            late.Checkpoint.Header.Encode(),
            late.DepositCount,
            new CommitteeTree(late.Committee).ProposerProof(late.Checkpoint.Header.Slot),
            [.. parts.Select(static part => (IReadOnlyList<Hash256>)part)],
            CheckpointLock.Of(late.Checkpoint.Lock, late.Committee) with { Replaced = replaced }))
        {
            HidesParts = late.Checkpoint.Header.Slot == 0,
        };

    /// <summary>The blobs of a part. Part 0 is the call's own transaction.</summary>
    public ImmutableArray<Hash256> BlobsOf(int part) => PartLayout.Dense.Of(_blobs, part);

    /// <summary>The parts that L1 lacks, last first as a proposer sends them; or why L1 does not tell.</summary>
    /// <remarks>
    /// The contract checks the parts before all else, so a call with one part tells whether L1 has it from an earlier
    /// attempt.
    /// </remarks>
    public async Task<(List<int> Parts, ContractCallOutcome.Delayed? Outage)> FindMissingAsync(
        Func<Bytes, ImmutableArray<Hash256>, Task<ContractCallOutcome?>> simulate)
    {
        List<int> missing = [];
        for (int part = Parts; part > 0; part--)
        {
            ContractCallOutcome? obstacle =
                HidesParts ? null : await simulate(encode([BlobsOf(part)]), BlobsOf(0)).ConfigureAwait(false);
            if (obstacle is ContractCallOutcome.Delayed outage)
            {
                return ([], outage);
            }

            if (HidesParts || obstacle is ContractCallOutcome.Refused { Rule: "" or "BlobsNotPosted" })
            {
                missing.Add(part);
            }
        }

        return (missing, null);
    }
}
