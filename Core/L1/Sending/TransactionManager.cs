using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Transactions;

namespace Cloud.L1.Sending;

/// <summary>Signs and sends every transaction that the product pays for on L1. One manager serves one key.</summary>
/// <remarks>
/// <see cref="PublicationLane"/> decides nonces, prices and replacements, and this class carries the decisions out.
/// An intent is stored before it is signed, and its hash before it is sent. Whatever a crash leaves undone is
/// decided again at the next step.
/// </remarks>
internal sealed class TransactionManager(IL1Client client, IL1Signer signer, ulong chainId)
{
    private static readonly Lazy<BlobSidecar> CancelBlob =
        new(() => BlobSidecarBuilder.Build([new byte[BlobSidecar.BlobLength]], parallelism: 1));

    /// <summary>Who pays.</summary>
    public Address Address => signer.Address;

    /// <summary>Told before each time that a transaction is sent; null for nobody. It must not block.</summary>
    public Action<SentTransaction>? Sending { get; set; }

    /// <summary>Simulates a request and gives its gas limit. The exception for a revert has the revert data.</summary>
    public async Task<ulong> EstimateAsync(
        L1Request request, L1Block head, CancellationToken cancellationToken)
    {
        ulong gas = await client.EstimateGasAsync(request.ToCall(Address), cancellationToken).ConfigureAwait(false);
        return GasLimits.WithMargin(gas, request.To is null, head.Fork, head.GasLimit);
    }

    /// <summary>Finds out what became of the lane's transactions, and signs, sends or replaces what is due.</summary>
    /// <param name="owner">Whose lane it is.</param>
    /// <param name="view">L1 as the owner sees it. Its inclusions are filled in here.</param>
    /// <param name="policy">Bounds of the prices.</param>
    /// <param name="cancellationToken">Ends it between two actions.</param>
    public async Task<LaneStep> StepAsync(
        ILaneOwner owner, LaneView view, PublishingPolicy policy, CancellationToken cancellationToken)
    {
        LaneState lane = owner.LaneOf(Address);
        try
        {
            view =
                view with { Included = await FindIncludedAsync(owner, lane, cancellationToken).ConfigureAwait(false) };
        }
        catch (L1Exception exception)
        {
            return new LaneStep([], exception.Failure);
        }

        LaneDecision decision = PublicationLane.Decide(lane, view, policy);
        Run run = new(client, signer, chainId, owner, view, Sending, cancellationToken);
        bool goesOn = await owner.StoreAsync(decision).ConfigureAwait(false);
        for (int i = 0; goesOn && i < decision.Actions.Length; i++)
        {
            goesOn = await run.ExecuteAsync(decision.Actions[i]).ConfigureAwait(false);
        }

        await client.SendToOthersAsync(run.ForOthers, cancellationToken).ConfigureAwait(false);
        return new LaneStep([.. run.Alarms], run.Failure);
    }

    /// <summary>Uses up a nonce with an empty transfer. Nothing is stored, because a repeat does no harm.</summary>
    /// <returns>The signer's or the endpoint's error; null for none.</returns>
    public async Task<string?> FillAsync(ulong nonce, FeeBid fees, CancellationToken token)
    {
        L1Transaction empty = new()
        {
            ChainId = chainId,
            Nonce = nonce,
            MaxPriorityFeePerGas = fees.Tip,
            MaxFeePerGas = fees.FeeCap,
            GasLimit = GasLimits.Transfer,
            To = Address,
        };
        SigningOutcome signing = await signer.SignAsync(empty.SigningMessage(), token).ConfigureAwait(false);
        if (signing is not SigningOutcome.Signed { Signature: var signature })
        {
            return ((SigningOutcome.Failed)signing).Message;
        }

        var signed = empty.With(signature);
        Sending?.Invoke(new SentTransaction(Address, nonce, signed.Hash));
        string? error;
        try
        {
            SendOutcome outcome = await client.SendAsync(signed.Raw.Memory, token).ConfigureAwait(false);
            string reason = (outcome as SendOutcome.Refused)?.Reason ?? outcome.GetType().Name;
            error = outcome is SendOutcome.Accepted or SendOutcome.AlreadyKnown
                ? null
                : $"The mempool refuses an empty one: {reason}";
        }
        catch (L1Exception exception)
        {
            error = exception.Message;
        }

        await client.SendToOthersAsync([signed.Raw], token).ConfigureAwait(false);
        return error;
    }

