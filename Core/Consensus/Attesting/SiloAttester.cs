using Cloud.Consensus.Duties;
using Cloud.Consensus.Members;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Grains.Hosting;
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

namespace Cloud.Consensus.Attesting;

/// <summary>
/// From a proposal to the attestations of the validators that are here: one re-execution, one batch. Runs in the silo's
/// turns.
/// </summary>
internal sealed partial class SiloAttester(
    Residents residents,
    CertificateBook certificates,
    IWorkRunner work,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IVotingReplica> replica,
    ICommittees committees,
    IChunkTallies chunkTallies,
    ISlotTallies slotTallies,
    ISlasher slasher,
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

    private static readonly AlarmKind OutOfOrder = new(
        "order-violated",
        AlarmSeverity.Degraded,
        "The chunk gets no attestation here. Check the slot's proposer, and that all silos run one release.")
    {
        Lifetime = TimeSpan.FromHours(1),
    };

    private readonly IsolatedVerdicts? _isolated =
        options.Isolated ? new IsolatedVerdicts(rollup, replica, scope.Stopped) : null;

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

    /// <summary>A checkpoint proposal arrived, from the stream, by direct call or on entering the slot.</summary>
    internal async Task Consider(CheckpointProposal proposal)
    {
        ulong slot = proposal.Header.Slot;
        if (!rollup.IsNear(slot, scope.Now) || _begun.ContainsKey(proposal.Header.Hash)
            || await committees.OfSlot(slot) is not Committee committee)
        {
            return;
        }

        // The slot's grain took it in time; how long it was on the way from there is nobody's fault.
        DateTimeOffset now = scope.Now;
        Validity validity = await work.Run(() => rollup.Validator.Revalidate(proposal, committee, now));
        if (validity is not Validity.Accepted)
        {
            LogRefused(scope.Logger, validity.ToString());
            return;
        }

        await replica.Node.CheckpointArrivedAsync(new Validated<CheckpointProposal>(proposal, validity));
        if (proposal.LastChunk is { } last)
        {
            Consider(last);
        }

        Begin(proposal);
    }

    /// <summary>An own chunk is durable: the validators here attest it as any other. From any thread.</summary>
    internal void OnOwn(ChunkProposal proposal) =>
        turns.InTurn(DutyKind.Import, proposal.Header.Slot, () => Consider(proposal));

    /// <summary>An own checkpoint is durable. From any thread.</summary>
    internal void OnOwn(CheckpointProposal proposal) =>
        turns.InTurn(DutyKind.Import, proposal.Header.Slot, () => Begin(proposal));

    private void Begin(ulong slot, uint index, Hash256 chunkHash, Hash256 blockHash)
    {
        if (MayBegin(slot, chunkHash))
        {
            scope.Runner.Start(DutyKind.Attest, slot, () => Attest(slot, index, chunkHash, blockHash));
        }
    }

    private void Begin(CheckpointProposal proposal)
    {
        if (MayBegin(proposal.Header.Slot, proposal.Header.Hash))
        {
            scope.Runner.Start(DutyKind.Attest, proposal.Header.Slot, () => Attest(proposal.WithoutLastChunk()));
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
            _isolated?.ForgetBefore(oldest);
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
                if (check.Verdict == ChunkVerdict.Valid)
                {
                    proposal = replica.Node.View.Recent.FirstOrDefault(
                        block => block.Hash == blockHash)?.Proposal?.WithoutBodies();
                }
                else
                {
                    LogNotAttested(scope.Logger, slot, index, check.Verdict.ToString(), check.Detail);
                    if (VerdictTable.BlameOf(check.Verdict) == Blame.Proposer)
                    {
                        alarms.Raise(
                            Mismatch, $"Re-execution disagrees with chunk {index} of slot {slot}: {check.Detail}.");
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
                    ChunkVerdict verdict = _isolated is null
                        ? ChunkVerdict.Valid
                        : await _isolated.CheckAsync(validator, [proposal]);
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
                    // The slot's grain tells all silos, and may have died before it did. A proposer would wait for it
                    // until its slot's time is nearly over.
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

    private async Task Attest(CheckpointProposal proposal)
    {
        CheckpointHeader header = proposal.Header;
        DateTimeOffset deadline = rollup.Timetable.Consensus.AttestationDeadline(header.Slot);
        CheckpointCheck check = await replica.Node.WaitForCheckpointAsync(header, scope.Stopped);
        if (check is not CheckpointCheck.Valid)
        {
            LogCheckpointNotAttested(
                scope.Logger, header.Slot, check.GetType().Name, (check as CheckpointCheck.Invalid)?.Fault.ToString());
            if (!proposal.IsClosing && check is CheckpointCheck.Invalid
                { Fault: not (CheckpointFault.WrongParent
                    or CheckpointFault.LastChunkMismatch or CheckpointFault.InHashMismatch
                        or CheckpointFault.OutHashMismatch) })
            {
                // The others can differ between honest views.
                ReexecutionClaim claim = new(ReexecutionFault.InvalidHeader, Hash256.Zero);
                slasher.Report(new Evidence.InvalidCheckpoint(proposal, claim));
            }

            return;
        }

        SigningRound<CheckpointAttestation> round = new(residents, header.Slot, scope.Logger);
        bool isHeldUp = false;
        bool isInOrder = rollup.Batches is null;
        await scope.Runner.RetryAsync(DutyKind.Attest, header.Slot, new RetryPolicy(deadline), TryAsync, scope.Stopped);

        async Task<bool> TryAsync(int attempt)
        {
            // Lock votes need no such check: an honest member has made it for every certified checkpoint.
            if (round.Given.IsEmpty && await replica.Node.CheckRunAheadAsync(header) is { } stop)
            {
                if (!isHeldUp)
                {
                    isHeldUp = true;
                    LogCheckpointNotAttested(scope.Logger, header.Slot, stop.GetType().Name, stop.Cause);
                }

                return certificates.Has(header.Hash);
            }

            if (!isInOrder)
            {
                OrderVerdict order = await CheckOrder(header.Slot, header.BlockHash);
                if (order is not OrderVerdict.Follows)
                {
                    return order is OrderVerdict.Omits || certificates.Has(header.Hash);
                }

                isInOrder = true;
            }

            await round.AskAsync(async validator => await HasExecuted(validator, header)
                ? await requests.Ask(validator.Attest(proposal))
                : null);
            if (!round.Given.IsEmpty
                && (await requests.Ask(slotTallies.Attest(header.Slot, round.Given)))?.IsCertified == true)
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

    private async Task<OrderVerdict> CheckOrder(ulong slot, Hash256 block)
    {
        OrderVerdict verdict = await replica.Node.CheckOrderAsync(slot, block);
        if (verdict is OrderVerdict.Omits omits)
        {
            alarms.Raise(
                OutOfOrder,
                $"Chunk {omits.Chunk} of slot {slot} leaves out the ordered transaction {omits.Transaction}.");
        }

        return verdict;
    }

    /// <summary>An isolated validator attests a checkpoint only after its own execution of every chunk.</summary>
    private async Task<bool> HasExecuted(IValidator validator, CheckpointHeader header) =>
        _isolated is null
        || (replica.Node.View.FindChunks(header) is { } chunks
            && await _isolated.CheckAsync(validator, chunks) == ChunkVerdict.Valid);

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

    [LoggerMessage(1, LogLevel.Warning, "Rejected a checkpoint proposal: {Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(3, LogLevel.Information, "Chunk {Index} of slot {Slot} is not attested: {Verdict} {Detail}")]
    private static partial void LogNotAttested(ILogger logger, ulong slot, uint index, string verdict, string? detail);

    [LoggerMessage(5, LogLevel.Information, "The checkpoint of slot {Slot} is not attested: {Check} {Fault}")]
    private static partial void LogCheckpointNotAttested(ILogger logger, ulong slot, string check, string? fault);
}
