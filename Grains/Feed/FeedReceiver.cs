using System.Collections.Immutable;
using Cloud.Grains.Attesting;
using Cloud.Grains.Batches;
using Cloud.Grains.Duties;
using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Tallies;
using Cloud.Protocol.Validation;
using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace Cloud.Grains.Feed;

/// <summary>What reaches a silo: the streams, and the direct calls of slot grains. Messages are decoded and validated here; the silo's turns and its replica get what is left.</summary>
internal sealed partial class FeedReceiver(SiloContext silo, SiloAttester attester, CertificateBook certificates, LockVoter locks, FeedSender streams, CertifiedBatches? batches) : ISiloFeed
{
    /// <summary>For the silo's turns, where the rollup has batches.</summary>
    private FlashblockFiller Filler => field ??= new FlashblockFiller(silo, batches!, TakeFlashblock);

    public Task Take(string feed, FeedItem item) => feed switch
    {
        FeedStreams.Transactions => TakeTransactions(item),
        FeedStreams.Flashblocks => TakeFlashblocks(item),
        FeedStreams.ListedFlashblocks when batches is not null => TakeListed(item),
        FeedStreams.Batches when batches is not null => TakeBatch(item),
        _ => Task.CompletedTask,
    };

    public Task Announce(ChunkNotice notice)
    {
        silo.InTurn(DutyKind.Import, notice.Slot, () => attester.Consider(notice));
        return Task.CompletedTask;
    }

    public Task Certified(ChunkCertificate certificate)
    {
        silo.StartInTurn(DutyKind.Import, certificate.Slot, () => certificates.Take(certificate));
        return Task.CompletedTask;
    }

    public Task Certified(FlashblockCertificate certificate)
    {
        silo.StartInTurn(DutyKind.Import, certificate.Slot, () => certificates.Take(certificate));
        return Task.CompletedTask;
    }

    public Task Proposed(CheckpointProposal proposal)
    {
        silo.StartInTurn(DutyKind.Import, proposal.Header.Slot, () => attester.Consider(proposal));
        return Task.CompletedTask;
    }

    public Task Certified(CheckpointCertificate certificate)
    {
        silo.StartInTurn(DutyKind.Import, certificate.Slot, () => certificates.Take(certificate));
        return Task.CompletedTask;
    }

    public Task Locked(LockCertificate certificate)
    {
        silo.StartInTurn(DutyKind.Import, certificate.Checkpoint.Slot, () => locks.Take(certificate));
        return Task.CompletedTask;
    }

    public Task<ImmutableArray<byte[]>> PullBodies(ImmutableArray<Hash256> hashes) => Task.FromResult(hashes.IsDefaultOrEmpty
        ? []
        : FeedAnswers.Bodies(hashes, hash => silo.Replica.FindTransactions([hash]) is [var raw] ? raw : Bytes.Empty));

    public Task<ImmutableArray<Flashblock>> PullFlashblocks(ulong slot, uint chunk, uint from)
    {
        ImmutableArray<Flashblock> all = silo.Replica.FindFlashblocks(slot, chunk);
        return Task.FromResult<ImmutableArray<Flashblock>>(from >= (uint)all.Length ? [] : [.. all.Skip((int)from).Take(FeedLimits.MaxFlashblocks)]);
    }

    /// <summary>Subscribes to the streams; tries until it works.</summary>
    internal async Task SubscribeAsync(CancellationToken cancellationToken)
    {
        (string Stream, Func<FeedItem, Task> Take)[] all =
        [
            (FeedStreams.Chunks, TakeChunks),
            (FeedStreams.Checkpoints, TakeCheckpoints),
        ];
        foreach ((string stream, Func<FeedItem, Task> take) in all)
        {
            await silo.Duties.RetryAsync(DutyKind.Startup, null, RetryPolicy.Forever, TryAsync, cancellationToken);

            async Task<bool> TryAsync(int attempt)
            {
                await streams.StreamOf(stream)
                    .SubscribeAsync((item, _) => item.Source == silo.Name ? Task.CompletedTask : take(item));
                return true;
            }
        }
    }

