using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Sending;

/// <summary>One request of an <see cref="L1Sender"/> on its way to L1, as a lane with a single item.</summary>
/// <remarks>A method returns the request's outcome once there is one, and null while it may still be mined.</remarks>
internal sealed class PendingRequest(
    IL1Client client,
    TransactionManager manager,
    FeeMarket market,
    SendJournal journal,
    L1Request request,
    PublishingPolicy policy,
    bool ownsKey,
    bool mayRest,
    TimeProvider time) : ILaneOwner
{
    /// <summary>As <see cref="LaneItem.LostAt"/>: the loss of the nonce was reported to the caller.</summary>
    internal const ulong Reported = 0;

    private readonly Hash256 _id = SendJournal.IdOf(request);
    private Hash256? _steppedAt;
    private long _steppedSince;
    private ulong? _takenNonce;
    private ulong _blocksAboveGap;

    /// <summary>The newest transaction that was signed.</summary>
    public Hash256 NewestHash => Hashes.LastOrDefault();

    /// <summary>Whether another transaction of the key took its nonce, such as one from before a restart.</summary>
    public bool WasOvertaken => _takenNonce is not null;

    /// <summary>What held it up at the last step, in full sentences; null if it only waited in the mempool.</summary>
    public string? Obstacle { get; private set; }

    private LaneItem? Item => journal.Find(manager.Address, _id);

    private IEnumerable<Hash256> Hashes => HashesOf(Item);

    /// <summary>Asks for the receipts of what was signed. A node that does not answer now may answer later.</summary>
    public async Task<SenderOutcome?> FindReceiptAsync(CancellationToken cancellationToken)
    {
        foreach (Hash256 hash in Hashes.Reverse())
        {
            if (await client.GetReceiptAsync(hash, cancellationToken).OrDefaultAsync()
                .ConfigureAwait(false) is { } receipt)
            {
                if (request.Name.Length == 0 || !receipt.Succeeded)
                {
                    Forget();
                }

                return receipt.Succeeded ? new SenderOutcome.Mined(receipt) : new SenderOutcome.Reverted(receipt);
            }
        }

        return null;
    }

    /// <summary>Lets the manager act, once for each block.</summary>
    public async Task<SenderOutcome?> StepAsync(CancellationToken cancellationToken)
    {
        try
        {
            L1Block head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
            return await StepAsync(head, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return UnlessSigned(SendRefusals.Of(exception.Failure, manager.Address));
        }
    }

    private async Task<SenderOutcome?> StepAsync(L1Block head, CancellationToken cancellationToken)
    {
        // A resting L2 makes no blocks, so their time must do for the wait after which a used nonce counts as lost.
        bool isResting = head.Hash == _steppedAt;
        if (isResting && (!mayRest || Item?.LostAt is null
            || time.GetElapsedTime(_steppedSince).TotalSeconds < policy.LostBlocks * policy.L1BlockTime))
        {
            return null;
        }

        // What was never signed starts anew, with today's prices and a new simulation.
        if (Item is { MayBeSent: false })
        {
            Forget();
        }

        bool isNew = Item is null;
        LaneView view = await ReadViewAsync(head, cancellationToken).ConfigureAwait(false);
        PublishingPolicy rules = isResting ? policy with { LostBlocks = 0 } : policy;
        LaneStep step = await manager.StepAsync(this, view, rules, cancellationToken).ConfigureAwait(false);
        _steppedSince = time.GetTimestamp();
        SenderOutcome.NotSent? alarmed =
            step.Alarms.Select(alarm => SendRefusals.Of(alarm, request, view, policy)).FirstOrDefault();
        Obstacle = step.Failure?.Message ?? await CloseGapAsync(view, cancellationToken).ConfigureAwait(false)
            ?? alarmed?.Message
            ?? (!mayRest && view.Nonce < Item?.Nonce ? SendRefusals.WaitsFor(manager.Address, view.Nonce) : null);
        _steppedAt = step.Failure is null && (isNew || Item is not null) ? head.Hash : null;
        if (_takenNonce is { } nonce)
        {
            return SendRefusals.NonceTaken(manager.Address, nonce);
        }

        // Only a first transaction that the mempool has rejected is certain never to be mined.
        if (!isNew || Item is { Last.SentAt: not null } || (step.Failure is not null && Item is { MayBeSent: true }))
        {
            return null;
        }

        SenderOutcome.NotSent? refusal = alarmed ?? (!ownsKey && Item is { Last.IsUnderpriced: true } outbid
            ? SendRefusals.Underpriced(manager.Address, outbid)
            : null);
        if (refusal is not null)
        {
            Forget();
        }

        return refusal;
    }

    /// <inheritdoc/>
    public LaneState LaneOf(Address key) => new(key, Item is { } item ? [item] : []);

    /// <inheritdoc/>
    public Task<bool> StoreAsync(LaneDecision decision)
    {
        ulong? taken = decision.Actions.OfType<LaneAction.Report>().Select(report => report.Outcome)
            .OfType<PublicationOutcome.NonceTaken>().FirstOrDefault()?.Nonce;
        LaneItem? next = decision.State.Items.SingleOrDefault();
        if (taken is not null && request.Name.Length > 0 && Item is { } lost)
        {
            // The endpoint may only lack the receipt. So the hashes stay, and the request is signed anew only if its
            // caller repeats it and there is still no receipt.
            (next, taken) = lost.LostAt == Reported ? (next, null) : (lost with { LostAt = Reported }, taken);
        }

        foreach (Hash256 signed in HashesOf(next).Except(Hashes))
        {
            request.Signed?.Invoke(signed);
        }

        _takenNonce ??= taken;
        journal.Store(manager.Address, _id, next);
        return Task.FromResult(true);
    }

    /// <inheritdoc/>
    public Task<L1Request?> RequestOfAsync(LaneItem item) => Task.FromResult<L1Request?>(request);

    /// <inheritdoc/>
    public Inclusion? KnownInclusion(LaneItem item, Hash256 attempt) => null;

    /// <inheritdoc/>
    public bool Accepts(L1Receipt receipt) => true;

    private static IEnumerable<Hash256> HashesOf(LaneItem? item) =>
        (item?.Attempts ?? []).Select(static attempt => attempt.Hash).OfType<Hash256>();

    /// <summary>Uses up a lower nonce whose transaction a reorganisation or the mempool has lost.</summary>
    /// <remarks>
    /// The key's owner signs its request anew instead, and lets both transactions be mined. A named request is a step
    /// that needs those before it, so it times out.
    /// </remarks>
    /// <returns>The obstacle; null if there is no such gap.</returns>
    private async Task<string?> CloseGapAsync(LaneView view, CancellationToken token)
    {
        if (mayRest || ownsKey || request.Name.Length > 0 || !(view.Nonce < Item?.Nonce))
        {
            return null;
        }

        ulong free;
        try
        {
            free = await client.GetNonceAsync(manager.Address, BlockTag.Pending, token).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return exception.Message;
        }

        _blocksAboveGap = free < Item.Nonce ? _blocksAboveGap + 1 : 0;
        if (_blocksAboveGap <= policy.LostBlocks)
        {
            return null;
        }

        FeeBid fees = policy.Suggest(view.Market).Max(Item.HighestFees);
        string? error = await manager.FillAsync(free, fees, token).ConfigureAwait(false);
        return $"L1 has lost the key's transaction with nonce {free}. {error ?? "An empty one takes its place."}";
    }

    private void Forget() => journal.Store(manager.Address, _id, null);

    private SenderOutcome.NotSent? UnlessSigned(SenderOutcome.NotSent refusal)
    {
        Obstacle = refusal.Message;
        return Item is { MayBeSent: true } ? null : refusal;
    }

    private async Task<LaneView> ReadViewAsync(L1Block head, CancellationToken cancellationToken)
    {
        Address key = manager.Address;
        int blobs = request.Sidecar?.Blobs.Length ?? 0;
        bool isNew = Item is null;
        ulong gas = Item?.Job.GasLimit ?? request.GasLimit
            ?? await manager.EstimateAsync(request, head, cancellationToken).ConfigureAwait(false);
        BlockTag nonceAt = isNew && !ownsKey ? BlockTag.Pending : BlockTag.Latest;
        MarketFees fees =
            await market.ReadAsync(head, blobs > 0, policy.L1BlockTime, cancellationToken).ConfigureAwait(false);
        UInt256 balance = await client.GetBalanceAsync(key, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        ulong nonce = await client.GetNonceAsync(key, nonceAt, cancellationToken).ConfigureAwait(false);

        // No block counts as final, so the lane keeps a mined item until its receipt is read above.
        PublicationJob job = new(_id, Slot: 0, Deadline: ulong.MaxValue, gas, blobs) { Value = request.Value };
        return new LaneView(head, 0, nonce, balance, fees, [], [], isNew ? [job] : []) { OwnsKey = ownsKey };
    }
}
