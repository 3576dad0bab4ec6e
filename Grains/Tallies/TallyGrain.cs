using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.State;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Work;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Tallies;

/// <summary>A grain that holds the tally of one position: proposals and attestations come in, evidence and certificates go out, and both are stored. Signatures are checked beside its turns.</summary>
/// <typeparam name="TTally">The tally.</typeparam>
/// <typeparam name="TProposal">The proposal.</typeparam>
/// <typeparam name="TAttestation">The attestation.</typeparam>
/// <typeparam name="TCertificate">The certificate.</typeparam>
internal abstract partial class TallyGrain<TTally, TProposal, TAttestation, TCertificate>(
    IPersistentState<TallyState> state, RollupSettings rollup, ICommittees committees, IWorkRunner work, TimeProvider time, ILogger logger) : Grain
    where TTally : Tally<TProposal, TAttestation, TCertificate>
    where TProposal : class, IMessage<TProposal>
    where TAttestation : class
    where TCertificate : class, IMessage<TCertificate>
{
    private readonly StateWriter<TallyState> _writer = new(state);
    private TTally? _tally;
    private Task _lastStore = Task.CompletedTask;
    private byte[]? _storedCertificate;

    /// <summary>The position's slot; of no meaning where <see cref="IsPosition"/> is false.</summary>
    private protected abstract ulong Slot { get; }

    /// <summary>Whether the key is a position of this rollup.</summary>
    private protected abstract bool IsPosition { get; }

    /// <summary>The position in words, for the log.</summary>
    private protected abstract string Position { get; }

    private protected RollupSettings Rollup => rollup;

    private protected RollupGrains Grains => field ??= new RollupGrains(GrainFactory, rollup.Context.Rollup);

    private protected ILogger Logger => logger;

    private protected DutyRunner Duties => field ??= ServiceProvider.GetRequiredService<DutyRunner>();

    private protected DateTimeOffset Now => time.GetUtcNow();

    /// <summary>What is stored of a position goes with its last reader: when its slot can no longer get to L1, whoever lacks the slot reads it there.</summary>
    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        // Nobody waited for it, and the next activation begins with what is stored.
        await _lastStore.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (reason.ReasonCode == DeactivationReasonCode.ActivationIdle)
        {
            await ClearAsync( cancellationToken);
        }
    }

    /// <summary>Clears what is stored where nobody did: it stays when a silo ends that holds the position.</summary>
    public async Task Expire()
    {
        await ClearAsync( CancellationToken.None);

        if (!state.RecordExists)
        {
            DeactivateOnIdle();
        }
    }

    private async Task ClearAsync( CancellationToken cancellationToken)
    {
        if (!state.RecordExists || !IsPosition || IsAwaited())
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
            LogNotCleared(logger, exception, Position);
        }
    }

    public virtual async Task<MessageReply> Propose(TProposal proposal)
    {
        if (await Tally() is not { } tally)
        {
            return Refusal();
        }

        DateTimeOffset now = Now;
        Validity validity = await work.Run(() => Validate(proposal, new SlotCommittee.Known(tally.Committee), now));

        return Take(tally, proposal, validity);
    }

    /// <summary>Adds a proposal, whatever was found out about it.</summary>
    private protected MessageReply Take(TTally tally, TProposal proposal, Validity validity)
    {
        ProposalResult<TCertificate> result = tally.Add(new Validated<TProposal>(proposal, validity));
        Added(proposal, result.Outcome);
        if (result.Outcome is ProposalOutcome.Equivocation { Evidence: { } evidence })
        {
            EvidenceReports.Report(Grains, evidence, Duties, logger);
        }

        if (result.Outcome is ProposalOutcome.Accepted or ProposalOutcome.Equivocation)
        {
            Store(tally);
        }

        Certify(tally, result.Certificates);
        return Replies.Of(result.Outcome);
    }

    public async Task<BatchReply> Attest(ImmutableArray<TAttestation> batch)
    {
        if (batch.IsDefault || batch.Length > FeedLimits.MaxAttestations)
        {
            return Replies.All(0, new MessageReply(MessageOutcome.TooLarge, $"A batch has at most {FeedLimits.MaxAttestations} attestations."));
        }

        if (await Tally() is not { } tally)
        {
            return Replies.All(batch.Length, Refusal());
        }

        DateTimeOffset now = Now;
        SlotCommittee committee = new SlotCommittee.Known(tally.Committee);
        Validated<TAttestation>[] validated = await work.Run(() =>
        {
            Validated<TAttestation>[] all = new Validated<TAttestation>[batch.Length];
            for (int i = 0; i < all.Length; i++)
            {
                all[i] = new(batch[i], Validate(batch[i], committee, now));
            }

            return all;
        });
        AttestationResult<TCertificate> result = tally.Add(validated, now);
        foreach (Evidence evidence in result.Evidence)
        {
            EvidenceReports.Report(Grains, evidence, Duties, logger);
        }

        Certify(tally, result.Certificates);

        AttestationKind kind = batch.IsEmpty ? AttestationKind.Executed : KindOf(batch[0]);
        return new BatchReply([.. result.Outcomes.Select(Replies.Of)], tally.Certificate(kind) is not null);
    }

    /// <summary>Whether L1 can still take the slot, so that a proposal may adopt the chunk or a node may fetch it.</summary>
    private bool IsAwaited() =>
        TallyRetention.IsNeeded(ServiceProvider, rollup, Slot, Now, static view => view.CheckpointedSlot);

    /// <summary>Decodes a proposal that is stored.</summary>
    private protected abstract TProposal? ReadProposal(byte[] encoded);

    /// <summary>The write that began last. It does not fail.</summary>
    private protected Task LastStore => _lastStore;

    /// <summary>An empty tally of the position.</summary>
    private protected abstract TTally New(Committee committee);

    private protected abstract Validity Validate(TProposal proposal, SlotCommittee committee, DateTimeOffset now);

    private protected abstract Validity Validate(TAttestation attestation, SlotCommittee committee, DateTimeOffset now);

    private protected abstract AttestationKind KindOf(TAttestation attestation);

    private protected abstract AttestationKind KindOf(TCertificate certificate);

    /// <summary>What the tally is restored from, and what is stored of a proposal.</summary>
    private protected virtual TProposal Stored(TProposal proposal) => proposal;

    /// <summary>The tally has decided about a proposal.</summary>
    private protected abstract void Added(TProposal proposal, ProposalOutcome outcome);

    /// <summary>The position has a certificate; it proves itself, so that nobody has to wait until it is stored.</summary>
    private protected abstract void Certified(TTally tally, TCertificate certificate);

    /// <summary>The tally is here for the first time in this activation.</summary>
    /// <param name="proposals">What was stored.</param>
    private protected abstract void Restored(IReadOnlyList<TProposal> proposals);

    /// <summary>The tally; null where the key is no position, or nothing of it can be known now.</summary>
    private protected async ValueTask<TTally?> Tally()
    {
        if (_tally is { } known)
        {
            return known;
        }

        if (!IsPosition || !rollup.IsNear(Slot, Now) || await committees.OfSlot(Slot) is not Committee committee)
        {
            return null;
        }

        // Calls interleave: another one may have come here first.
        if (_tally is null)
        {
            TTally tally = New(committee);
            List<TProposal> proposals =
            [
                .. state.State.Proposals.Select(encoded => ReadProposal(encoded)
                    ?? throw new InvalidDataException($"The stored state of {Position} holds what is no proposal.")),
            ];
            tally.Restore(proposals, state.State.Certificates.Select(Read<TCertificate>), Now);
            _storedCertificate = ReadStoredCertificate();
            _tally = tally;
            Restored(proposals);
        }

        return _tally;
    }

    private protected MessageReply Refusal() => IsPosition && rollup.IsNear(Slot, Now) ? Replies.CommitteeUnknown : Replies.NoSuchPosition;

    private T Read<T>(byte[] encoded)
        where T : IMessage<T> => T.Decode(encoded) is Decoded<T>.Ok ok ? ok.Value : throw new InvalidDataException($"The stored state of {Position} holds what is no {T.Kind}.");

    private void Certify(TTally tally, ImmutableArray<TCertificate> certificates)
    {
        foreach (TCertificate certificate in certificates)
        {
            Certified(tally, certificate);
            AttestationKind kind = KindOf(certificate);
            LogCertified(logger, Position, kind, tally.Signers(kind));
        }

        if (!certificates.IsEmpty)
        {
            Store(tally);
        }
    }

    private void Store(TTally tally) => _lastStore = Duties.RunAsync(DutyKind.Tally, Slot, () => StoreAsync(tally));

    private async Task StoreAsync(TTally tally)
    {
        state.State.Proposals = [.. tally.Proposals.Select(proposal => Stored(proposal).Encode())];

        // The first one that is stored stays: another activation may have a quorum of other members.
        byte[]? certificate = _storedCertificate ?? tally.Certificate(AttestationKind.Executed)?.Encode() ;
        state.State.Certificates = certificate is null ? [] : [certificate];

        try
        {
            await _writer.WriteAsync();
            _storedCertificate ??= certificate;
        }
        catch (Exception exception)
        {
            // Nothing is lost for good: certificates went out, and the silos have what was proposed.
            LogNotStored(logger, exception, Position);
            await _writer.ReadAsync();
            _storedCertificate = ReadStoredCertificate();
        }
    }

    private byte[]? ReadStoredCertificate() => state.State.Certificates.Find(encoded => KindOf(Read<TCertificate>(encoded)) == AttestationKind.Executed);

    [LoggerMessage(1, LogLevel.Debug, "{Position} is certified ({Kind}) by {Signers} signers")]
    private static partial void LogCertified(ILogger logger, string position, AttestationKind kind, int signers);

    [LoggerMessage(2, LogLevel.Warning, "{Position} could not be stored")]
    private static partial void LogNotStored(ILogger logger, Exception exception, string position);

    [LoggerMessage(3, LogLevel.Information, "What is stored of {Position} could not be removed")]
    private static partial void LogNotCleared(ILogger logger, Exception exception, string position);
}
