using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Tallies;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;
using Cloud.Replica.Work;
using Cloud.Settlement.Publishing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace Cloud.Grains.Publishing;

/// <summary>Takes signed checkpoints into the <see cref="PublicationQueue"/>. The process in which it is awake posts what is there.</summary>
[Reentrant]
[KeepAlive]
internal sealed class PublisherGrain(
    PublicationQueue queue,
    PublisherPresence presence,
    RollupSettings rollup,
    ICommittees committees,
    IWorkRunner work,
    TimeProvider time) : Grain, IPublisherGrain, IDisposable
{
    /// <summary>Ended publications of which a gateway averages the cost.</summary>
    private const int Shown = 32;

    private readonly CancellationTokenSource _stopped = new();

    /// <summary>Whether this is the rollup's grain, and not one that a stranger's key has woken.</summary>
    private bool IsOwn => this.GetPrimaryKeyString() == GrainKeys.Of(rollup.Context.Rollup);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (IsOwn)
        {
            presence.Join();
        }

        return Task.CompletedTask;
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        if (IsOwn)
        {
            presence.Leave();
        }

        await _stopped.CancelAsync();
    }

    public void Dispose() => _stopped.Dispose();

    public Task Wake() => Task.CompletedTask;

    public Task Hurry()
    {
        // A program that adds the pipeline itself has no urgency, and no wait that it could end.
        if (IsOwn)
        {
            ServiceProvider.GetService<PostingUrgency>()?.Renew();
        }

        return Task.CompletedTask;
    }

    public async Task<PublisherView> Read()
    {
        PublicationLedger ledger = await queue.ReadAsync(_stopped.Token);
        IEnumerable<PublisherKeyView> keys =
            from key in ServiceProvider.GetRequiredService<Publisher>().Keys
            where key.Runway is not null
            select new PublisherKeyView(
                key.Publisher, key.Balance.ToString(), key.InFlight, key.Runway.GetValueOrDefault());
        return new PublisherView(
            [.. keys], PublicationLedgerCodec.Encode(ledger with { History = [.. ledger.History.TakeLast(Shown)] }));
    }

    public async Task<MessageReply> Queue(CheckpointCertificate certificate, byte[] publication)
    {
        if (!IsOwn)
        {
            return Replies.NoSuchPosition;
        }

        if (PublicationRequest.Decode(publication) is not { } request)
        {
            return new MessageReply(MessageOutcome.Rejected, nameof(RejectReason.Undecodable));
        }

        if (await RefusalOf(certificate, request) is { } refusal)
        {
            return refusal;
        }

        return await queue.EnqueueAsync(request, _stopped.Token) switch
        {
            EnqueueOutcome.Queued => MessageReply.Accepted,
            EnqueueOutcome.Full full => new MessageReply(MessageOutcome.Rejected, $"{full.Limit} publications wait already: L1 takes none, or the keys have no money."),
            _ => new MessageReply(MessageOutcome.Duplicate),
        };
    }

    /// <summary>L1 refuses it too, but what is stored until then must be a checkpoint that the committee wants, as its proposer signed it: of those there is one in a slot.</summary>
    private async Task<MessageReply?> RefusalOf(CheckpointCertificate certificate, PublicationRequest request)
    {
        CheckpointHeader header = request.Header;
        if (!rollup.IsNear(header.Slot, time.GetUtcNow()))
        {
            return Replies.NoSuchPosition;
        }

        if (await committees.OfSlot(header.Slot) is not Committee committee)
        {
            return Replies.CommitteeUnknown;
        }

        CertificateCheck check = await work.Run(() => certificate.Check(rollup.Domains, committee));
        return check is not CertificateCheck.Valid ? new MessageReply(MessageOutcome.Rejected, $"The certificate is none: {check.GetType().Name}.")
            : certificate.CheckpointHash != header.Hash ? new MessageReply(MessageOutcome.Rejected, "The certificate is that of another checkpoint.")
            : !rollup.Domains.TryRecover(request.DigestFor(rollup.Context), request.Payload.Signature.Expand(), out Address signer) || signer != committee.ProposerAt(header.Slot)
                ? new MessageReply(MessageOutcome.WrongSigner, "The slot's proposer did not sign it.")
            : null;
    }
}
