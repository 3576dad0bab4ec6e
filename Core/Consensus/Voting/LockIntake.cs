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

/// <summary>Checks each lock that reaches the silo once, archives it and gives it to the replica.</summary>
/// <remarks>It runs in the silo's turns.</remarks>
internal sealed partial class LockIntake(
    CertificateBook certificates,
    LockPacker packer,
    AgreementPulse pulse,
    IWorkRunner work,
    RollupSettings rollup,
    ILocal<IVotingReplica> replica,
    PromptCommittees committees,
    DutyScope scope)
{
    private readonly Dictionary<Hash256, ulong> _locked = [];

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

    internal void ForgetOld(Situation now)
    {
        foreach (Hash256 old in _locked.Keys.Where(
            hash => _locked[hash] + ConsensusTimetable.LateSlots < now.Building).ToArray())
        {
            _locked.Remove(old);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Rejected a lock on the checkpoint of slot {Slot}: {Reason}")]
    private static partial void LogRefused(ILogger logger, ulong slot, string reason);
}
