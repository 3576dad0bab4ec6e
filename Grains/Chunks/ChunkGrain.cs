using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Archives;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.State;
using Cloud.Grains.Tallies;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Replica.Work;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Cloud.Grains.Chunks;

/// <summary>Holds a <see cref="ChunkTally"/>, the chunk's body and its flashblocks.</summary>
[Reentrant]
[RandomPlacement]
[CollectionAgeLimit(Minutes = 3)]
internal sealed partial class ChunkGrain(
    [PersistentState(GrainStates.Tally, GrainStates.Storage)] IPersistentState<TallyState> state,
    RollupSettings rollup,
    ICommittees committees,
    IWorkRunner work,
    DutyRunner duties,
    TimeProvider time,
    ILogger<ChunkGrain> logger) : Grain, IChunkGrain
{
    private readonly List<Flashblock> _flashblocks = [];
    private long _flashblockBytes;
    private ulong _slot;
    private uint _index;
    private bool _isPosition;
    private ChunkProposal? _full;
    private Dictionary<Hash256, Bytes>? _bodies;
    private FlashblockTally? _attested;

    private RollupGrains Grains => field ??= new RollupGrains(GrainFactory, rollup.Context.Rollup);

    private DateTimeOffset Now => time.GetUtcNow();

    /// <summary>The proposal counts twice, since the state has its encoding.</summary>
    private long HeldBytes => _flashblockBytes + (2 * (_full?.HeldBytes ?? 0));

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _isPosition = GrainKeys.TryReadChunk(this.GetPrimaryKeyString(), out Address of, out _slot, out _index) && of == rollup.Context.Rollup && _slot <= long.MaxValue
            && _index < (uint)rollup.Timetable.Consensus.Timing.MaxChunksPerSlot;
        return Task.CompletedTask;
    }

    public async Task<MessageReply> Add(Flashblock flashblock)
    {
        if (await Tally() is not { } tally)
        {
            return Refusal();
        }

        FlashblockPayload payload = flashblock.Payload;
        if (payload.Slot != _slot || payload.Chunk != _index)
        {
            return new MessageReply(MessageOutcome.WrongPosition, $"It belongs to slot {payload.Slot}, chunk {payload.Chunk}.");
        }

        DateTimeOffset now = Now;
        Validity validity = await work.Run(() => rollup.Validator.Validate(flashblock, new SlotCommittee.Known(tally.Committee), now));
        if (validity is not Validity.Accepted)
        {
            return Replies.Of(validity);
        }

        if (payload.Index < (uint)_flashblocks.Count)
        {
            Flashblock known = _flashblocks[(int)payload.Index];
            if (known.Payload.Hash == payload.Hash)
            {
                return new MessageReply(MessageOutcome.Duplicate);
            }

            EvidenceReports.Send(
                Grains,
                new Evidence.Equivocation(rollup.Context, payload.Statement.Duty, known.Payload.Hash, known.Signature, payload.Hash, flashblock.Signature),
                duties,
                logger);
            return new MessageReply(MessageOutcome.Equivocation, "The proposer signed another flashblock at this position.");
        }

        if (payload.Index > (uint)_flashblocks.Count)
        {
            return new MessageReply(MessageOutcome.Ignored, $"Flashblock {_flashblocks.Count} comes first.");
        }

        if (_flashblocks.Count > 0 && payload.Previous != _flashblocks[^1].Payload.Hash)
        {
            return new MessageReply(MessageOutcome.Rejected, nameof(RejectReason.Inconsistent));
        }

        _flashblocks.Add(flashblock);
        _flashblockBytes += 1024 + payload.Diff.Transactions.Sum(static raw => 64L + raw.Length);
        Hold(HeldBytes);
        return MessageReply.Accepted;
    }

    public async Task<MessageReply> Add(ImmutableArray<Flashblock> flashblocks)
    {
        MessageReply reply = new(MessageOutcome.TooLarge, $"From 1 to {FeedLimits.MaxFlashblocks} flashblocks.");
        if (flashblocks.IsDefault || flashblocks.Length > FeedLimits.MaxFlashblocks)
        {
            return reply;
        }

        foreach (Flashblock flashblock in flashblocks)
        {
            reply = await Add(flashblock);
            if (reply.Outcome is not (MessageOutcome.Accepted or MessageOutcome.Duplicate))
            {
                break;
            }
        }

        return reply;
    }

    public async Task<MessageReply> Attest(uint index, Hash256 blockHash, ImmutableArray<byte[]> signatures)
    {
        if (signatures.IsDefaultOrEmpty || signatures.Length > FeedLimits.MaxAttestations || index >= (uint)rollup.Limits.MaxFlashblocksPerChunk)
        {
            return new MessageReply(MessageOutcome.TooLarge, $"From 1 to {FeedLimits.MaxAttestations} signatures on one of {rollup.Limits.MaxFlashblocksPerChunk} flashblocks.");
        }

        if (await Tally() is not { } tally)
        {
            return Refusal();
        }

        Address producer = tally.Committee.ProposerAt(_slot);
        Statement statement = new(Duty.FlashblockAttestation(_slot, producer, _index, index), blockHash);
        (Address, Signature)[] recovered = await work.Run(() => Recover(statement, signatures));
        _attested ??= new FlashblockTally(rollup.Context, _slot, producer, _index, tally.Committee);
        if (_attested.Add(index, in blockHash, recovered) is { } certificate)
        {
            duties.Start(DutyKind.Notify, _slot, () => Grains.Slot(_slot).Certified(certificate));
        }

        return MessageReply.Accepted;
    }

    public async Task<ChunkView?> Pull(bool withBodies)
    {
        if (await Tally() is not { } tally)
        {
            return null;
        }

        ChunkCertificate? certificate = tally.Certificate(AttestationKind.Executed);
        return new ChunkView(
            [.. tally.Proposals.Select(one => withBodies ? Stored(one) : one.WithoutBodies())],
            certificate,
            tally.Signers(AttestationKind.Executed),
            tally.Committee.Quorum,
            tally.Missing(AttestationKind.Executed),
            [.. tally.AttendanceOf(AttestationKind.Executed).Where(member => member.Attendance == Attendance.Late).Select(member => member.Member)]);
    }

    public async Task<ImmutableArray<ChunkAttestation>> PullAttestations(Hash256 chunk)
    {
        // An attestation carries the proposer's signature, which an adopted chunk may lack.
        if (await Tally() is not { } tally
            || tally.Proposals.FirstOrDefault(one => one.Header.Hash == chunk && one.Signature != default)
                is not { } proposal)
        {
            return [];
        }

        return
        [
            .. tally.SignaturesOf(AttestationKind.Executed, chunk).Select(signed => new ChunkAttestation(
                rollup.Context, _slot, tally.Proposer, _index, AttestationKind.Executed, chunk, signed.Signature, proposal.Signature)),
        ];
    }

    public Task<ImmutableArray<Flashblock>> PullFlashblocks(uint from)
    {
        // An activation that began in the middle of its chunk, or missed one flashblock, takes no later one. Its silo has followed them too.
        IEnumerable<Flashblock> known = from < (uint)_flashblocks.Count || !_isPosition
            ? _flashblocks
            : ServiceProvider.GetService<LocalReplica>()?.Started?.FindFlashblocks(_slot, _index) ?? [];
        return Task.FromResult<ImmutableArray<Flashblock>>([.. known.SkipWhile(flashblock => flashblock.Payload.Index < from).Take(FeedLimits.MaxFlashblocks)]);
    }

    public async Task<ImmutableArray<byte[]>> PullBodies(ImmutableArray<Hash256> hashes)
    {
        await Tally();
        return hashes.IsDefaultOrEmpty ? [] : FeedAnswers.Bodies(hashes, hash => _bodies?.GetValueOrDefault(hash) ?? Bytes.Empty);
    }

    private void Hold(long bytes)
    {
        if (_isPosition)
        {
            ServiceProvider.GetService<HeldChunks>()?.Resize(
                (_slot, _index),
                bytes,
                () => GrainContext.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "Memory is short.")));
        }
    }

    private ChunkProposal Stored(ChunkProposal proposal) => _full is { } full && full.Header.Hash == proposal.Header.Hash ? full : proposal;

    private void Added(ChunkProposal proposal, ProposalOutcome outcome)
    {
        if (outcome is not (ProposalOutcome.Accepted or ProposalOutcome.Duplicate or ProposalOutcome.Equivocation))
        {
            return;
        }

        Hash256 blockHash = proposal.Header.Block.ComputeHash();
        if (outcome is not ProposalOutcome.Equivocation && (_full is null || proposal.Header.Hash == _full.Header.Hash))
        {
            KeepBodies(proposal);
            duties.Start(
                DutyKind.Notify,
                _slot,
                () => Grains.Archive().Note(new BlockPlace(blockHash, proposal.Header.Block.Number, _slot, _index)));
        }

        // Also of a duplicate: a proposer sends again when it does not know whether the first one got through.
        duties.Start(
            DutyKind.Notify,
            _slot,
            () => Grains.Slot(_slot).Announce(new ChunkNotice(_slot, _index, proposal.Header.Hash, blockHash)));
    }

    private (Address Signer, Signature Signature)[] Recover(Statement statement, ImmutableArray<byte[]> signatures)
    {
        Hash256 digest = rollup.Domains.Digest(statement);
        List<(Address, Signature)> recovered = new(signatures.Length);
        foreach (byte[] encoded in signatures)
        {
            if (Signature.DecodeStrict(encoded, out Signature signature) == SignatureFault.None && rollup.Domains.TryRecover(in digest, in signature, out Address signer))
            {
                recovered.Add((signer, signature));
            }
        }

        return [.. recovered];
    }

    private void KeepBodies(ChunkProposal proposal)
    {
        if (_full is { Bodies: not null })
        {
            return;
        }

        _full = proposal;
        Hold(HeldBytes);
        if (proposal.Bodies is { } bodies)
        {
            // Validation has compared each with its hash.
            _bodies = new Dictionary<Hash256, Bytes>(bodies.Length);
            for (int i = 0; i < bodies.Length; i++)
            {
                _bodies[proposal.Header.Transactions[i]] = bodies[i];
            }
        }
    }
}
