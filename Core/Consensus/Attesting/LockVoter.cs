using System.Collections.Concurrent;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Replica.Node;
using Cloud.Replica.Work;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Attesting;

/// <summary>
/// Has the local validators vote to lock what a quorum attested, in one message for all of them, and takes the locks
/// that come of it. Nothing waits for it.
/// </summary>
internal sealed partial class LockVoter(
    Residents residents,
    LockPacker packer,
    IWorkRunner work,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    ISlotTallies slotTallies,
    ISlasher slasher,
    Requests requests,
    DutyScope scope)
{
    private const int AttemptsAlone = 2;

    private readonly ConcurrentDictionary<Hash256, LockCertificate> _locked = new();
    private readonly ConcurrentDictionary<Hash256, (ulong Slot, DateTimeOffset At)> _attested = new();

    /// <summary>A checkpoint has its quorum of attestations.</summary>
    /// <param name="certificate">A certificate that was checked.</param>
    internal void Begin(CheckpointCertificate certificate)
    {
        _attested.TryAdd(certificate.CheckpointHash, (certificate.Slot, scope.Now));
        scope.Runner.Start(DutyKind.Attest, certificate.Slot, () => VoteAsync(certificate));
    }

    /// <summary>A lock reached the silo.</summary>
    internal async Task Take(LockCertificate certificate)
    {
        Hash256 checkpoint = certificate.Checkpoint.Hash;
        ulong slot = certificate.Checkpoint.Slot;
        if (_locked.ContainsKey(checkpoint)
            || await committees.OfNearSlot(rollup, scope.Time, slot) is not Committee committee)
        {
            return;
        }

        CertificateCheck check = await work.Run(() => certificate.Check(rollup.Domains, committee));
        if (check is not CertificateCheck.Valid)
        {
            LogRefused(scope.Logger, slot, check.ToString());
        }
        else if (_locked.TryAdd(checkpoint, certificate))
        {
            await replica.Node.LockArrivedAsync(
                certificate,
                _attested.TryGetValue(checkpoint, out (ulong Slot, DateTimeOffset At) attested) ? attested.At : null);
        }
    }

    /// <summary>Reports a member whose entry of a slot denies a vote that is known here.</summary>
    internal void Compare(in Address member, SignedEntry entry)
    {
        foreach (LockCertificate held in _locked.Values.Where(
            held => held.Checkpoint.Slot < entry.Slot && held.Checkpoint.Slot >= entry.UnlockedFrom))
        {
            foreach (Signature vote in held.Signers.Signatures)
            {
                Evidence.FalseEntry evidence =
                    new(held.Context, held.Checkpoint.Slot, held.Checkpoint.Hash, vote, entry);
                if (evidence.Verify(rollup.Domains) is EvidenceVerdict.Proven proven && proven.Offender == member)
                {
                    slasher.Report(evidence);
                }
            }
        }
    }

    /// <summary>Reports members that attested a checkpoint which skips one that they had voted to lock.</summary>
    private async Task CompareAsync(CheckpointHeader later, CheckpointCertificate certificate)
    {
        // Where a lock obliges to nothing, the chain goes on without what missed its window.
        if (replica.Node.Options.Chain.Late is null
            || _locked.Values.FirstOrDefault(held => held.Checkpoint.Hash == later.Parent)?.Checkpoint is not { } below)
        {
            return;
        }

        foreach (LockCertificate held in _locked.Values.Where(
            held => held.Checkpoint.Slot < later.Slot && held.Checkpoint.Slot >= below.Slot
                && held.Checkpoint != below))
        {
            if (await replica.Node.IsVoidAsync(held.Checkpoint.Hash))
            {
                continue;
            }

            foreach (Signature attestation in certificate.Signers.Signatures)
            {
                Evidence.LockPassedBy evidence = new(held with { Data = null }, later, below, attestation);
                if (evidence.Verify(rollup.Domains) is EvidenceVerdict.Proven)
                {
                    slasher.Report(evidence);
                }
            }
        }
    }

    internal void ForgetBefore(ulong slot)
    {
        foreach ((Hash256 checkpoint, LockCertificate held) in _locked)
        {
            // Whoever passes one by is found out as long as that is a fault.
            if (held.Checkpoint.Slot + ConsensusTimetable.LateSlots < slot)
            {
                _locked.TryRemove(checkpoint, out _);
            }
        }

        foreach ((Hash256 checkpoint, (ulong at, _)) in _attested)
        {
            if (at < slot)
            {
                _attested.TryRemove(checkpoint, out _);
            }
        }
    }

    private async Task VoteAsync(CheckpointCertificate certificate)
    {
        ulong slot = certificate.Slot;
        DateTimeOffset deadline = rollup.Timetable.Consensus.LockWindow(slot).End;
        SigningRound<CheckpointAttestation> round = new(residents, slot, scope.Logger);
        CheckpointProposal? proposal = null;
        bool isCompared = false;
        CheckpointCertificate? stored = null;
        CheckpointCertificate? packed = null;
        LockedBlobs? blobs = null;
        RetryPolicy policy = new(deadline) { RetriesExceptions = rollup.LocksNameBlobs };
        await scope.Runner.RetryAsync(DutyKind.Attest, slot, policy, TryAsync, scope.Stopped);

        async Task<bool> TryAsync(int attempt)
        {
            if (_locked.ContainsKey(certificate.CheckpointHash))
            {
                return true;
            }

            proposal ??= await replica.Node.FindProposalAsync(slot, certificate.CheckpointHash)
                ?? await AskForProposal(certificate);

            if (proposal is not null && !isCompared)
            {
                isCompared = true;
                await CompareAsync(proposal.Header, certificate);
            }

            // A vote binds its member. If a crash then lost the certificate, nobody could complete or publish the lock.
            stored ??= await requests.Ask(slotTallies.Keep(slot, certificate));

            // Members may have seen different quorums. All pack one certificate, and so name the same blobs.
            if (rollup.LocksNameBlobs && stored is not null && proposal is not null && residents.Validators.Count > 0
                && (packed is not null || await IsAlikeAsync(stored, certificate))
                && await slotTallies.Choose(stored, mayWait: packed is null) is var chosen && chosen != packed
                && await packer.PackAsync(proposal.Header, chosen) is { } named)
            {
                (packed, blobs, round) = (chosen, named, new(residents, slot, scope.Logger));
            }

            // What is locked must be able to land, also late: it stands on what is locked, or deep in L1.
            if (stored is not null && proposal is not null && (blobs is not null || !rollup.LocksNameBlobs)
                && await replica.Node.IsHeldAsync(proposal.Header.Parent))
            {
                // A recorded vote binds its member even if a crash has kept it from the others.
                bool mayVote = await slotTallies.MayVote(slot);
                await round.AskAsync(validator =>
                    requests.Ask(mayVote ? validator.Lock(proposal, blobs) : validator.RepeatLock(proposal, blobs))!);
                if (!round.Given.IsEmpty
                    && (await requests.Ask(slotTallies.Attest(slot, round.Given)))?.IsCertified == true)
                {
                    return true;
                }
            }

            if (attempt >= AttemptsAlone && proposal is not null)
            {
                scope.Runner.Start(DutyKind.Notify, slot, () => slotTallies.Remind(slot, proposal, certificate));
            }

            return false;
        }
    }

    /// <summary>Whether a stored certificate proves what one does that was checked here.</summary>
    private async Task<bool> IsAlikeAsync(CheckpointCertificate stored, CheckpointCertificate valid) =>
        stored == valid
        || (stored.Statement == valid.Statement && await committees.OfSlot(valid.Slot) is Committee committee
            && await work.Run(() => stored.Check(rollup.Domains, committee)) is CertificateCheck.Valid);

    /// <summary>Of a proposer that signed two checkpoints the replica may have the other one.</summary>
    private async Task<CheckpointProposal?> AskForProposal(CheckpointCertificate certificate) =>
        (await requests.Ask(slotTallies.View(certificate.Slot)))?.Proposal is { } proposal
            && proposal.Header.Hash == certificate.CheckpointHash ? proposal : null;

    [LoggerMessage(1, LogLevel.Warning, "Rejected a lock on the checkpoint of slot {Slot}: {Reason}")]
    private static partial void LogRefused(ILogger logger, ulong slot, string reason);
}
