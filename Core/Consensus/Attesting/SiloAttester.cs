using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Messages;
using Cloud.Replica.Node;
using Cloud.Replica.Verdicts;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Attesting;

/// <summary>
/// From a proposal to the attestations of the validators that are here: one re-execution, one batch. Runs in the silo's
/// turns.
/// </summary>
internal sealed partial class SiloAttester(
    Residents residents,
    CertificateBook certificates,
    IsolatedVerdicts? isolated,
    AgreementPulse pulse,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    IChunkTallies chunkTallies,
    SiloTurns turns,
    Requests requests,
    AlarmRegistry alarms,
    DutyScope scope)
{
    private static readonly AlarmKind Mismatch = new(
        "execution-mismatch",
        AlarmSeverity.Degraded,
        "The chunk gets no attestation here. Check this machine's memory and disk, and that all silos run one release.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    private static readonly AlarmKind Overcharged = new(
        "fee-target-too-high",
        AlarmSeverity.Degraded,
        "The chunk gets no vote here. Compare the L1 prices of this node with those of the slot's proposer.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    private static readonly AlarmKind OutOfOrder = new(
        "order-violated",
        AlarmSeverity.Degraded,
        "The chunk gets no attestation here. Check the slot's proposer, and that all silos run one release.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    // What was begun, by payload; only of slots that are near.
    private readonly Dictionary<Hash256, ulong> _begun = [];

    /// <summary>A chunk is announced.</summary>
    internal void Consider(ChunkAnnouncement notice)
    {
        if (!rollup.IsNear(notice.Slot, scope.Now)
            || notice.Index >= (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot)
        {
            return;
        }

        scope.Runner.Start(
            DutyKind.Import,
            notice.Slot,
            () => replica.Node.ChunkAnnouncedAsync(notice.Slot, notice.Index, notice.BlockHash));
        Begin(notice.Slot, notice.Index, notice.ChunkHash, notice.BlockHash);
    }

    /// <summary>A chunk is here.</summary>
    internal void Consider(ChunkProposal proposal) =>
        Begin(proposal.Header.Slot, proposal.Header.Index, proposal.Header.Hash, proposal.Header.Block.ComputeHash());

    /// <summary>An own chunk is durable: the validators here attest it as any other. From any thread.</summary>
    internal void OnOwn(ChunkProposal proposal) =>
        turns.InTurn(DutyKind.Import, proposal.Header.Slot, () => Consider(proposal));

    private void Begin(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        if (MayBegin(slot, chunkHash))
        {
            scope.Runner.Start(DutyKind.Attest, slot, () => Attest(slot, index, chunkHash, blockHash));
        }
    }

    private bool MayBegin(ulong slot, Hash256 payload)
    {
        if (scope.Now > rollup.Timetable.Consensus.AttestationDeadline(slot) || !_begun.TryAdd(payload, slot))
        {
            return false;
        }

        if (_begun.Count > 4 * rollup.Timetable.Consensus.Timing.MaxChunksPerSlot)
        {
            ulong oldest = slot > 2 ? slot - 2 : 0;
            foreach (Hash256 old in _begun.Where(entry => entry.Value < oldest).Select(entry => entry.Key).ToArray())
            {
                _begun.Remove(old);
            }

            certificates.ForgetBefore(oldest);
            isolated?.ForgetBefore(oldest);
        }

        return true;
    }

    private async Task Attest(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        DateTimeOffset deadline = rollup.Timetable.Consensus.AttestationDeadline(slot);
        await scope.DelayAsync(options.ChunkStagger);
        ChunkProposal? proposal = null;
        bool isInOrder = rollup.Batches is null;
        SigningRound<ChunkAttestation> round = new(residents, slot, scope.Logger);
        await scope.Runner.RetryAsync(DutyKind.Attest, slot, new RetryPolicy(deadline), TryAsync, scope.Stopped);

        async Task<bool> TryAsync(int attempt)
        {
            if (proposal is null)
            {
                ChunkCheck check = await WaitForVerdict(chunkHash, deadline);
                pulse.Wake();
                if (check.Verdict == ChunkVerdict.Valid)
                {
                    proposal = replica.Node.View.Recent.FirstOrDefault(
                        block => block.Hash == blockHash)?.Proposal?.WithoutBodies();

                    // An attestation carries the proposer's signature, which an adopted chunk may lack.
                    if (proposal is { } found && found.Signature == default)
                    {
                        return true;
                    }
                }
                else
                {
                    LogNotAttested(scope.Logger, slot, index, check.Verdict.ToString(), check.Detail);
                    if (VerdictTable.BlameOf(check.Verdict) == Blame.Proposer)
                    {
                        alarms.Raise(
                            Mismatch, $"Re-execution disagrees with chunk {index} of slot {slot}: {check.Detail}.");
                    }
                    else if (check.Verdict == ChunkVerdict.Overcharged)
                    {
                        alarms.Raise(Overcharged, $"Chunk {index} of slot {slot} is refused: {check.Detail}.");
                    }

                    if (!VerdictTable.IsRetryable(check.Verdict))
                    {
                        return true;
                    }
                }
            }

            if (proposal is not null && !isInOrder)
            {
                OrderVerdict order = await CheckOrder(slot, blockHash);
                if (order is not OrderVerdict.Follows)
                {
                    return order is OrderVerdict.Omits;
                }

                isInOrder = true;
            }

            if (proposal is not null)
            {
                await round.AskAsync(async validator =>
                {
                    ChunkVerdict verdict = isolated is null
                        ? ChunkVerdict.Valid
                        : await isolated.CheckAsync(validator, [proposal]);
                    return await requests.Ask(validator.Attest(proposal, blockHash, verdict));
                });
                // A silo without validators wants to know of the certificate too.
                bool isCertified = (!round.Given.IsEmpty || attempt > 1)
                    && (await requests.Ask(chunkTallies.Attest(slot, index, round.Given)))?.IsCertified == true;
                if (certificates.Has(chunkHash) && (isCertified || attempt > 1))
                {
                    return true;
                }

                if (isCertified && attempt > 1)
                {
                    // The slot's grain tells all silos, and may have died before it did.
                    scope.Runner.Start(DutyKind.Import, slot, () => FetchCertificate(slot, index));
                }
            }

            return false;
        }
    }

    private async Task FetchCertificate(ulong slot, uint index)
    {
        if (await chunkTallies.PullOutline(slot, index).Within(options.CallTimeout, scope)
            is { Certificate: { } certificate })
        {
            await certificates.Take(certificate);
        }
    }

    private async Task<OrderVerdict> CheckOrder(ulong slot, Hash256 block)
    {
        OrderVerdict verdict = await replica.Node.CheckOrderAsync(slot, block);
        if (verdict is OrderVerdict.Omits omits)
        {
            alarms.Raise(
                OutOfOrder,
                $"Chunk {omits.Chunk} of slot {slot}, or of a slot that it adopts, leaves out the ordered "
                + $"transaction {omits.Transaction}.");
        }

        return verdict;
    }

    private async Task<ChunkCheck> WaitForVerdict(Hash256 chunkHash, DateTimeOffset deadline)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(scope.Stopped);
        TimeSpan left = deadline - scope.Now;
        using ITimer timer = scope.Time.CreateTimer(
            static state => ((CancellationTokenSource)state!).Cancel(), limit,
            left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        try
        {
            return await replica.Node.WaitForVerdictAsync(chunkHash, limit.Token);
        }
        catch (OperationCanceledException) when (!scope.Stopped.IsCancellationRequested)
        {
            return new ChunkCheck(ChunkVerdict.TimedOut, default);
        }
    }

    [LoggerMessage(3, LogLevel.Information, "Chunk {Index} of slot {Slot} is not attested: {Verdict} {Detail}")]
    private static partial void LogNotAttested(ILogger logger, ulong slot, uint index, string verdict, string? detail);
}
