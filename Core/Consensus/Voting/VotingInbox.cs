using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Voting;

/// <summary>Checks the agreement's messages that reach a silo, and keeps what the replica does not.</summary>
/// <remarks>It runs in the silo's turns. Certificates of views come only from a tally that has stored them.</remarks>
internal sealed partial class VotingInbox(
    CertificateBook certificates,
    LockVoter lockVoter,
    LockIntake locks,
    AgreementPulse pulse,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    PromptCommittees committees,
    DutyScope scope)
{
    // Members repeat their skips with each heartbeat, and each check would recover a signature.
    private const int MaxSkipsKnown = 4 * Committee.MaxSize;

    private readonly HashSet<Skip> _skipsKnown = [];
    private readonly List<(Address Member, Skip Signed)> _standIns = [];
    private readonly HashSet<(ViewId View, bool IsCommit)> _checking = [];
    private readonly SkipWatch _watch = new(replica, committees);

    internal SkipBook Skips { get; private set; } = SkipBook.Empty;

    /// <summary>The signed stand-ins of <see cref="Skips"/>.</summary>
    internal IEnumerable<Skip> StandIns => _standIns.Select(static one => one.Signed);

    /// <summary>The proposers' votes that can still get a certificate, oldest first; two at most in a view.</summary>
    internal ImmutableArray<Proposal> Offers { get; private set; } = [];

    internal async Task TakeAsync(IEnumerable<VotingMessage> messages)
    {
        foreach (VotingMessage message in messages.Where(one => rollup.IsNear(one.CommitteeSlot, scope.Now)))
        {
            await (message switch
            {
                Ballot ballot => TakeAsync(ballot),
                ViewCertificate certificate => TakeAsync(certificate),
                Skip skip => TakeAsync(skip),
                CheckpointAttestation named => lockVoter.Take(named),
                CheckpointCertificate certificate => certificates.Take(certificate),
                LockCertificate held => locks.Take(held),
            });
        }
    }

    /// <summary>Drops the proposals that are decided or overdue, and the skips below a lock.</summary>
    internal void Forget(ChainStanding chain, ulong overdueBefore)
    {
        Offers = Offers.RemoveAll(offer => offer.View.Slot < overdueBefore || chain.Views.Newest?.View >= offer.View);
        Skips = Skips.From(chain.NeededFrom);
        _watch.Forget(chain.NeededFrom);
        _standIns.RemoveAll(one => !Skips.Has(one.Member, one.Signed.Range));
    }

    private async Task TakeAsync(Ballot ballot)
    {
        Proposal offer = ballot.Proposal;
        if (ballot.IsCommit || !IsNew() || await committees.OfSlot(offer.View.Slot) is not { } committee)
        {
            return;
        }

        if (VotingMessages.Validate(ballot, rollup.Domains, rollup.Timetable.Consensus, committee, scope.Now)
                is Validity.Accepted { Signer: var signer }
            && signer == committee.ProposerAt(offer.View.Slot) && IsNew())
        {
            Offers = [.. Offers.Add(offer).OrderBy(static known => known.View)];
            pulse.Wake();
        }

        bool IsNew() => scope.Now <= rollup.Timetable.Consensus.SyncedDeadline(offer.View.Slot)
            && !(replica.Node.View.Views.Newest?.View >= offer.View) && Offers.All(known => known.Hash != offer.Hash)
            && Offers.Count(known => known.View == offer.View) < PoolCaps.Default.ChunksPerPosition;
    }

    private async Task TakeAsync(ViewCertificate certificate)
    {
        ReplicaView known = replica.Node.View;
        (ViewId, bool) position = (certificate.View, certificate.IsCommit);
        if (certificate.View.Slot < known.NeededFrom || !known.Views.Lacks(certificate) || !_checking.Add(position))
        {
            return;
        }

        try
        {
            if (await committees.OfSlot(certificate.View.Slot) is not { } committee)
            {
                return;
            }

            // The tally may count for another draw of the committee.
            if (certificate.Check(rollup.Domains, committee) is var check and not CertificateCheck.Valid)
            {
                LogRefused(scope.Logger, certificate.View.Slot, check.ToString());
                return;
            }

            // The next step's question queues behind the certificate, so the replica answers both in one visit.
            Task agreed = replica.Node.AgreedAsync(certificate);
            pulse.Wake();
            await agreed;
            await _watch.TakeAsync(certificate, committee);
        }
        finally
        {
            _checking.Remove(position);
        }
    }

    private async Task TakeAsync(Skip skip)
    {
        ReplicaView known = replica.Node.View;
        if (_skipsKnown.Contains(skip) || skip.Range.To < known.NeededFrom
            || await committees.ValidateAsync(skip, rollup, known.Views, scope.Now)
                is not Validity.Accepted { Signer: var signer })
        {
            return;
        }

        if (_skipsKnown.Count == MaxSkipsKnown)
        {
            _skipsKnown.Clear();
        }

        _skipsKnown.Add(skip);
        SkipBook before = Skips;
        Skips = Skips.With(signer, skip.Range);
        if (skip.Range.IsStandIn && Skips != before)
        {
            _standIns.Add((signer, skip));
        }

        pulse.Wake();
        await _watch.TakeAsync(signer, skip);
    }

    [LoggerMessage(1, LogLevel.Warning, "Rejected a certificate of a view in slot {Slot}: {Reason}")]
    private static partial void LogRefused(ILogger logger, ulong slot, string reason);
}
