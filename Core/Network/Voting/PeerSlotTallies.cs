using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Signing;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;

namespace Cloud.Network.Voting;

/// <summary>The slots' tallies of an installation: votes also go to the peers, and a view includes theirs.</summary>
internal sealed class PeerSlotTallies(
    ISlotTallies inner,
    PeerRouter router,
    Gossip gossip,
    GossipPool pool,
    GossipRules rules,
    PeerPulls pulls,
    SlotTimeouts timeouts,
    LateVotes lateVotes,
    CertificateChoice choice,
    IValidatorKeys keys,
    PeerOptions options,
    ICommittees committees) : ISlotTallies
{
    public Task<SlotSnapshot?> Enter(ulong slot) => inner.Enter(slot);

    public Task<SlotSnapshot?> View(ulong slot) =>
        router.IsActive || LacksQuorum(slot) ? ViewAsync(slot) : inner.View(slot);

    public Task<Delivery> Propose(ulong slot, CheckpointProposal proposal) => inner.Propose(slot, proposal);

    public Task<TallyAnswer> Attest(ulong slot, ImmutableArray<CheckpointAttestation> attestations) =>
        router.IsActive && !attestations.IsEmpty ? AttestAsync(slot, attestations) : inner.Attest(slot, attestations);

    public Task<CheckpointCertificate?> Keep(ulong slot, CheckpointCertificate certificate) =>
        inner.Keep(slot, certificate);

    public ValueTask<CheckpointCertificate> Choose(CheckpointCertificate stored, bool mayWait) =>
        choice.ChooseAsync(stored, mayWait);

    public async ValueTask<bool> MayVote(ulong slot) =>
        !LacksQuorum(slot) || (await committees.OfSlot(slot) is { } committee && MayVote(slot, committee));

    public Task Remind(ulong slot, CheckpointProposal proposal, CheckpointCertificate certificate) =>
        inner.Remind(slot, proposal, certificate);

    public Task Expire(ulong slot, uint chunks) => inner.Expire(slot, chunks);

    public bool LacksQuorum(ulong slot) => !keys.Validators.IsEmpty
        && (committees.Known(slot) is not SlotCommittee.Known { Committee: var committee }
            || committee.Members.Count(keys.IsInCluster) < committee.Quorum);

    /// <summary>A member that has voted is bound, and must be able to name other blobs.</summary>
    private bool MayVote(ulong slot, Committee committee) => lateVotes.MayVote(slot, committee)
        || keys.Validators.Any(
            key => pool.Has(new(GossipTopic.CheckpointVote, slot, 0, (uint)AttestationKind.Locked, key)));

    private async Task<TallyAnswer> AttestAsync(ulong slot, ImmutableArray<CheckpointAttestation> own)
    {
        Task<TallyAnswer> counting = inner.Attest(slot, own);
        bool isNew = await gossip.PublishAsync(own);
        TallyAnswer answer = await counting;
        if (isNew || answer.IsCertified || committees.Known(slot) is not SlotCommittee.Known { Committee: var known })
        {
            return answer;
        }

        // A tally keeps votes in memory only, and peers send theirs once.
        GossipItem[] all = Array.FindAll(
            pool.Find(GossipTopic.CheckpointVote, slot), item => item.Key.Index == (uint)own[0].Attestation);
        return all.GroupBy(static item => item.Subject).FirstOrDefault(votes => votes.Count() >= known.Quorum)
            is { } quorum
            ? await inner.Attest(slot, [.. quorum.Select(static item => (CheckpointAttestation)item.Message)])
            : answer;
    }

    /// <summary>Null while other installations may have a certificate or a lock that is not known here.</summary>
    private async Task<SlotSnapshot?> ViewAsync(ulong slot)
    {
        if (await inner.View(slot) is not { } own || await committees.OfSlot(slot) is not Committee committee)
        {
            return null;
        }

        CheckpointCertificate? certificate =
            own.Certificate ?? pool.At<CheckpointCertificate>(GossipKey.CertificateOf(slot)).FirstOrDefault();
        CheckpointProposal? certified = pool.At<CheckpointProposal>(new(GossipTopic.Checkpoint, slot))
            .Prepend(own.Proposal).FirstOrDefault(known => known is { Header.Hash: var hash }
                && hash == certificate?.CheckpointHash);
        SlotSnapshot view = own with
        {
            Proposal = certified ?? own.Proposal,
            Certificate = certificate,
            Lock = own.Lock ?? pool.At<LockCertificate>(new(GossipTopic.Lock, slot)).FirstOrDefault(),
        };
        if (view.Lock is not null)
        {
            return view;
        }

        if (rules.IsCurrent(new(GossipTopic.Lock, slot)))
        {
            // A certificate that has come too late for votes must not keep the members from skipping its slot.
            return !LacksQuorum(slot) ? view
                : certificate is not null && MayVote(slot, committee) ? (certified is null ? null : view)
                : timeouts.HasTimedOut(slot, committee)
                    && !lateVotes.MayArrive(slot, committee, certificate is not null)
                    ? view with { Certificate = null }
                : null;
        }

        (LockCertificate? held, bool isAnswered) = await pulls.PullLockAsync(slot);
        return isAnswered || router.SilosHaveLinks || !(options.Dials || LacksQuorum(slot))
            ? view with { Lock = held }
            : null;
    }
}
