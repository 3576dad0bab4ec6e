using System.Collections.Concurrent;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Node;
using Cloud.Replica.Work;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Attesting;

/// <summary>Certificates that reach a silo: each is checked once, kept while its slot is near, and told to the replica or the agreement. Reading is safe for several threads.</summary>
internal sealed partial class CertificateBook(
    AgreementPulse pulse,
    IWorkRunner work,
    RollupSettings rollup,
    ILocal<IImportingReplica> replica,
    PromptCommittees committees,
    DutyScope scope)
{
    private readonly ConcurrentDictionary<Hash256, ulong> _certified = new();
    private readonly ConcurrentDictionary<Hash256, (CheckpointCertificate Certificate, DateTimeOffset At)>
        _checkpoints = new();

    /// <summary>Whether a chunk or checkpoint has its certificate.</summary>
    internal bool Has(Hash256 payload) => _certified.ContainsKey(payload);

    /// <summary>The certificate of a checkpoint.</summary>
    internal CheckpointCertificate? Find(Hash256 checkpoint) => _checkpoints.GetValueOrDefault(checkpoint).Certificate;

    /// <summary>When the certificate of a checkpoint came.</summary>
    internal DateTimeOffset? ArrivedAt(Hash256 checkpoint) =>
        _checkpoints.TryGetValue(checkpoint, out (CheckpointCertificate, DateTimeOffset At) known) ? known.At : null;

    internal async Task Take(ChunkCertificate certificate)
    {
        if (Has(certificate.ChunkHash)
            || await committees.OfNearSlot(rollup, scope.Time, certificate.Slot) is not Committee committee
            || !IsValid(nameof(ChunkCertificate), await work.Run(() => certificate.Check(rollup.Domains, committee)))
            || !_certified.TryAdd(certificate.ChunkHash, certificate.Slot))
        {
            return;
        }

        if (await replica.Node.CertificateArrivedAsync(certificate)
            is ChainOutcome.Ignored { Reason: ChainIgnoreReason.Overtaken })
        {
            _certified.TryRemove(certificate.ChunkHash, out _);
        }
    }

    /// <summary>One of a chunk under construction.</summary>
    internal async Task Take(FlashblockCertificate certificate)
    {
        if (await committees.OfNearSlot(rollup, scope.Time, certificate.Slot) is Committee committee
            && certificate.Producer == committee.ProposerAt(certificate.Slot)
            && IsValid(
                nameof(FlashblockCertificate), await work.Run(() => certificate.Check(rollup.Domains, committee))))
        {
            await replica.Node.FlashblockCertifiedAsync(certificate);
        }
    }

    internal async Task Take(CheckpointCertificate certificate)
    {
        if (Has(certificate.CheckpointHash) || certificate.Attestation != AttestationKind.Executed
            || await committees.OfNearSlot(rollup, scope.Time, certificate.Slot) is not Committee committee
            || !IsValid(
                nameof(CheckpointCertificate), await work.Run(() => certificate.Check(rollup.Domains, committee)))
            || !_certified.TryAdd(certificate.CheckpointHash, certificate.Slot))
        {
            return;
        }

        _checkpoints[certificate.CheckpointHash] = (certificate, scope.Now);
        pulse.Wake();
    }

    /// <summary>Gives each proposer that waits for it the certificate of its slot's checkpoint.</summary>
    internal async Task TellAsync(IEnumerable<IProposer> proposers)
    {
        foreach (IProposer proposer in proposers.Where(static proposer => proposer.AwaitsCheckpoint))
        {
            if (OfSlot(proposer.Slot) is { } certificate
                && await replica.Node.FindProposalAsync(proposer.Slot, certificate.CheckpointHash) is { } closed)
            {
                proposer.OnCertified(closed.Header, certificate);
            }
        }
    }

    internal void ForgetBefore(ulong slot)
    {
        foreach (Hash256 old in _certified.Where(entry => entry.Value < slot).Select(entry => entry.Key).ToArray())
        {
            _certified.TryRemove(old, out _);
            _checkpoints.TryRemove(old, out _);
        }
    }

    private CheckpointCertificate? OfSlot(ulong slot) =>
        _checkpoints.Values.FirstOrDefault(known => known.Certificate.Slot == slot).Certificate;

    private bool IsValid(string kind, CertificateCheck check)
    {
        if (check is not CertificateCheck.Valid)
        {
            LogRefused(scope.Logger, kind, check.ToString());
        }

        return check is CertificateCheck.Valid;
    }

    [LoggerMessage(1, LogLevel.Warning, "Rejected a {Kind}: {Reason}")]
    private static partial void LogRefused(ILogger logger, string kind, string reason);
}
