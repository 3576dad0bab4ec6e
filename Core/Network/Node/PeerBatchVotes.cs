using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Ports;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Settlement.LatePublishing;

namespace Cloud.Network.Node;

/// <summary>Collects the committee's signatures for a batch of locked checkpoints, and gives this node's.</summary>
/// <remarks>Thread-safe. A request costs each member a packing, so only a member may ask other installations.</remarks>
internal sealed class PeerBatchVotes(
    ILockedBatchSigners signers,
    PeerRouter router,
    GossipPool pool,
    NoteSigner notes,
    IValidatorKeys keys,
    RollupSettings rollup,
    ILocal<IReplicaReader> replica,
    ICommittees committees,
    DutyScope scope)
{
    // The others commit to up to six blobs first.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly BatchVote NoAnswer = new BatchVote.Refused(LockedBatchFault.NoAnswer);

    private readonly Lock _gate = new();
    private (LockedBatch Batch, DateTimeOffset At, Task<GossipKey?> Answers)? _newest;

    /// <summary>The <see cref="BatchVoter"/>. One request serves all members that are asked for a batch.</summary>
    internal async Task<BatchVote> VoteAsync(Address member, LockedBatch batch)
    {
        if (!router.HasPeers || keys.Find(member) is not null)
        {
            return await signers.SignAsync(
                member, batch.Checkpoints[0].Header.Hash, batch.Last.Header.Hash, batch.Blobs.Hash);
        }

        if (await Request(batch) is not { } answers)
        {
            return new BatchVote.Refused(LockedBatchFault.PosterMayNotAsk);
        }

        GossipKey position = answers with { Signer = member };
        await pool.Notes.WaitAsync(() => pool.Has(position), Patience, scope.Stopped);
        return pool.At<PeerNote>(position) is [var note] ? NoteBodies.ReadBatchVote(note.Body)! : NoAnswer;
    }

    /// <summary>Has the validators here answer a verified request.</summary>
    internal async Task AnswerAsync(PeerNote request, Address requester)
    {
        (Hash256 first, Hash256 last, Hash256 blobs) = NoteBodies.ReadBatchRequest(request.Body)!.Value;
        ulong of = replica.Node.View.Locks.FirstOrDefault(held => held.Checkpoint.Hash == last)?.Checkpoint.Slot
            ?? request.Slot;
        if (await committees.OfSlot(request.Slot) is not { } asking || await committees.OfSlot(of) is not { } asked)
        {
            return;
        }

        GossipKey answers = AnswersTo(request.Slot, asking.IndexOf(requester), request.Round);
        foreach (GossipKey position in asked.Members.Select(key => answers with { Signer = key }).Where(notes.IsDue))
        {
            BatchVote vote = await signers.SignAsync(position.Signer, first, last, blobs);
            await notes.PublishAsync(position, NoteBodies.Write(vote), rollup.Committees.EpochOf(of));
        }
    }

    private static GossipKey AnswersTo(ulong slot, int requester, uint round) =>
        new(GossipTopic.BatchAnswer, slot, 0, ((uint)requester * NoteRules.BatchRequestsPerSlot) + round);

    private Task<GossipKey?> Request(LockedBatch batch)
    {
        lock (_gate)
        {
            // The poster asks all members at once. When it tries again, those that have refused get a new request.
            DateTimeOffset now = scope.Now;
            if (_newest is not { } known || known.Batch != batch || now - known.At > TimeSpan.FromMilliseconds(500))
            {
                _newest = (batch, now, RequestAsync(batch, rollup.Timetable.Consensus.BuildingSlotAt(now) ?? 0));
            }

            return _newest.Value.Answers;
        }
    }

    /// <summary>Sends a request, and gives the position of its answers; null if no key here may ask.</summary>
    private async Task<GossipKey?> RequestAsync(LockedBatch batch, ulong slot)
    {
        if (await committees.OfSlot(slot) is not { } committee)
        {
            return null;
        }

        foreach (Address member in committee.Members)
        {
            for (uint round = 0; round < NoteRules.BatchRequestsPerSlot; round++)
            {
                GossipKey position = new(GossipTopic.BatchRequest, slot, 0, round, member);
                if (notes.IsDue(position))
                {
                    await notes.PublishAsync(position, NoteBodies.Write(batch));
                    return AnswersTo(slot, committee.IndexOf(member), round);
                }
            }
        }

        return null;
    }
}
