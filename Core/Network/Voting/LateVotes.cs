using Cloud.Network.Gossiping;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;

namespace Cloud.Network.Voting;

/// <summary>Makes all honest members, or none, vote to lock a slot whose certificate appears after a timeout.</summary>
/// <remarks>
/// A faulty member can keep a certificate to itself, and show it when some have left the slot. If the others then
/// voted, the lock could be neither completed nor released. So the later a vote, the more votes it must follow, as in
/// Dolev and Strong's broadcast: an honest vote in one round gives all others a reason to vote in the next.
/// </remarks>
internal sealed class LateVotes(GossipPool pool, PeerContact contact, ConsensusTimetable timetable, TimeProvider time)
{
    // Those who have attested wait about this many L1 blocks anyway, until the slot has lapsed.
    private const int L1Blocks = 12;

    /// <summary>Whether a member that has not voted in a slot may do so now.</summary>
    /// <remarks>After a restart the pool lacks the timeouts, until the peers have sent them again.</remarks>
    internal bool MayVote(ulong slot, Committee committee) =>
        (contact.HasSynced && pool.Find(GossipTopic.Timeout, slot).Length < committee.Quorum)
        || Votes(slot, AttestationKind.Locked).DistinctBy(static vote => vote.Key.Signer).Count()
            >= Math.Min(RoundOf(slot, committee), FaultyOf(committee) + 1);

    /// <summary>Whether an honest member's vote can still arrive.</summary>
    /// <remarks>Peers do not send attestations again once there is a certificate, so that counts by itself.</remarks>
    internal bool MayArrive(ulong slot, Committee committee, bool isCertified) =>
        !contact.HasSynced
        || (RoundOf(slot, committee) <= FaultyOf(committee) + 1
            && (isCertified || Votes(slot, AttestationKind.Executed).CountBy(static vote => vote.Subject)
                .Any(votes => votes.Value + FaultyOf(committee) >= committee.Quorum)));

    private static int FaultyOf(Committee committee) => (committee.Size - 1) / 3;

    /// <summary>Round 0 begins at the attestation deadline. The last one, f + 1, only lets votes arrive.</summary>
    private long RoundOf(ulong slot, Committee committee)
    {
        TimeSpan length = timetable.Timing.L1Slot * L1Blocks / (FaultyOf(committee) + 2);
        return (long)((time.GetUtcNow() - timetable.AttestationDeadline(slot))
            / (length > NoteRules.ShortestRound ? length : NoteRules.ShortestRound));
    }

    private IEnumerable<GossipItem> Votes(ulong slot, AttestationKind kind) =>
        pool.Find(GossipTopic.CheckpointVote, slot).Where(vote => vote.Key.Index == (uint)kind);
}
