using System.Collections.Immutable;
using Cloud.Grains.Batches;
using Cloud.Grains.Committees;
using Cloud.Grains.Duties;
using Cloud.Grains.Feed;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Publishing;
using Cloud.Grains.Signing;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Attesting;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Signing;
using Cloud.Settlement.Contracts;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Cloud.Grains.Validators;

/// <summary>Holds an <see cref="AttestationDuty"/>, a <see cref="SigningLedger"/> and, in its own slots, a <see cref="ProposerDuty"/>.</summary>
[Reentrant]
[KeepAlive]
[HashBasedPlacement]
internal sealed partial class ValidatorGrain(
    [PersistentState(GrainStates.Ledger, GrainStates.Storage)] IPersistentState<LedgerState> ledgerState,
    [PersistentState(GrainStates.Flashblocks, GrainStates.Storage)] IPersistentState<FlashblockShelf> shelf,
    SiloNode node,
    PublicationSender sender,
    CommitteeCache committees,
    IValidatorKeys keys,
    ILogger<ValidatorGrain> logger) : Grain, IValidatorGrain
{
    private readonly SiloContext _silo = node.Context;
    private readonly SortedDictionary<ulong, ProposerDuty> _duties = [];
    private readonly AttestAnswers<ChunkAttestation> _chunks = new(node.Context.Consensus, node.Context.Time);
    private readonly AttestAnswers<CheckpointAttestation> _checkpoints = new(node.Context.Consensus, node.Context.Time);
    private Address _self;
    private bool _isValidator;
    private SigningLedger? _ledger;
    private AttestationDuty? _attesting;
    private BatchSigner? _batchSigner;
    private BatchProducer? _batchProducer;

    private RollupSettings Rollup => _silo.Rollup;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        // Where a silo has fetched it, that says nothing of the grains which it calls.
        RequestContext.Remove(IPlacementDirector.PlacementHintKey);
        _isValidator = GrainKeys.TryReadValidator(this.GetPrimaryKeyString(), out Address of, out _self) && of == Rollup.Context.Rollup;
        if (_isValidator)
        {
            _ledger = new SigningLedger(ledgerState, shelf, keys.Find(_self), Rollup, _silo.Options.SignFrom, _silo.Standstill, logger);
            _attesting = new AttestationDuty(_self, Rollup.Timetable.Consensus, _silo.Options.Mode);
            if (keys.Find(_self) is { } key)
            {
                node.Residents.Join(_self, this.AsReference<IValidatorGrain>());
                if (node.Batches is { } batches && _silo.Options.Mode != AttestationMode.Fisherman)
                {
                    _batchSigner = new BatchSigner(_silo, batches, _ledger, key);
                    batches.Join(_self, _batchProducer = new BatchProducer(_silo, batches, _ledger, _self));
                }
            }
        }

        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        node.Residents.Leave(_self);
        _batchProducer?.End();
        if (node.HasPeers && reason.ReasonCode == DeactivationReasonCode.ShuttingDown && keys.Find(_self) is not null)
        {
            // Calls to a grain that leaves wait until it is gone, and then wake it in a silo that stays: the slot goes on at once, and not when somebody there finds that nobody builds it.
            foreach (ulong slot in _duties.Keys.DefaultIfEmpty(Rollup.Timetable.Consensus.BuildingSlotAt(_silo.Now) ?? 0))
            {
                _silo.Duties.Start(DutyKind.Activate, slot, () => _silo.Grains.Validator(_self).Wake(slot));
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
        bool canSign = _isValidator && keys.Find(_self) is not null;
        if (canSign && _silo.Options.Mode != AttestationMode.Fisherman && Rollup.IsNear(slot, _silo.Now) && !_duties.ContainsKey(slot)
            && await committees.OfSlot(slot) is Committee committee && committee.ProposerAt(slot) == _self && _silo.Now <= Rollup.Timetable.Consensus.AttestationDeadline(slot)
            && !_duties.ContainsKey(slot))
        {
            ForgetDuties(static _ => true);
            ProposerDuty duty = new(node, _ledger!, sender, _self, slot);
            _duties.Add(slot, duty);
            duty.Start();
        }

        ProposerDuty? newest = _duties.Count == 0 ? null : _duties.Values.Last();
        return new ValidatorView(_silo.Name, canSign, newest?.Slot, newest?.State ?? ProposerState.Starting);
    }

    public async Task<bool> Leave(int validatorsThere)
    {
        ulong slot = _silo.Consensus.BuildingSlotAt(_silo.Now) ?? 0;
        for (ulong near = Math.Max(slot, 1) - 1; near <= slot + 1; near++)
        {
            if (await committees.OfSlot(near) is not Committee committee || committee.ProposerAt(near) == _self)
            {
                return false;
            }
        }

        if (_duties.Values.Any(node.Residents.Proposers.Contains) || !Residents.IsUneven(node.Residents.Validators.Count, validatorsThere))
        {
            return false;
        }

        // The call waits until it is gone, and carries the caller's hint. Orleans' migration would take along a ledger whose last write may have failed.
        DeactivateOnIdle();
        _silo.Duties.Start(DutyKind.Activate, slot, () => _silo.Grains.Validator(_self).Wake(slot));
        return true;
    }

    public Task<AttestReply<ChunkAttestation>> Attest(ChunkToAttest chunk)
    {
        ChunkHeader header = chunk.Proposal.Header;
        return !IsNear(header.Slot) || header.Index >= (uint)Rollup.Timetable.Consensus.Timing.MaxChunksPerSlot
            ? Task.FromResult(new AttestReply<ChunkAttestation>(null, Replies.NoSuchPosition.Reason))
            : _chunks.OnceAsync(header.Slot, header.Hash, () => AttestChunk(chunk));
    }

    public Task<AttestReply<CheckpointAttestation>> Attest(CheckpointToAttest checkpoint)
    {
        ForgetEndedDuties();
        CheckpointHeader header = checkpoint.Proposal.Header;
        return !IsNear(header.Slot)
            ? Task.FromResult(new AttestReply<CheckpointAttestation>(null, Replies.NoSuchPosition.Reason))
            : _checkpoints.OnceAsync(header.Slot, header.Hash, () => AttestCheckpoint(checkpoint));
    }

    private async Task<AttestReply<ChunkAttestation>> AttestChunk(ChunkToAttest chunk)
    {
        ChunkHeader header = chunk.Proposal.Header;
        if (!_isValidator || await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return new AttestReply<ChunkAttestation>(null, "The committee is not known here.", MayRetry: true);
        }

        LockGround? ground = await node.Grounds.FindAsync(header.Slot, header.Block.ParentHash);
        if (_ledger!.Refuse(ground) is { } locked)
        {
            return new AttestReply<ChunkAttestation>(null, locked.ToString(), MayRetry: true);
        }

        bool agrees = await Agrees(chunk.BlockHash);
        DutyDecision decision = _attesting!.Decide(header, chunk.BlockHash, chunk.Verdict, agrees, committee, _silo.Now);
        if (decision is not DutyDecision.Attest attest)
        {
            NoneReason reason = ((DutyDecision.None)decision).Reason;
            return new AttestReply<ChunkAttestation>(null, reason.ToString(), reason == NoneReason.ContradictsOwn);
        }

        Statement statement = attest.Statement;
        (Signature? signature, string refusal) = await Sign(statement.Duty, Rollup.Domains.MessageOf(statement), ground, Rollup.Timetable.Consensus.AttestationDeadline(header.Slot));
        return signature is { } given
            ? new AttestReply<ChunkAttestation>(
                new ChunkAttestation(
                    Rollup.Context, header.Slot, header.Producer, header.Index, statement.Duty.Attestation, header.Hash, given, chunk.Proposal.Signature),
                "")
            : new AttestReply<ChunkAttestation>(null, refusal);
    }

    private async Task<AttestReply<CheckpointAttestation>> AttestCheckpoint(CheckpointToAttest checkpoint)
    {
        CheckpointHeader header = checkpoint.Proposal.Header;
        if (!_isValidator || await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return new AttestReply<CheckpointAttestation>(null, "The committee is not known here.", MayRetry: true);
        }

        LockGround? ground = await node.Grounds.FindAsync(header.Slot, header.BlockHash, isCheckpoint: true);
        if (_ledger!.Refuse(ground) is { } locked)
        {
            return new AttestReply<CheckpointAttestation>(null, locked.ToString(), MayRetry: true);
        }

        // Who attests it has left the slot before, and votes for no lock there. So a checkpoint that comes early waits for that lock: else its proposer could leave some members locked and no quorum.
        if (ground is not null && _silo.Now < _silo.Consensus.FrameStart(header.Slot) + (_silo.Consensus.Timing.Slot / 2) && !await _silo.Replica.IsHeldAsync(header.Parent))
        {
            return new AttestReply<CheckpointAttestation>(null, nameof(LockRefusal.TooEarly), MayRetry: true);
        }

        // In Continuous the validator may have signed chunks of the next slot already, which stand on this checkpoint.
        bool agrees = await Agrees(header.BlockHash);
        DutyDecision decision = _attesting!.Decide(header, checkpoint.IsValid, agrees, committee, _silo.Now);
        if (decision is not DutyDecision.Attest attest)
        {
            NoneReason reason = ((DutyDecision.None)decision).Reason;
            return new AttestReply<CheckpointAttestation>(null, reason.ToString(), reason == NoneReason.ContradictsOwn);
        }

        Statement statement = attest.Statement;
        (Signature? signature, string refusal) = await Sign(statement.Duty, Rollup.Domains.MessageOf(statement), ground, Rollup.Timetable.Consensus.AttestationDeadline(header.Slot));
        return signature is { } given
            ? new AttestReply<CheckpointAttestation>(
                new CheckpointAttestation(Rollup.Context, header.Slot, statement.Duty.Attestation, header.Hash, given, checkpoint.Proposal.Signature), "")
            : new AttestReply<CheckpointAttestation>(null, refusal);
    }

    public async Task<AttestReply<CheckpointAttestation>> Lock(CheckpointProposal proposal)
    {
        CheckpointHeader header = proposal.Header;
        if (!_isValidator || !IsNear(header.Slot) || await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return new AttestReply<CheckpointAttestation>(null, Replies.NoSuchPosition.Reason, MayRetry: _isValidator);
        }

        if (committee.IndexOf(_self) < 0 || _silo.Options.Mode == AttestationMode.Fisherman)
        {
            return new AttestReply<CheckpointAttestation>(null, nameof(NoneReason.NotInCommittee));
        }

        Statement statement = new(Duty.CheckpointAttestation(header.Slot, AttestationKind.Locked), header.Hash);
        return await _ledger!.SignAsync(statement.Duty, Rollup.Domains.MessageOf(statement)) switch
        {
            LedgerOutcome.Signed signed => new AttestReply<CheckpointAttestation>(
                new CheckpointAttestation(Rollup.Context, header.Slot, AttestationKind.Locked, header.Hash, signed.Signature, proposal.Signature), ""),
            LedgerOutcome.Refused refused => new AttestReply<CheckpointAttestation>(null, refused.Message),
            LedgerOutcome.Failed failed => new AttestReply<CheckpointAttestation>(null, failed.Message, MayRetry: true),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    /// <inheritdoc/>
    public async Task<EntryReply> Enter(ulong slot)
    {
        if (!_isValidator || !IsNear(slot) || _silo.Options.Mode == AttestationMode.Fisherman)
        {
            return new EntryReply(0, [], Replies.NoSuchPosition.Reason);
        }

        // What it could still vote for comes first.
        if (!await node.Grounds.IsLeftAsync(slot))
        {
            return new EntryReply(0, [], nameof(LockRefusal.PassesOpenSlot));
        }

        (LedgerOutcome outcome, ulong unlockedFrom) = await _ledger!.EnterAsync(slot, await _silo.Replica.FindLapsedSlotsAsync());
        return outcome switch
        {
            LedgerOutcome.Signed signed => new EntryReply(unlockedFrom, signed.Signature.ToArray(), ""),
            LedgerOutcome.Recorded => new EntryReply(unlockedFrom, [], "") { IsUnsigned = true },
            LedgerOutcome.Refused refused => new EntryReply(0, [], refused.Message),
            LedgerOutcome.Failed failed => new EntryReply(0, [], failed.Message),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    public async Task<SignReply> Attest(FlashblockToAttest flashblock)
    {
        if (!_isValidator || !IsNear(flashblock.Slot) || await committees.OfSlot(flashblock.Slot) is not Committee committee
            || committee.ProposerAt(flashblock.Slot) != flashblock.Producer)
        {
            return new SignReply([], Replies.NoSuchPosition.Reason);
        }

        LockGround? ground = await node.Grounds.FindAsync(flashblock.Slot, flashblock.ParentHash);
        bool agrees = await Agrees(flashblock.ParentHash);
        if (_ledger!.Refuse(ground) is not null || _attesting!.Decide(flashblock.ToPrefix(), agrees, committee, _silo.Now) is not DutyDecision.Attest { Statement: var statement })
        {
            return new SignReply([], "");
        }

        // Once: what comes late is worth nothing, since the next flashblock says the same and more.
        return await _ledger!.SignAsync(statement.Duty, Rollup.Domains.MessageOf(statement), ground: ground) is LedgerOutcome.Signed signed
            ? new SignReply(signed.Signature.ToArray(), "")
            : new SignReply([], "");
    }

    public Task Bundle(ImmutableArray<byte[]> transactions)
    {
        AnchoredTransaction.Submit(_silo, transactions);
        return Task.CompletedTask;
    }

    public Task<BatchSignature> RequestBatchSignature(BatchProposal proposal) =>
        _batchSigner?.SignAsync(proposal) ?? Task.FromResult(BatchSignature.Of(
            node.Batches is null ? new BatchRefusal(BatchFault.OtherRollup, "this rollup has no batches") : new BatchRefusal(BatchFault.NotReady, "this process does not sign for the validator")));

    public Task<ServedBatch> RequestBatch(Hash256 hash, ulong expiry) => Task.FromResult(_silo.Replica.Batches?.Find(in hash).Batch is { } batch
        ? new ServedBatch(batch)
        : new ServedBatch(null, expiry < (ulong)_silo.Now.ToUnixTimeMilliseconds() ? BatchFault.Expired : BatchFault.NotAvailable));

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

        TypedMessage message = TypedMessage.Of(RollupDigests.Publication(Rollup.Context.ChainId, Rollup.Context.Rollup, slot, payloadHash, blobsHash));
        LedgerOutcome outcome = await _ledger!.SignAsync(Duty.CheckpointPublication(slot), message);
        return outcome switch
        {
            LedgerOutcome.Signed signed => new SignReply(signed.Signature.ToArray(), ""),
            LedgerOutcome.Refused refused => new SignReply([], refused.Message),
            LedgerOutcome.Failed failed => new SignReply([], failed.Message),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    public async Task<byte[]> ExportHistory() =>
        SigningInterchange.Write(SigningHistory.Of(Rollup.Context, _isValidator ? [await _ledger!.ExportAsync(_self)] : []));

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
            case InterchangeReading.Ok ok when ok.History.Context != Rollup.Context:
                return new InterchangeRefusal.OtherRollup(ok.History.Context, Rollup.Context).Message;
            case InterchangeReading.Ok ok when ok.History.Validators.All(history => history.Validator != _self):
                return new InterchangeRefusal.OtherValidator(_self, [.. ok.History.Validators.Select(history => history.Validator)]).Message;
            case InterchangeReading.Ok ok:
                foreach (ValidatorHistory history in ok.History.Validators)
                {
                    if (history.Validator == _self
                        && await _ledger!.ImportAsync(history, _silo.Now) is LedgerOutcome.Failed failed)
                    {
                        return failed.Message;
                    }
                }

                return "";
            default:
                throw new InvalidOperationException("A reading of an unknown kind.");
        }
    }

    private async Task<(Signature? Signature, string Refusal)> Sign(Duty duty, TypedMessage message, LockGround? ground, DateTimeOffset deadline) =>
        await _ledger!.SignBefore(_silo, deadline, duty, message, ground: ground) switch
    {
        LedgerOutcome.Signed signed => (signed.Signature, ""),
        LedgerOutcome.Refused refused => (null, refused.Message),
        LedgerOutcome.Failed failed => (null, failed.Message),
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    /// <summary>Nobody signs for slots far ahead: the ledger's watermarks follow the newest slot, and would refuse everything before it for ever.</summary>
    private bool IsNear(ulong slot) => Rollup.IsNear(slot, _silo.Now);

    /// <summary>Whether a block is on one chain with the highest that was signed; what is on L1 or given up binds no longer.</summary>
    private async Task<bool> Agrees(Hash256 block)
    {
        while (_attesting!.Own is { } own)
        {
            (bool isOpen, bool agrees) = await _silo.Replica.CompareAsync(own, block);

            // Calls interleave: another one may have signed in the meantime.
            if (_attesting.Own == own)
            {
                if (!isOpen)
                {
                    _attesting.Release(own);
                }

                return !isOpen || agrees;
            }
        }

        return true;
    }

    /// <summary>A duty holds the hashes of all transactions of its slot, and the next own slot may be hundreds away.</summary>
    private void ForgetEndedDuties() => ForgetDuties(duty => !node.Residents.Proposers.Contains(duty));

    /// <summary>Lets go of the oldest duties, as far as nothing can be attested of their slots any more.</summary>
    private void ForgetDuties(Func<ProposerDuty, bool> mayGo)
    {
        while (_duties.Count > 0 && _duties.Keys.First() is ulong oldest && _silo.Now > Rollup.Timetable.Consensus.AttestationDeadline(oldest) && mayGo(_duties[oldest]))
        {
            _duties[oldest].Dispose();
            _duties.Remove(oldest);
        }
    }
}
