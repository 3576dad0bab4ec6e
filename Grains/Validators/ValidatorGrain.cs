using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Feed;
using Cloud.Consensus.Members;
using Cloud.Consensus.Node;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Proposing;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.L1.Contracts;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Signing;
using Cloud.Settlement.LatePublishing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Cloud.Grains.Validators;

/// <summary>
/// Holds a <see cref="Member"/>, a <see cref="Voter"/>, a <see cref="SigningLedger"/> and, in its own slots, a <see cref="ProposerDuty"/>.
/// </summary>
/// <remarks>In a cluster, <see cref="KeyFilterAttribute"/> keeps it on the silos that have its key.</remarks>
[Reentrant]
[KeepAlive]
[HashBasedPlacement]
[KeyFilter]
internal sealed partial class ValidatorGrain(
    [PersistentState(GrainStates.Ledger, GrainStates.Storage)] IPersistentState<LedgerState> ledgerState,
    MemberDuties node,
    Residents residents,
    AgreementPulse pulse,
    LocalReplica replica,
    TransportPorts transport,
    IValidators validators,
    ILocalSiloDetails silo,
    ICommittees committees,
    IValidatorKeys keys,
    RollupSettings rollup,
    PipelineOptions options,
    DutyRunner duties,
    TimeProvider time,
    ILogger<ValidatorGrain> logger,
    IBatchDuties? batches = null) : Grain, IValidatorGrain
{
    private readonly SortedDictionary<ulong, ProposerDuty> _duties = [];
    private Address _self;
    private bool _isValidator;
    private bool _hasKey;
    private SigningLedger? _ledger;
    private Member? _member;
    private Voter? _voter;
    private IBatchMember? _batchMember;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        // Clear the placement hint, or the grains that this one calls inherit it.
        RequestContext.Remove(IPlacementDirector.PlacementHintKey);
        _isValidator = GrainKeys.TryReadValidator(this.GetPrimaryKeyString(), out Address of, out _self)
            && of == rollup.Context.Rollup;
        if (_isValidator)
        {
            _hasKey = keys.Find(_self) is not null;
            _ledger = new SigningLedger(
                ledgerState, keys.Find(_self), rollup, options.SignFrom, pulse.IsChainNew,
                transport.Signing, logger);
            _member = node.NewMember(_self, _ledger);
            _voter = node.NewVoter(_self, _ledger);
            _batchMember = keys.Find(_self) is { } key ? batches?.NewMember(_self, _ledger, key) : null;
            JoinSilo();
        }

        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        residents.Leave(_self);
        _batchMember?.End();
        if (transport.Membership.HasPeers && reason.ReasonCode == DeactivationReasonCode.ShuttingDown
            && keys.Find(_self) is not null)
        {
            // Calls to a grain that leaves wait until it is gone, and then wake it in a silo that stays: the slot goes on at once, and not when somebody there finds that nobody builds it.
            foreach (ulong slot in _duties.Keys.DefaultIfEmpty(
                rollup.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) ?? 0))
            {
                duties.Start(DutyKind.Activate, slot, () => validators.Find(_self).Wake(slot));
            }
        }

        foreach (ProposerDuty duty in _duties.Values)
        {
            duty.Dispose();
        }

        _duties.Clear();
        return Task.CompletedTask;
    }

    public async Task<ValidatorView> Wake(ulong slot)
    {
        // A duplicate activation that ends in this silo takes the key off its list. The heartbeat then wakes the key.
        if (!residents.Validators.ContainsKey(_self))
        {
            JoinSilo();
        }

        bool canSign = _hasKey;
        if (!canSign && _isValidator && keys.Find(_self) is not null)
        {
            // The key of a hosted validator has reached this silo since. The next activation signs with it.
            DeactivateOnIdle();
        }
        else if (!canSign && _isValidator && ServiceProvider.GetService<KeyHolders>()?.IsHeld(_self) == true)
        {
            // A silo with the key has come since. Only a call that waits here is placed anew: others remember the silo.
            DeactivateOnIdle();
            duties.Start(DutyKind.Activate, slot, () => validators.Find(_self).Wake(slot));
        }

        if (_duties.GetValueOrDefault(slot) is { IsTakenOver: true } overtaken)
        {
            // The other activation may be gone by now. This one is still called, so it takes the slot back.
            overtaken.Dispose();
            _duties.Remove(slot);
        }

        if (canSign && rollup.IsNear(slot, time.GetUtcNow())
            && !_duties.ContainsKey(slot)
            && await committees.OfSlot(slot) is Committee committee && committee.ProposerAt(slot) == _self
            && time.GetUtcNow() <= rollup.Timetable.Consensus.AttestationDeadline(slot)
            && !_duties.ContainsKey(slot))
        {
            ForgetDuties(static _ => true);
            ProposerDuty duty = node.NewProposer(_self, _ledger!, slot);
            _duties.Add(slot, duty);
            duty.Start();
        }

        ProposerDuty? newest = _duties.Count == 0 ? null : _duties.Values.Last();
        return new ValidatorView(silo.Name, canSign, newest?.Slot, newest?.State ?? ProposerState.Starting);
    }

    public async Task<bool> Leave(int validatorsThere)
    {
        ulong slot = rollup.Timetable.Consensus.BuildingSlotAt(time.GetUtcNow()) ?? 0;
        for (ulong near = Math.Max(slot, 1) - 1; near <= slot + 1; near++)
        {
            if (await committees.OfSlot(near) is not Committee committee || committee.ProposerAt(near) == _self)
            {
                return false;
            }
        }

        if (_duties.Values.Any(residents.Proposers.Contains) || !Residents.IsUneven(residents.Validators.Count, validatorsThere))
        {
            return false;
        }

        // The call waits until it is gone, and carries the caller's hint. Orleans' migration would take along a ledger whose last write may have failed.
        DeactivateOnIdle();
        duties.Start(DutyKind.Activate, slot, () => validators.Find(_self).Wake(slot));
        return true;
    }

    public Task<AttestReply<ChunkAttestation>> Attest(ChunkToAttest chunk) =>
        _member?.Attest(chunk.Proposal, chunk.BlockHash, chunk.Verdict).Map(ToReply)
        ?? Stranger<ChunkAttestation>(chunk.Proposal.Header.Slot, chunk.Proposal.Header.Index);

    public async Task<VoteReply> Vote(ImmutableArray<Hash256> valid)
    {
        ForgetEndedDuties();
        return _voter is not null && await _voter.VoteAsync(valid) is var answer
            ? new(answer.Messages, answer.IsComplete, answer.CommittedSlot)
            : new([], IsComplete: true, CommittedSlot: null);
    }

    public Task<AttestReply<CheckpointAttestation>> Lock(CheckpointProposal proposal, ImmutableArray<Hash256> blobs) =>
        _voter?.LockAsync(proposal.Header, blobs.IsEmpty ? null : new LockedBlobs(blobs)).Map(ToReply)
        ?? Task.FromResult(new AttestReply<CheckpointAttestation>(null, MemberOutcome.NoSuchPosition));

    public Task<SignReply> Attest(FlashblockToAttest flashblock) =>
        _member?.Attest(flashblock.ToPrefix())
            .Map(static answer => new SignReply(answer.Attestation ?? [], answer.Reason))
        ?? Task.FromResult(new SignReply([], MemberOutcome.NoSuchPosition));

    public Task Bundle(ImmutableArray<byte[]> transactions)
    {
        AnchoredTransaction.Submit(replica, duties, transactions);
        return Task.CompletedTask;
    }

    public Task<BatchSignature> RequestBatchSignature(BatchProposal proposal) =>
        _batchMember?.SignAsync(proposal).Map(ToReply) ?? Task.FromResult(BatchSignature.Of(
            batches is null ? new BatchRefusal(BatchFault.OtherRollup, "this rollup has no batches") : new BatchRefusal(BatchFault.NotReady, "this process does not sign for the validator")));

    public Task<ServedBatch> RequestBatch(Hash256 hash, ulong expiry) =>
        Task.FromResult(replica.Node.Batches?.Find(in hash).Batch is { } batch
        ? new ServedBatch(batch)
        : new ServedBatch(
            null, expiry < (ulong)time.GetUtcNow().ToUnixTimeMilliseconds() ? BatchFault.Expired
                : BatchFault.NotAvailable));

    public async Task<SignReply> SignPublication(ulong slot, Hash256 payloadHash, Hash256 blobsHash)
    {
        if (!_isValidator)
        {
            return new SignReply([], "The key is no validator's address.");
        }

        if (!IsNear(slot))
        {
            return new SignReply([], Replies.NoSuchPosition.Reason);
        }

        TypedMessage message = TypedMessage.Of(
            RollupDigests.Publication(rollup.Context.ChainId, rollup.Context.Rollup, slot, payloadHash, blobsHash));
        LedgerOutcome outcome = await _ledger!.SignAsync(Duty.CheckpointPublication(slot), message);
        return outcome switch
        {
            LedgerOutcome.Signed signed => new SignReply(signed.Signature.ToArray(), ""),
            LedgerOutcome.Refused refused => new SignReply([], refused.Message),
            LedgerOutcome.Failed failed => new SignReply([], failed.Message),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    public async Task<LockedBatchReply> SignLockedBatch(Hash256 first, Hash256 last, Hash256 blobsHash)
    {
        if (!_hasKey)
        {
            return new LockedBatchReply([], LockedBatchFault.NoKey);
        }

        BatchPacking packing = rollup.LocksNameBlobs && ServiceProvider.GetService<BatchPacker>() is { } packer
            ? await packer.VerifyAsync(first, last, blobsHash)
            : new BatchPacking.Refused(LockedBatchFault.NoBatches);
        if (packing is not BatchPacking.Packed packed)
        {
            return new LockedBatchReply([], ((BatchPacking.Refused)packing).Fault);
        }

        return await _ledger!.SignAsync(packed.Batch) is LedgerOutcome.Signed signed
            ? new LockedBatchReply(signed.Signature.ToArray(), LockedBatchFault.None)
            : new LockedBatchReply([], LockedBatchFault.SignerFailed);
    }

    public async Task<byte[]> ExportHistory() =>
        SigningInterchange.Write(
            SigningHistory.Of(rollup.Context, _isValidator ? [await _ledger!.ExportAsync(_self)] : []));

    public async Task<string> ImportHistory(byte[] interchange)
    {
        if (!_isValidator)
        {
            return "The key is no validator's address.";
        }

        switch (SigningInterchange.Read(interchange))
        {
            case InterchangeReading.Refused refused:
                return refused.Reason.Message;
            case InterchangeReading.Ok ok when ok.History.Context != rollup.Context:
                return new InterchangeRefusal.OtherRollup(ok.History.Context, rollup.Context).Message;
            case InterchangeReading.Ok ok when ok.History.Validators.All(history => history.Validator != _self):
                return new InterchangeRefusal.OtherValidator(_self, [.. ok.History.Validators.Select(history => history.Validator)]).Message;
            case InterchangeReading.Ok ok:
                foreach (ValidatorHistory history in ok.History.Validators)
                {
                    if (history.Validator == _self
                        && await _ledger!.ImportAsync(history, time.GetUtcNow()) is LedgerOutcome.Failed failed)
                    {
                        return failed.Message;
                    }
                }

                return "";
            default:
                throw new InvalidOperationException("A reading of an unknown kind.");
        }
    }

    private static AttestReply<T> ToReply<T>(MemberAnswer<T> answer)
        where T : class => new(answer.Attestation, answer.Reason, answer.MayRetry);

    private static BatchSignature ToReply(BatchAnswer answer) =>
        answer.Refusal is { } refusal ? BatchSignature.Of(refusal) : new(answer.Signature, answer.Share);

    /// <summary>Has the silo ask this validator for votes, attestations and batches, if it can sign.</summary>
    private void JoinSilo()
    {
        if (_hasKey)
        {
            residents.Join(_self, validators.Find(_self));
        }

        _batchMember?.Join();
    }

    /// <summary>The reply of a grain whose key names no validator of this rollup.</summary>
    private Task<AttestReply<T>> Stranger<T>(ulong slot, uint chunk)
        where T : class =>
            Task.FromResult(IsNear(slot) && chunk < (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot
        ? new AttestReply<T>(null, MemberOutcome.CommitteeUnknown, MayRetry: true)
        : new AttestReply<T>(null, MemberOutcome.NoSuchPosition));

    private bool IsNear(ulong slot) => rollup.IsNear(slot, time.GetUtcNow());

    /// <summary>A duty holds the hashes of all transactions of its slot, and the next own slot may be hundreds away.</summary>
    private void ForgetEndedDuties() => ForgetDuties(duty => !residents.Proposers.Contains(duty));

    /// <summary>Lets go of the oldest duties, as far as nothing can be attested of their slots any more.</summary>
    private void ForgetDuties(Func<ProposerDuty, bool> mayGo)
    {
        while (_duties.Count > 0 && _duties.Keys.First() is ulong oldest
            && time.GetUtcNow() > rollup.Timetable.Consensus.AttestationDeadline(oldest) && mayGo(_duties[oldest]))
        {
            _duties[oldest].Dispose();
            _duties.Remove(oldest);
            duties.Start(DutyKind.Cleanup, oldest, () => _ledger!.EndTermAsync(oldest));
        }
    }
}