    /// <summary>Pools replace a transaction with blobs only by one with blobs, Nethermind by no fewer.</summary>
    private static BlobSidecar? CancelBlobs(int count)
    {
        return count == 0 ? null : new BlobSidecar(
            Repeat(CancelBlob.Value.Blobs),
            Repeat(CancelBlob.Value.Commitments),
            Repeat(CancelBlob.Value.CellProofs),
            Repeat(CancelBlob.Value.VersionedHashes));

        ImmutableArray<T> Repeat<T>(ImmutableArray<T> items) =>
            [.. Enumerable.Repeat(items, count).SelectMany(static all => all)];
    }

    private async Task<ImmutableDictionary<Hash256, Inclusion>> FindIncludedAsync(
        ILaneOwner owner, LaneState lane, CancellationToken cancellationToken)
    {
        ImmutableDictionary<Hash256, Inclusion> included = [];
        foreach (LaneItem item in lane.Items)
        {
            foreach (Hash256 hash in item.Attempts.Select(attempt => attempt.Hash).OfType<Hash256>())
            {
                if (owner.KnownInclusion(item, hash) is { } known)
                {
                    included = included.SetItem(hash, known);
                    continue;
                }

                L1Receipt? receipt = null;
                try
                {
                    receipt = await client.GetReceiptAsync(hash, cancellationToken).ConfigureAwait(false);
                }
                catch (L1Exception exception) when (exception.Failure is L1Failure.Refused { IsPruned: true })
                {
                    // A receipt that L1 has expired never comes back. The key's nonce then ends the item.
                }

                if (receipt is not null && owner.Accepts(receipt))
                {
                    included = included.SetItem(
                        hash, new Inclusion(receipt.BlockNumber, receipt.BlockHash, receipt.Succeeded));
                }
            }
        }

        return included;
    }

