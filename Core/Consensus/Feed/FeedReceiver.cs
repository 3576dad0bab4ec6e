using System.Collections.Immutable;
using Cloud.Consensus.Attesting;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Voting;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Cloud.Protocol.Voting;
using Cloud.Replica.Node;
using Microsoft.Extensions.Logging;

namespace Cloud.Consensus.Feed;

/// <summary>
/// What reaches a silo: the streams, and the direct calls of slot grains. Messages are decoded and validated here; the
/// silo's turns and its replica get what is left.
/// </summary>
internal sealed partial class FeedReceiver(
    SiloAttester attester,
    CertificateBook certificates,
    VotingInbox votes,
    RollupSettings rollup,
    ILocal<IImportingReplica> replica,
    ICommittees committees,
    SiloTurns turns,
    DutyScope scope,
    IBatchDuties? batches = null)
{
    /// <summary>Whether the rollup has certified batches. Without them their gossip must not be passed in.</summary>
    internal bool HasBatches => batches is not null;

    internal void Announce(ChunkAnnouncement notice) =>
        turns.InTurn(DutyKind.Import, notice.Slot, () => attester.Consider(notice));

    /// <summary>A chunk is in the replica: the validators here attest it, an own one as any other.</summary>
    internal void Attest(ChunkProposal proposal) =>
        turns.InTurn(DutyKind.Import, proposal.Header.Slot, () => attester.Consider(proposal));

    internal void Certified(ChunkCertificate certificate) =>
        turns.StartInTurn(DutyKind.Import, certificate.Slot, () => certificates.Take(certificate));

    internal void Certified(FlashblockCertificate certificate) =>
        turns.StartInTurn(DutyKind.Import, certificate.Slot, () => certificates.Take(certificate));

    /// <summary>Takes messages of the agreement. A certificate of votes must come from its tally.</summary>
    internal void Take(ImmutableArray<VotingMessage> messages) =>
        turns.StartInTurn(DutyKind.Import, null, () => votes.TakeAsync(messages));

    internal Task TakeSkips(ImmutableArray<byte[]> messages)
    {
        Take([.. messages.Select(Read<Skip>).OfType<Skip>()]);
        return Task.CompletedTask;
    }

    internal Task TakeTransactions(ImmutableArray<byte[]> messages)
    {
        AnchoredTransaction.Submit(replica, scope.Runner, messages);
        return Task.CompletedTask;
    }

    internal Task TakeBatch(ImmutableArray<byte[]> messages)
    {
        if (messages is [var first, ..] && Read<BatchCertificate>(first) is { } certificate
            && replica.Node.Batches!.Find(certificate.Header.Hash).Certificate is null)
        {
            Batch? batch = messages is [_, var second] ? Read<Batch>(second) : null;
            turns.StartInTurn(
                DutyKind.Batch, certificate.Header.Round.Slot, () => batches!.TakeAsync(certificate, batch));
        }

        return Task.CompletedTask;
    }

    /// <summary>Checks and stores a batch or list that has no certificate yet. Null when it is durable.</summary>
    internal Task<BatchRefusal?> StoreBatchAsync(BatchProposal proposal, Batch batch) =>
        batches!.StoreAsync(proposal, batch);

    internal Task TakeListed(ImmutableArray<byte[]> messages)
    {
        foreach (byte[] encoded in messages)
        {
            if (Read<ListedFlashblock>(encoded) is { } listed)
            {
                turns.InTurn(DutyKind.Import, null, () => batches!.Take(listed, TakeFlashblock));
            }
        }

        return Task.CompletedTask;
    }

    internal async Task TakeFlashblocks(ImmutableArray<byte[]> messages)
    {
        foreach (byte[] encoded in messages)
        {
            switch (Read<Flashblock>(encoded))
            {
                case { } flashblock when batches is null:
                    await TakeFlashblock(flashblock);
                    break;
                case { } flashblock:
                    turns.InTurn(
                        DutyKind.Import, flashblock.Payload.Slot, () => batches!.Take(flashblock, TakeFlashblock));
                    break;
                default:
                    break;
            }
        }
    }

    private async Task TakeFlashblock(Flashblock flashblock)
    {
        if (await committees.OfNearSlot(rollup, scope.Time, flashblock.Payload.Slot) is Committee committee)
        {
            Validity validity =
                rollup.Validator.Validate(flashblock, new SlotCommittee.Known(committee), scope.Now);
            if (Accept(nameof(Flashblock), validity))
            {
                // Calls come one after the other: none waits until the one before is on disk.
                scope.Runner.Start(
                    DutyKind.Import,
                    flashblock.Payload.Slot,
                    () => replica.Node.FlashblockArrivedAsync(new Validated<Flashblock>(flashblock, validity)));
            }
        }
    }

    internal async Task TakeChunks(ImmutableArray<byte[]> messages)
    {
        foreach (byte[] encoded in messages)
        {
            if (Read<ChunkProposal>(encoded) is { } proposal
                && await committees.OfNearSlot(rollup, scope.Time, proposal.Header.Slot) is Committee committee)
            {
                Validity validity =
                    rollup.Validator.Validate(proposal, new SlotCommittee.Known(committee), scope.Now);
                if (Accept(nameof(ChunkProposal), validity))
                {
                    await replica.Node.ChunkArrivedAsync(new Validated<ChunkProposal>(proposal, validity));
                    Attest(proposal);
                }
            }
        }
    }

    private T? Read<T>(byte[] encoded)
        where T : class, IMessage<T>
    {
        switch (T.Decode(encoded))
        {
            case Decoded<T>.Ok ok:
                return ok.Value;
            case Decoded<T>.Refused refused:
                LogRefused(scope.Logger, typeof(T).Name, refused.Reason.ToString());
                return null;
            default:
                throw new InvalidOperationException("A decoding of an unknown kind.");
        }
    }

    private bool Accept(string kind, Validity validity)
    {
        if (validity is Validity.Accepted)
        {
            return true;
        }

        LogRefused(scope.Logger, kind, validity.ToString());
        return false;
    }

    [LoggerMessage(21, LogLevel.Information, "Rejected a {Kind} from a stream: {Reason}")]
    private static partial void LogRefused(ILogger logger, string kind, string reason);
}
