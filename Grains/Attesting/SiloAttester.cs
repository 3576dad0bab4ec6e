using Cloud.Grains.Duties;
using Cloud.Grains.Faults;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Validators;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Node;
using Cloud.Replica.Work;
using Cloud.Settlement.Alarms;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Attesting;

/// <summary>From a proposal to the attestations of the validators that are here: one re-execution, one batch. Runs in the silo's turns.</summary>
internal sealed partial class SiloAttester(SiloContext silo, Residents residents, CertificateBook certificates, IWorkRunner work)
{
    private static readonly AlarmKind Mismatch = new(
        "execution-mismatch",
        AlarmSeverity.Degraded,
        "The chunk gets no attestation here. Check this machine's memory and disk, and that all silos run one release.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    private readonly IsolatedVerdicts? _isolated = silo.Options.Isolated ? new IsolatedVerdicts(silo) : null;

    // What was begun, by payload; only of slots that are near.
    private readonly Dictionary<Hash256, ulong> _begun = [];

    /// <summary>What the validators here have said that they have.</summary>
    internal AttestedChunks Attested { get; } = new(silo);

    /// <summary>A chunk is announced.</summary>
    internal void Consider(ChunkNotice notice)
    {
        if (!silo.Rollup.IsNear(notice.Slot, silo.Now) || notice.Index >= (uint)silo.Consensus.Timing.MaxChunksPerSlot)
        {
            return;
        }

        silo.Duties.Start(
            DutyKind.Import,
            notice.Slot,
            () => silo.Replica.ChunkAnnouncedAsync(notice.Slot, notice.Index, notice.BlockHash));
        Begin(notice.Slot, notice.Index, notice.ChunkHash, notice.BlockHash);
    }

    /// <summary>A chunk is here.</summary>
    internal void Consider(ChunkProposal proposal) => Begin(proposal.Header.Slot, proposal.Header.Index, proposal.Header.Hash, proposal.Header.Block.ComputeHash());

    /// <summary>A checkpoint proposal arrived, from the stream, by direct call or on entering the slot.</summary>
    internal async Task Consider(CheckpointProposal proposal)
    {
        ulong slot = proposal.Header.Slot;
        if (!silo.Rollup.IsNear(slot, silo.Now) || _begun.ContainsKey(proposal.Header.Hash) || await silo.Committees.OfSlot(slot) is not Committee committee)
        {
            return;
        }

        // The slot's grain took it in time; how long it was on the way from there is nobody's fault.
        DateTimeOffset now = silo.Consensus.CheckpointWindow(slot).Nearest(silo.Now);
        Validity validity = await work.Run(() => silo.Rollup.Validator.Validate(proposal, new SlotCommittee.Known(committee), now));
        if (validity is not Validity.Accepted)
        {
            LogRefused(silo.Logger, validity.ToString());
            return;
        }

        await silo.Replica.CheckpointArrivedAsync(new Validated<CheckpointProposal>(proposal, validity));
        if (proposal.LastChunk is { } last)
        {
            Consider(last);
        }

        Begin(proposal);
    }

    /// <summary>An own chunk is durable: the validators here attest it as any other. From any thread.</summary>
    internal void OnOwn(ChunkProposal proposal) =>
        silo.InTurn(DutyKind.Import, proposal.Header.Slot, () => Consider(proposal));

    /// <summary>An own checkpoint is durable. From any thread.</summary>
    internal void OnOwn(CheckpointProposal proposal) =>
        silo.InTurn(DutyKind.Import, proposal.Header.Slot, () => Begin(proposal));

    private void Begin(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        if (MayBegin(slot, chunkHash))
        {
            silo.Duties.Start(DutyKind.Attest, slot, () => Attest(slot, index, chunkHash, blockHash));
        }
    }

    private void Begin(CheckpointProposal proposal)
    {
        if (MayBegin(proposal.Header.Slot, proposal.Header.Hash))
        {
            silo.Duties.Start(DutyKind.Attest, proposal.Header.Slot, () => Attest(proposal.WithoutLastChunk()));
        }
    }

    private bool MayBegin(ulong slot, Hash256 payload)
    {
        if (silo.Now > silo.Consensus.AttestationDeadline(slot) || !_begun.TryAdd(payload, slot))
        {
            return false;
        }

        if (_begun.Count > 4 * silo.Consensus.Timing.MaxChunksPerSlot)
        {
            ulong oldest = slot > 2 ? slot - 2 : 0;
            foreach (Hash256 old in _begun.Where(entry => entry.Value < oldest).Select(entry => entry.Key).ToArray())
            {
                _begun.Remove(old);
            }

            certificates.ForgetBefore(oldest);
            _isolated?.ForgetBefore(oldest);
        }

        return true;
    }

    private async Task Attest(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        DateTimeOffset deadline = silo.Consensus.AttestationDeadline(slot);
        await Task.Delay(silo.Options.ChunkStagger, silo.Time, silo.Stopped);
        ChunkProposal? proposal = null;
        SigningRound<ChunkAttestation> round = new(silo, residents, slot);
        await silo.Duties.RetryAsync(DutyKind.Attest, slot, new RetryPolicy(deadline), TryAsync, silo.Stopped);

        async Task<bool> TryAsync(int attempt)
        {
            if (proposal is null)
            {
                ChunkCheck check = await WaitForVerdict(chunkHash, deadline);
                if (check.Verdict == ChunkVerdict.Valid)
                {
                    proposal = silo.Replica.View.Recent.FirstOrDefault(block => block.Hash == blockHash)?.Proposal?.WithoutBodies();
                }
                else
                {
                    LogNotAttested(silo.Logger, slot, index, check.Verdict.ToString(), check.Detail);
                    if (VerdictTable.BlameOf(check.Verdict) == Blame.Proposer)
                    {
                        silo.Alarms.Raise(
                            Mismatch, $"Re-execution disagrees with chunk {index} of slot {slot}: {check.Detail}.");
                    }

                    if (!VerdictTable.IsRetryable(check.Verdict))
                    {
                        return true;
                    }
                }
            }

            if (proposal is not null)
            {
                await round.AskAsync(async validator =>
                {
                    ChunkVerdict verdict = _isolated is null
                        ? ChunkVerdict.Valid
                        : await _isolated.CheckAsync(validator, [proposal]);
                    return await silo.Ask(validator.Attest(new ChunkToAttest(proposal, blockHash, verdict)));
                });
                // A silo without validators wants to know of the certificate too.
                bool isCertified = (!round.Given.IsEmpty || attempt > 1) && (await silo.Ask(silo.Grains.Chunk(slot, index).Attest(round.Given)))?.IsCertified == true;
                if (certificates.Has(chunkHash) && (isCertified || attempt > 1))
                {
                    return true;
                }

                if (isCertified && attempt > 1)
                {
                    // The slot's grain tells all silos, and may have died before it did. A proposer would wait for it until its slot's time is nearly over.
                    silo.Duties.Start(DutyKind.Import, slot, () => FetchCertificate(slot, index));
                }
            }

            return false;
        }
    }

    private async Task FetchCertificate(ulong slot, uint index)
    {
        if (await silo.Grains.Chunk(slot, index).Pull().Within(silo.Options.CallTimeout, silo.Time, silo.Stopped) is { Certificate: { } certificate })
        {
            await certificates.Take(certificate);
        }
    }

    private async Task Attest(CheckpointProposal proposal)
    {
        CheckpointHeader header = proposal.Header;
        DateTimeOffset deadline = silo.Consensus.AttestationDeadline(header.Slot);
        CheckpointCheck check = await silo.Replica.WaitForCheckpointAsync(header, silo.Stopped);
        if (check is not CheckpointCheck.Valid)
        {
            LogCheckpointNotAttested(silo.Logger, header.Slot, check.GetType().Name, (check as CheckpointCheck.Invalid)?.Fault.ToString());
            if (check is CheckpointCheck.Invalid { Fault: not (CheckpointFault.WrongParent or CheckpointFault.LastChunkMismatch or CheckpointFault.InHashMismatch or CheckpointFault.OutHashMismatch) })
            {
                // The others can differ between honest views.
                ReexecutionClaim claim = new(ReexecutionFault.InvalidHeader, Hash256.Zero);
                silo.Grains.Report(new Evidence.InvalidCheckpoint(proposal, claim), silo.Duties, silo.Logger);
            }

            return;
        }

        Attested.Keep(header);
        SigningRound<CheckpointAttestation> round = new(silo, residents, header.Slot);
        await silo.Duties.RetryAsync(DutyKind.Attest, header.Slot, new RetryPolicy(deadline), TryAsync, silo.Stopped);

        async Task<bool> TryAsync(int attempt)
        {
            await round.AskAsync(async validator => await HasExecuted(validator, header)
                ? await silo.Ask(validator.Attest(new CheckpointToAttest(proposal, IsValid: true)))
                : null);
            if (!round.Given.IsEmpty && (await silo.Ask(silo.Grains.Slot(header.Slot).Attest(round.Given)))?.IsCertified == true)
            {
                return true;
            }

            if (certificates.Has(header.Hash) && attempt > 1)
            {
                return true;
            }

            return false;
        }
    }

    /// <summary>An isolated validator attests a checkpoint only after its own execution of every chunk.</summary>
    private async Task<bool> HasExecuted(IValidatorGrain validator, CheckpointHeader header) =>
        _isolated is null
        || (Attested.Find(header.Hash) is { } chunks
            && await _isolated.CheckAsync(validator, chunks) == ChunkVerdict.Valid);

    private async Task<ChunkCheck> WaitForVerdict(Hash256 chunkHash, DateTimeOffset deadline)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(silo.Stopped);
        TimeSpan left = deadline - silo.Now;
        using ITimer timer = silo.Time.CreateTimer(static state => ((CancellationTokenSource)state!).Cancel(), limit, left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        try
        {
            return await silo.Replica.WaitForVerdictAsync(chunkHash, limit.Token);
        }
        catch (OperationCanceledException) when (!silo.Stopped.IsCancellationRequested)
        {
            return new ChunkCheck(ChunkVerdict.TimedOut, default);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "A checkpoint proposal was not taken: {Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(3, LogLevel.Information, "Chunk {Index} of slot {Slot} is not attested: {Verdict} {Detail}")]
    private static partial void LogNotAttested(ILogger logger, ulong slot, uint index, string verdict, string? detail);

    [LoggerMessage(5, LogLevel.Information, "The checkpoint of slot {Slot} is not attested: {Check} {Fault}")]
    private static partial void LogCheckpointNotAttested(ILogger logger, ulong slot, string check, string? fault);
}
