using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Duties;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Chunks;

// The tally: proposals and attestations come in, evidence and the certificate go out, and both are stored. Signatures
// are checked beside the grain's turns.
internal sealed partial class ChunkGrain
{
    private readonly StateWriter<TallyState> _writer = new(state);
    private ChunkTally? _tally;
    private Task _lastStore = Task.CompletedTask;

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        Hold(0);

        // Nobody waited for it, and the next activation begins with what is stored.
        await _lastStore.WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (reason.ReasonCode == DeactivationReasonCode.ActivationIdle)
        {
            await ClearAsync(cancellationToken);
        }
    }

    public async Task Expire()
    {
        await ClearAsync(CancellationToken.None);
        if (!state.RecordExists)
        {
            DeactivateOnIdle();
        }
    }

    public async Task<MessageReply> Propose(ChunkProposal proposal)
    {
        ChunkProposal? complete = rollup.Batches is null || proposal.Bodies is not null
            ? proposal
            : ServiceProvider.GetRequiredService<TransportPorts>().Handover.FromBatches(proposal);
        if (complete is null || await Tally() is not { } tally)
        {
            return complete is null ? Replies.BodiesMissing : Refusal();
        }

        DateTimeOffset now = Now;
        SlotCommittee committee = new SlotCommittee.Known(tally.Committee);
        return Take(tally, complete, await work.Run(() => rollup.Validator.Validate(complete, committee, now)));
    }

    public async Task Keep(ChunkProposal chunk)
    {
        if (await Tally() is { } tally)
        {
            _ = Take(tally, chunk, new Validity.Accepted(chunk.Header.Producer));
            if (tally.Proposal?.Header != chunk.Header)
            {
                // Only the first one keeps its transactions, and a faulty proposer's others may fill the position.
                tally.Prefer(chunk);
                (_full, _bodies) = (null, null);
                Added(chunk, new ProposalOutcome.Accepted());
                Store(tally);
            }

            await _lastStore;
        }
    }

    public async Task<BatchReply> Attest(ImmutableArray<ChunkAttestation> batch)
    {
        if (batch.IsDefault || batch.Length > FeedLimits.MaxAttestations)
        {
            return Replies.All(
                0, new(MessageOutcome.TooLarge, $"A batch has at most {FeedLimits.MaxAttestations} attestations."));
        }

        if (await Tally() is not { } tally)
        {
            return Replies.All(batch.Length, Refusal());
        }

        DateTimeOffset now = Now;
        SlotCommittee committee = new SlotCommittee.Known(tally.Committee);
        Validated<ChunkAttestation>[] validated = await work.Run(() => batch
            .Select(one => new Validated<ChunkAttestation>(one, rollup.Validator.Validate(one, committee, now)))
            .ToArray());
        AttestationResult<ChunkCertificate> result = tally.Add(validated, now);
        foreach (Evidence evidence in result.Evidence)
        {
            EvidenceReports.Send(Grains, evidence, duties, logger);
        }

        Certify(tally, result.Certificates);
        AttestationKind kind = batch.IsEmpty ? AttestationKind.Executed : batch[0].Attestation;
        return new BatchReply([.. result.Outcomes.Select(Replies.Of)], tally.Certificate(kind) is not null);
    }

    /// <summary>The tally; null where the key is no position, or nothing of it can be known now.</summary>
    private async ValueTask<ChunkTally?> Tally()
    {
        // Calls interleave: another one may make the tally while this one waits for the committee.
        if (_tally is not null || !_isPosition || !rollup.IsNear(_slot, Now)
            || await committees.OfSlot(_slot) is not Committee committee || _tally is not null)
        {
            return _tally;
        }

        DateTimeOffset deadline = rollup.Timetable.Consensus.AttestationDeadline(_slot);
        ChunkTally tally = new(rollup.Context, _slot, committee.ProposerAt(_slot), _index, committee, null, deadline);
        ChunkProposal[] proposals =
            [.. state.State.Proposals.Select(encoded => ChunkProposal.DecodeStored(encoded) ?? throw Damaged())];
        tally.Restore(
            proposals,
            state.State.Certificates.Select(encoded =>
                    (ChunkCertificate.Decode(encoded) as Decoded<ChunkCertificate>.Ok)?.Value ?? throw Damaged())
                .Where(stored => stored.Check(rollup.Domains, committee) is CertificateCheck.Valid),
            Now);
        if (proposals is [var first, ..])
        {
            KeepBodies(first);
        }

        return _tally = tally;

        InvalidDataException Damaged() => new($"What is stored of chunk {_index} of slot {_slot} is no message.");
    }

    private MessageReply Refusal() =>
        _isPosition && rollup.IsNear(_slot, Now) ? Replies.CommitteeUnknown : Replies.NoSuchPosition;

    private MessageReply Take(ChunkTally tally, ChunkProposal proposal, Validity validity)
    {
        ProposalResult<ChunkCertificate> result = tally.Add(new Validated<ChunkProposal>(proposal, validity));
        Added(proposal, result.Outcome);
        if (result.Outcome is ProposalOutcome.Equivocation { Evidence: { } evidence })
        {
            EvidenceReports.Send(Grains, evidence, duties, logger);
        }

        if (result.Outcome is ProposalOutcome.Accepted or ProposalOutcome.Equivocation)
        {
            Store(tally);
        }

        Certify(tally, result.Certificates);
        return Replies.Of(result.Outcome);
    }

    /// <summary>A certificate proves itself, so nobody waits until it is stored.</summary>
    private void Certify(ChunkTally tally, ImmutableArray<ChunkCertificate> certificates)
    {
        foreach (ChunkCertificate certificate in certificates)
        {
            duties.Start(DutyKind.Notify, _slot, () => Grains.Slot(_slot).Certified(certificate));
            LogCertified(logger, _index, _slot, tally.Signers(certificate.Attestation));
            Store(tally);
        }
    }

    private void Store(ChunkTally tally) =>
        _lastStore = duties.RunAsync(DutyKind.Tally, _slot, () => StoreAsync(tally));

    private async Task StoreAsync(ChunkTally tally)
    {
        state.State.Proposals = [.. tally.Proposals.Select(proposal => Stored(proposal).Encode())];
        state.State.Certificates = tally.Certificate(AttestationKind.Executed) is { } certificate
            ? [certificate.Encode()]
            : state.State.Certificates;
        try
        {
            await _writer.WriteAsync();
        }
        catch (Exception exception)
        {
            // Nothing is lost for good: the certificate went out, and the silos have what was proposed.
            LogNotStored(logger, exception, _index, _slot);
            await _writer.ReadAsync();
        }
    }

    /// <summary>While L1 can take the slot, a proposal may adopt the chunk and a node may have to fetch it.</summary>
    private async Task ClearAsync(CancellationToken cancellationToken)
    {
        if (!state.RecordExists || !_isPosition
            || TallyRetention.IsNeeded(ServiceProvider, rollup, _slot, Now, static view => view.CheckpointedSlot))
        {
            return;
        }

        try
        {
            await state.ClearStateAsync(cancellationToken);
        }
        catch (Exception exception)
        {
            // It stays, and costs its room.
            LogNotCleared(logger, exception, _index, _slot);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "Chunk {Index} of slot {Slot} is certified by {Signers} signers")]
    private static partial void LogCertified(ILogger logger, uint index, ulong slot, int signers);

    [LoggerMessage(2, LogLevel.Warning, "Chunk {Index} of slot {Slot} could not be stored")]
    private static partial void LogNotStored(ILogger logger, Exception exception, uint index, ulong slot);

    [LoggerMessage(3, LogLevel.Information, "What is stored of chunk {Index} of slot {Slot} could not be removed")]
    private static partial void LogNotCleared(ILogger logger, Exception exception, uint index, ulong slot);
}
