using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Voting;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Work;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Voting;

/// <summary>Has the local validators lock what is signed off, and takes the locks that come of it (rule 10).</summary>
/// <remarks>
/// It runs in the silo's turns. The validators name the blobs that this process packs, and also those that the tally
/// names for all members, because another quorum's certificate or another compressor gives other blobs.
/// </remarks>
internal sealed partial class LockVoter(
    Residents residents,
    CertificateBook certificates,
    LockPacker packer,
    AgreementPulse pulse,
    IWorkRunner work,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    ISlotTallies slotTallies,
    Requests requests,
    DutyScope scope)
{
    private readonly Dictionary<Hash256, Locking> _locking = [];
    private readonly Dictionary<Hash256, ulong> _locked = [];

    internal void Step(Situation now, bool isBeat)
    {
        CheckpointHeader[] due = [.. now.Chain.Closed.Where(static one => one.AwaitsLock).Select(one => one.Header)];
        foreach (Hash256 done in _locking.Keys.Except(due.Select(static header => header.Hash)).ToArray())
        {
            _locking.Remove(done);
        }

        foreach (Hash256 old in _locked.Keys.Where(
            hash => _locked[hash] + ConsensusTimetable.LateSlots < now.Building).ToArray())
        {
            _locked.Remove(old);
        }

        // Also without a member here: the tally makes no lock until it is told the header, and the blobs are kept.
        foreach (CheckpointHeader header in due)
        {
            if (certificates.Find(header.Hash) is { } certificate)
            {
                Locking locking = _locking.TryGetValue(header.Hash, out Locking? known)
                    ? known
                    : _locking[header.Hash] = new Locking(header, certificate);
                locking.IsDue |= isBeat;
                Start(locking);
            }
        }
    }

    /// <summary>The tally has named the blobs that all members are to sign.</summary>
    internal Task Take(CheckpointAttestation named)
    {
        if (_locking.GetValueOrDefault(named.CheckpointHash) is { } locking && named.Data?.Blobs is { } blobs
            && blobs != locking.Named)
        {
            (locking.Named, locking.IsDue) = (blobs, true);
            Start(locking);
        }

        return Task.CompletedTask;
    }

    /// <summary>A lock has reached the silo.</summary>
    internal async Task Take(LockCertificate certificate)
    {
        (Hash256 checkpoint, ulong slot) = (certificate.Checkpoint.Hash, certificate.Checkpoint.Slot);
        if (_locked.ContainsKey(checkpoint) || slot <= replica.Node.View.SettledSlot
            || await committees.OfNearSlot(rollup, scope.Time, slot) is not Committee committee)
        {
            return;
        }

        CertificateCheck check = await work.Run(() => certificate.Check(rollup.Domains, committee));
        if (check is not CertificateCheck.Valid)
        {
            LogRefused(scope.Logger, slot, check.ToString());
        }
        else if (await packer.ArchiveAsync(certificate, committee) && _locked.TryAdd(checkpoint, slot))
        {
            if (await replica.Node.LockArrivedAsync(certificate, certificates.ArrivedAt(checkpoint))
                is ChainOutcome.LimitReached)
            {
                _locked.Remove(checkpoint);
            }

            pulse.Wake();
        }
    }

    private void Start(Locking locking)
    {
        if (locking is { IsDue: true, IsRunning: false })
        {
            locking.IsRunning = true;
            scope.Runner.Start(DutyKind.Attest, locking.Header.Slot, () => RunAsync(locking));
        }
    }

    private async Task RunAsync(Locking locking)
    {
        try
        {
            while (locking.IsDue && _locking.ContainsKey(locking.Header.Hash))
            {
                locking.IsDue = false;
                await VoteAsync(locking);
            }
        }
        finally
        {
            locking.IsRunning = false;
        }
    }

    private async Task VoteAsync(Locking locking)
    {
        CheckpointHeader header = locking.Header;
        if (locking.Rounds.Count == 0)
        {
            // The certificate goes into the blobs, so whoever packs them again after a crash must find the same one.
            CheckpointCertificate? stored = await requests.Ask(slotTallies.Keep(header.Slot, locking.Certificate));
            LockedBlobs? own = null;
            if (stored?.CheckpointHash != header.Hash
                || (rollup.LocksNameBlobs && (own = await packer.PackAsync(header, stored)) is null))
            {
                return;
            }

            locking.Rounds.Add(new Round(own, new(residents, header.Slot, scope.Logger)));
        }
        else if (locking.Named is { } named && locking.Rounds.TrueForAll(round => round.Blobs != named)
            && await packer.CheckAsync(header, named, locking.Rounds[0].Blobs))
        {
            locking.Rounds.RemoveRange(1, locking.Rounds.Count - 1);
            locking.Rounds.Add(new Round(named, new(residents, header.Slot, scope.Logger)));
        }

        await Task.WhenAll(locking.Rounds.Select(async round =>
        {
            if (round.IsArchived = round.IsArchived || await packer.ArchiveAsync(round.Blobs))
            {
                await round.Votes.AskAsync(validator => requests.Ask(validator.Lock(header, round.Blobs))!);
            }
        }));
        ImmutableArray<object> votes = [.. locking.Rounds.SelectMany(static round => round.Votes.Given)];
        foreach (object known in await requests.Ask(slotTallies.Count(header.Slot, votes, header)) ?? [])
        {
            await (known is LockCertificate held ? Take(held)
                : known is CheckpointAttestation vote ? Take(vote)
                : Task.CompletedTask);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Rejected a lock on the checkpoint of slot {Slot}: {Reason}")]
    private static partial void LogRefused(ILogger logger, ulong slot, string reason);

    private sealed record Round(LockedBlobs? Blobs, SigningRound<CheckpointAttestation> Votes)
    {
        public bool IsArchived { get; set; }
    }

    private sealed class Locking(CheckpointHeader header, CheckpointCertificate certificate)
    {
        public CheckpointHeader Header => header;

        public CheckpointCertificate Certificate => certificate;

        /// <summary>The votes for the blobs of this process, and for those that were named last.</summary>
        public List<Round> Rounds { get; } = [];

        public LockedBlobs? Named { get; set; }

        public bool IsDue { get; set; } = true;

        public bool IsRunning { get; set; }
    }
}
