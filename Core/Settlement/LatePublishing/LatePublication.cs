using System.Collections.Immutable;
using System.Security.Cryptography;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Work;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.LatePublishing;

/// <summary>A locked checkpoint on top of the chain as L1 has it: who has this needs no history of L1. Nothing of it need be trusted, since the contract checks all of it.</summary>
/// <param name="Checkpoint">The checkpoint.</param>
/// <param name="Committee">The committee of its epoch.</param>
/// <param name="ParentBlobsHash">What the contract keeps of the pending tip's blobs.</param>
/// <param name="DepositCount">Messages of the inbox consumed with it and all before it.</param>
public sealed record LatePublication(LockedCheckpoint Checkpoint, Committee Committee, Hash256 ParentBlobsHash, ulong DepositCount)
{
    /// <summary>Puts a checkpoint on top of the pending tip.</summary>
    /// <param name="checkpoint">The checkpoint.</param>
    /// <param name="state">The contract as it was seen last.</param>
    /// <param name="clock">Its time.</param>
    /// <returns>Null where its committee, or messages that it consumes, are not on L1.</returns>
    public static LatePublication? Of(LockedCheckpoint checkpoint, RollupState state, RollupClock clock)
    {
        ArgumentNullException.ThrowIfNull(checkpoint);
        ArgumentNullException.ThrowIfNull(state);
        return state.Committees.TryGetValue(clock.EpochOf(checkpoint.Header.Slot), out Committee? committee) && state.Inbox.CountAt(checkpoint.Header.InHash) is { } deposits
            ? new LatePublication(checkpoint, committee, state.Pending.Record.BlobsHash, deposits)
            : null;
    }

    /// <summary>The form in which it is handed on.</summary>
    /// <returns>RLP.</returns>
    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.Write(ParentBlobsHash);
        writer.Write(DepositCount);
        writer.Write(Committee.Epoch);
        writer.Write(Committee.Seed);
        int members = writer.BeginList();
        foreach (Address member in Committee.Members)
        {
            writer.Write(member);
        }

        writer.EndList(members);
        writer.WriteRaw(Checkpoint.Encode());
        writer.EndList(list);
        return writer.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> gave.</summary>
    /// <param name="encoded">Any bytes.</param>
    /// <returns>The publication; null for other bytes.</returns>
    public static LatePublication? Decode(ReadOnlySpan<byte> encoded)
    {
        RlpReader reader = new(encoded);
        if (!reader.TryReadList(out RlpReader fields) || !reader.TryEnd() || !fields.TryReadHash256(out Hash256 parent) || !fields.TryReadUInt64(out ulong deposits)
            || !fields.TryReadUInt64(out ulong epoch) || !fields.TryReadHash256(out Hash256 seed) || !fields.TryReadList(out RlpReader items) || !fields.TryReadItem(out ReadOnlySpan<byte> rest)
            || !fields.TryEnd() || !items.TryCountItems(out int count) || count > Committee.MaxSize || LockedCheckpoint.Decode(rest) is not { } checkpoint)
        {
            return null;
        }

        ImmutableArray<Address>.Builder members = ImmutableArray.CreateBuilder<Address>(count);
        while (members.Count < count && items.TryReadAddress(out Address member))
        {
            members.Add(member);
        }

        return members.Count == count && Committee.Of(epoch, members.MoveToImmutable(), seed) is CommitteeResult.Formed formed
            ? new LatePublication(checkpoint, formed.Committee, parent, deposits)
            : null;
    }

    /// <summary>Signs with any key. For blobs that no lock names, a validator's key answers with its stake.</summary>
    /// <remarks>
    /// The signature of the slot's proposer is also valid without the lock, and has no slashing protection here. So
    /// where the lock names the blobs, a key without stake signs in its place.
    /// </remarks>
    internal static PublicationSigner SignerOf(IL1Signer key) => async (late, blobsHash, token) =>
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

    /// <summary>Signs the call that puts it on top of the chain, or in the place of L1's tip.</summary>
    /// <returns>The call with the parts that L1 lacks; or why the key does not sign or L1 does not answer.</returns>
    internal async Task<(PostingCall? Call, string? Delay)> DraftAsync(
        PublicationSigner sign, ReplacedCheckpoint? replaced, PostingCall.Simulation simulate, CancellationToken token)
    {
        (CheckpointHeader header, LockedBlobs named) = (Checkpoint.Header, Checkpoint.HashBlobs());
        SigningOutcome signing = await sign(this, named.Hash, token).ConfigureAwait(false);
        if (signing is not SigningOutcome.Signed signed)
        {
            return (null, ((SigningOutcome.Failed)signing).Message);
        }

        CompactSignature signature = CompactSignature.From(signed.Signature);
        Bytes proof = new CommitteeTree(Committee).ProposerProof(header.Slot);
        PublicationPayload payload =
            new(header, signature, proof, DepositCount, Checkpoint.Blobs) { VersionedHashes = named.VersionedHashes };
        PostingCall call =
            payload.CallOn(ParentBlobsHash, CheckpointLock.Of(Checkpoint.Lock, Committee) with { Replaced = replaced });

        // Older contracts do not check the parts of a proposal of slot 0, so no simulation shows them.
        return header.Slot == 0 ? (call, null) : await call.SkipPostedAsync(simulate, token).ConfigureAwait(false);
    }

    /// <summary>Runs <see cref="LockedCheckpoint.Check"/> in the background.</summary>
    internal Task<string?> FindDamageAsync(CancellationToken token) =>
        BackgroundWork.RunAsync(() => Checkpoint.Check(new(Checkpoint.Lock.Context), Committee), token);
}
