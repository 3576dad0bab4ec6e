using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Grains.Hosting;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Network.Voting;

/// <summary>The validators, with view-change messages that travel between installations.</summary>
/// <remarks>Nobody is asked over a link: each installation asks its own validators, and gossips the answers.</remarks>
internal sealed class PeerValidators(
    IValidators inner,
    PeerRouter router,
    GossipPool pool,
    NoteSigner notes,
    IValidatorKeys keys,
    RollupSettings rollup,
    PipelineOptions options,
    ICommittees committees,
    Requests requests,
    CancellationToken stopped) : IValidators
{
    public IValidator Find(Address validator) => new Validator(inner.Find(validator), this);

    /// <summary>Asks the validators here for each view change that a member has begun. They decide as ever.</summary>
    internal Task JoinViewChangesAsync() => Task.WhenAll(
        from slot in pool.Find(GossipTopic.ViewChange).Select(static item => item.Key.Slot).Distinct()
        from key in keys.Validators
        where notes.IsDue(PositionOf(slot, key))
        select requests.Ask(EnterOwnAsync(inner.Find(key), slot)));

    private static GossipKey PositionOf(ulong slot, Address member) =>
        new(GossipTopic.ViewChange, slot, Signer: member);

    private Task<EntryAnswer> Enter(IValidator validator, ulong slot) =>
        !router.IsActive ? validator.Enter(slot)
        : keys.Find(validator.Address) is not null ? EnterOwnAsync(validator, slot)
        : AwaitEntryAsync(PositionOf(slot, validator.Address));

    private async Task<EntryAnswer> EnterOwnAsync(IValidator validator, ulong slot)
    {
        EntryAnswer entry = await validator.Enter(slot);
        if ((entry.IsUnsigned || entry.Signature.Length > 0)
            && await FindEpochAsync(validator.Address, slot) is { } epoch)
        {
            await notes.PublishAsync(PositionOf(slot, validator.Address), NoteBodies.Write(entry), epoch);
        }

        return entry;
    }

    private async Task<EntryAnswer> AwaitEntryAsync(GossipKey position)
    {
        await pool.Notes.WaitAsync(() => pool.Has(position), options.CallTimeout / 4, stopped);
        return pool.At<PeerNote>(position) is [var note]
            ? NoteBodies.ReadEntry(note.Body)!
            : new EntryAnswer(0, [], "No view-change message has come from the member's installation.");
    }

    /// <summary>The newest epoch up to a slot's whose committee has a member; null for none.</summary>
    private async ValueTask<ulong?> FindEpochAsync(Address member, ulong slot)
    {
        ulong epoch = rollup.Committees.EpochOf(slot);
        for (ulong back = 0; back <= Math.Min(epoch, NoteRules.EpochsBack); back++)
        {
            ulong first = (epoch - back) * (ulong)rollup.Committees.SlotsPerEpoch;
            if ((await committees.OfSlot(first))?.IndexOf(member) >= 0)
            {
                return epoch - back;
            }
        }

        return null;
    }

    private sealed class Validator(IValidator own, PeerValidators all) : IValidator
    {
        public Address Address => own.Address;

        public Task<EntryAnswer> Enter(ulong slot) => all.Enter(own, slot);

        public Task<string?> Wake(ulong slot) => own.Wake(slot);

        public Task<MemberAnswer<ChunkAttestation>> Attest(
            ChunkProposal proposal, Hash256 blockHash, ChunkVerdict verdict) =>
            own.Attest(proposal, blockHash, verdict);

        public Task<MemberAnswer<CheckpointAttestation>> Attest(CheckpointProposal proposal) => own.Attest(proposal);

        public Task<byte[]> Attest(FlashblockPrefix prefix) => own.Attest(prefix);

        public Task<MemberAnswer<CheckpointAttestation>> Lock(CheckpointProposal proposal, LockedBlobs? blobs) =>
            own.Lock(proposal, blobs);

        public Task<MemberAnswer<CheckpointAttestation>> RepeatLock(CheckpointProposal proposal, LockedBlobs? blobs) =>
            own.RepeatLock(proposal, blobs);

        public Task Bundle(ImmutableArray<byte[]> transactions) => own.Bundle(transactions);

        public Task<BatchAnswer> RequestBatchSignature(BatchProposal proposal) => own.RequestBatchSignature(proposal);

        public Task<Batch?> RequestBatch(Hash256 hash, ulong expiry) => own.RequestBatch(hash, expiry);
    }
}
