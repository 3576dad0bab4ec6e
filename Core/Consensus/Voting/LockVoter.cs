using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Voting;

namespace Cloud.Consensus.Voting;

/// <summary>Has the local validators lock what is signed off (rule 10).</summary>
/// <remarks>
/// It runs in the silo's turns. The validators name the blobs that this process packs, and also those that the tally
/// names for all members, because another quorum's certificate or another compressor gives other blobs.
/// </remarks>
internal sealed class LockVoter(
    Residents residents,
    CertificateBook certificates,
    LockPacker packer,
    LockIntake intake,
    RollupSettings rollup,
    ISlotTallies slotTallies,
    Requests requests,
    DutyScope scope)
{
    private readonly Dictionary<Hash256, Locking> _locking = [];

    internal void Step(Situation now, bool isBeat)
    {
        CheckpointHeader[] due = [.. now.Chain.Closed.Where(static one => one.AwaitsLock).Select(one => one.Header)];
        foreach (Hash256 done in _locking.Keys.Except(due.Select(static header => header.Hash)).ToArray())
        {
            _locking[done].Voting.IsDue = false;
            _locking.Remove(done);
        }

        intake.ForgetOld(now);

        // Also without a member here: the tally makes no lock until it is told the header, and the blobs are kept.
        foreach (CheckpointHeader header in due)
        {
            if (certificates.Find(header.Hash) is { } certificate)
            {
                Locking locking = _locking.TryGetValue(header.Hash, out Locking? known)
                    ? known
                    : _locking[header.Hash] = new Locking(header, certificate, scope.Runner);
                locking.Voting.IsDue |= isBeat;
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
            (locking.Named, locking.Voting.IsDue) = (blobs, true);
            Start(locking);
        }

        return Task.CompletedTask;
    }

    private void Start(Locking locking) => locking.Voting.Start(locking.Header.Slot, () => VoteAsync(locking));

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
        ImmutableArray<VotingMessage> votes = [.. locking.Rounds.SelectMany(static round => round.Votes.Given)];
        foreach (VotingMessage known in await requests.Ask(slotTallies.Count(header.Slot, votes, header)) ?? [])
        {
            await (known is LockCertificate held ? intake.Take(held)
                : known is CheckpointAttestation vote ? Take(vote)
                : Task.CompletedTask);
        }
    }

    private sealed record Round(LockedBlobs? Blobs, SigningRound<CheckpointAttestation> Votes)
    {
        public bool IsArchived { get; set; }
    }

    private sealed class Locking(CheckpointHeader header, CheckpointCertificate certificate, DutyRunner runner)
    {
        public CheckpointHeader Header => header;

        public CheckpointCertificate Certificate => certificate;

        /// <summary>The votes for the blobs of this process, and for those that were named last.</summary>
        public List<Round> Rounds { get; } = [];

        public LockedBlobs? Named { get; set; }

        public RepeatedStep Voting { get; } = new(runner, DutyKind.Attest) { IsDue = true };
    }
}