    /// <summary>The actions of one step. Each returns false where the owner's store refused a write.</summary>
    private sealed class Run(
        IL1Client client,
        IL1Signer signer,
        ulong chainId,
        ILaneOwner owner,
        LaneView view,
        Action<SentTransaction>? sending,
        CancellationToken cancellationToken)
    {
        public List<LaneAlarm> Alarms { get; } = [];

        /// <summary>What the other endpoints get too. They come last, so that a slow one delays no nonce.</summary>
        public List<Bytes> ForOthers { get; } = [];

        public L1Failure? Failure { get; private set; }

        private LaneState Lane => owner.LaneOf(signer.Address);

        public async Task<bool> ExecuteAsync(LaneAction action)
        {
            switch (action)
            {
                case LaneAction.Alarm alarm:
                    Alarms.Add(alarm.Reason);
                    return true;
                case LaneAction.Sign sign:
                    return await SignAsync(ItemOf(sign.Nonce)).ConfigureAwait(false)
                        && await SendAsync(ItemOf(sign.Nonce)).ConfigureAwait(false);
                case LaneAction.Send send:
                    return await SendAsync(ItemOf(send.Nonce)).ConfigureAwait(false);
                default:
                    return true;
            }
        }

        private LaneItem ItemOf(ulong nonce) => Lane.Items.First(item => item.Nonce == nonce);

        private async Task<bool> SignAsync(LaneItem item)
        {
            if (await TransactionOfAsync(item).ConfigureAwait(false) is not { } transaction)
            {
                return true;
            }

            SigningOutcome signing =
                await signer.SignAsync(transaction.SigningMessage(), cancellationToken).ConfigureAwait(false);
            if (signing is not SigningOutcome.Signed signed)
            {
                Alarms.Add(new LaneAlarm.NotSigned(signer.Address, ((SigningOutcome.Failed)signing).Message));
                return true;
            }

            Hash256 hash = transaction.With(signed.Signature).Hash;
            LaneState after = PublicationLane.Signed(Lane, item.Nonce, hash, signed.Signature, transaction.Data);
            return await owner.StoreAsync(new LaneDecision(after, [])).ConfigureAwait(false);
        }

        private async Task<bool> SendAsync(LaneItem item)
        {
            if (item.Last.Hash is not { } hash
                || await TransactionOfAsync(item).ConfigureAwait(false) is not { } transaction)
            {
                return true;
            }

            // A stored cancel of an earlier release was signed with one blob.
            if (item is { Last.IsCancel: true, Job.Blobs: > 1 } && transaction.With(item.Last.Signature).Hash != hash)
            {
                transaction = transaction with { Sidecar = CancelBlobs(1) };
            }

            sending?.Invoke(new SentTransaction(signer.Address, item.Nonce, hash));
            Bytes raw = transaction.With(item.Last.Signature).Raw;
            (SendOutcome? outcome, L1Failure? failure) = await OfferAsync(raw).ConfigureAwait(false);

            // Nodes word a bad proof in many ways. The signature does not cover the proofs, so the hash stays the same.
            if ((outcome is SendOutcome.Refused || failure is L1Failure.Refused { IsTransient: false })
                && transaction.Sidecar is { } refused
                && await BlobSidecarBuilder.CorrectAsync(refused, cancellationToken).ConfigureAwait(false) is { } right)
            {
                raw = (transaction with { Sidecar = right }).With(item.Last.Signature).Raw;
                (outcome, failure) = await OfferAsync(raw).ConfigureAwait(false);
            }

            // The endpoint in use may pass nothing on. But if it rejects a new transaction, the caller may pay anew.
            if (outcome is SendOutcome.Accepted or SendOutcome.AlreadyKnown
                || item.Attempts[0].DecidedAt != view.Head.Number)
            {
                ForOthers.Add(raw);
            }

            if (outcome is null)
            {
                // It may have arrived; the next step finds out.
                Failure = failure;
                return true;
            }

            (LaneState after, LaneAlarm? alarm) =
                PublicationLane.Sent(Lane, item.Nonce, hash, view.Head.Number, outcome);
            if (alarm is not null)
            {
                Alarms.Add(alarm is LaneAlarm.Unfunded unfunded ? unfunded with { Balance = view.Balance } : alarm);
            }

            return await owner.StoreAsync(new LaneDecision(after, [])).ConfigureAwait(false);
        }

        private async Task<(SendOutcome? Outcome, L1Failure? Failure)> OfferAsync(Bytes raw)
        {
            try
            {
                return (await client.SendAsync(raw.Memory, cancellationToken).ConfigureAwait(false), null);
            }
            catch (L1Exception exception)
            {
                return (null, exception.Failure);
            }
        }

        private async Task<L1Transaction?> TransactionOfAsync(LaneItem item)
        {
            LaneAttempt attempt = item.Last;
            L1Request? request = attempt.IsCancel
                ? new L1Request(signer.Address, default) { Sidecar = CancelBlobs(item.Job.Blobs) }
                : await owner.RequestOfAsync(item).ConfigureAwait(false);
            return request is null ? null : new L1Transaction
            {
                ChainId = chainId,
                Nonce = item.Nonce,
                MaxPriorityFeePerGas = attempt.Fees.Tip,
                MaxFeePerGas = attempt.Fees.FeeCap,
                MaxFeePerBlobGas = request.Sidecar is null ? default : attempt.Fees.BlobFeeCap,
                GasLimit = attempt.IsCancel ? GasLimits.Transfer : item.Job.GasLimit,
                To = request.To,
                Value = request.Value,
                Data = attempt.Hash is null ? request.Data : attempt.Data,
                Sidecar = request.Sidecar,
            };
        }
    }
}