    private Task TakeTransactions(FeedItem item)
    {
        AnchoredTransaction.Submit(silo, item.Messages);
        return Task.CompletedTask;
    }

    private Task TakeBatch(FeedItem item)
    {
        if (item.Messages is [var first, ..] && Read<BatchCertificate>(first) is { } certificate && silo.Replica.Batches!.Find(certificate.Header.Hash).Certificate is null)
        {
            Batch? batch = item.Messages is [_, var second] ? Read<Batch>(second) : null;
            silo.StartInTurn(
                DutyKind.Batch, certificate.Header.Round.Slot, () => batches!.TakeAsync(certificate, batch));
        }

        return Task.CompletedTask;
    }

    private Task TakeListed(FeedItem item)
    {
        foreach (byte[] encoded in item.Messages)
        {
            if (Read<ListedFlashblock>(encoded) is { } listed)
            {
                silo.InTurn(DutyKind.Import, null, () => Filler.Take(listed));
            }
        }

        return Task.CompletedTask;
    }

    private async Task TakeFlashblocks(FeedItem item)
    {
        foreach (byte[] encoded in item.Messages)
        {
            switch (Read<Flashblock>(encoded))
            {
                case { } flashblock when batches is null:
                    await TakeFlashblock(flashblock);
                    break;
                case { } flashblock:
                    silo.InTurn(DutyKind.Import, flashblock.Payload.Slot, () => Filler.Take(flashblock));
                    break;
                default:
                    break;
            }
        }
    }

    private async Task TakeFlashblock(Flashblock flashblock)
    {
        if (await silo.CommitteeOf(flashblock.Payload.Slot) is Committee committee)
        {
            Validity validity = silo.Rollup.Validator.Validate(flashblock, new SlotCommittee.Known(committee), silo.Now);
            if (Accept(nameof(Flashblock), validity))
            {
                // Calls come one after the other: none waits until the one before is on disk.
                silo.Duties.Start(
                    DutyKind.Import,
                    flashblock.Payload.Slot,
                    () => silo.Replica.FlashblockArrivedAsync(new Validated<Flashblock>(flashblock, validity)));
            }
        }
    }

    private async Task TakeChunks(FeedItem item)
    {
        foreach (byte[] encoded in item.Messages)
        {
            if (Read<ChunkProposal>(encoded) is { } proposal && await silo.CommitteeOf(proposal.Header.Slot) is Committee committee)
            {
                Validity validity = silo.Rollup.Validator.Validate(proposal, new SlotCommittee.Known(committee), silo.Now);
                if (Accept(nameof(ChunkProposal), validity))
                {
                    await silo.Replica.ChunkArrivedAsync(new Validated<ChunkProposal>(proposal, validity));
                    silo.InTurn(DutyKind.Import, proposal.Header.Slot, () => attester.Consider(proposal));
                }
            }
        }
    }

    private Task TakeCheckpoints(FeedItem item)
    {
        foreach (byte[] encoded in item.Messages)
        {
            if (Read<CheckpointProposal>(encoded) is { } proposal)
            {
                silo.StartInTurn(DutyKind.Import, proposal.Header.Slot, () => attester.Consider(proposal));
            }
        }

        return Task.CompletedTask;
    }

    private T? Read<T>(byte[] encoded)
        where T : class, IMessage<T>
    {
        switch (T.Decode(encoded))
        {
            case Decoded<T>.Ok ok:
                return ok.Value;
            case Decoded<T>.Refused refused:
                LogRefused(silo.Logger, typeof(T).Name, refused.Reason.ToString());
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

        LogRefused(silo.Logger, kind, validity.ToString());
        return false;
    }

    [LoggerMessage(21, LogLevel.Information, "A {Kind} from a stream was refused: {Reason}")]
    private static partial void LogRefused(ILogger logger, string kind, string reason);
}
