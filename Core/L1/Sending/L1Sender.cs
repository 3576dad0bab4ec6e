using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Transactions;

namespace Cloud.L1.Sending;

/// <summary>Hands one transaction at a time to the transaction manager, and waits for it. Thread-safe.</summary>
/// <remarks>The <c>Publisher</c> is the manager's other client: it has a queue, and deadlines.</remarks>
public sealed class L1Sender
{
    private readonly IL1Client _client;
    private readonly TransactionManager _manager;
    private readonly FeeMarket _market;
    private readonly TimeSpan _timeout;
    private readonly TimeSpan _poll;
    private readonly TimeProvider _time;

    /// <summary>Makes a sender.</summary>
    /// <param name="client">L1.</param>
    /// <param name="signer">Who pays.</param>
    /// <param name="chainId">L1's chain id.</param>
    /// <param name="timeout">How long a transaction may take to be mined.</param>
    /// <param name="poll">How often its receipt is asked for.</param>
    /// <param name="time">The clock.</param>
    public L1Sender(IL1Client client, IL1Signer signer, ulong chainId, TimeSpan timeout, TimeSpan poll, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(signer);
        _client = client;
        ChainId = chainId;
        _manager = new TransactionManager(client, signer, chainId);
        _market = new FeeMarket(client);
        _timeout = timeout;
        _poll = poll;
        _time = time;
    }

    /// <summary>The chain that it sends to.</summary>
    internal IL1Client Client => _client;

    /// <summary>Who pays.</summary>
    public Address Address => _manager.Address;

    /// <summary>L1's chain id.</summary>
    public ulong ChainId { get; }

    /// <summary>Bounds of the tip, and the ceilings of the prices.</summary>
    public PublishingPolicy Policy { get; init; } = new();

    /// <summary>Most that a unit of gas may cost, in wei, in place of the policy's ceiling; null for that.</summary>
    public UInt256? FeeCap { get; init; }

    /// <summary>What was signed. By default it is in memory, and of this sender alone.</summary>
    public SendJournal Journal { get; init; } = new();

    /// <summary>
    /// Whether nobody else uses the key, and its requests can be repeated without harm. Then a request replaces what
    /// the key has in the mempool, also what an earlier process left there. Otherwise it queues behind that.
    /// </summary>
    public bool OwnsKey { get; init; }

    /// <summary>Sends a request with another key while the mempool reserves this one for blobs; null for none.</summary>
    public L1Sender? Fallback { get; init; }

    /// <summary>Told while a transaction cannot be sent or is stuck; null for nobody.</summary>
    public AlarmRegistry? Alarms { get; init; }

    /// <summary>Told before each time that a transaction is sent; null for nobody. It must not block.</summary>
    public Action<SentTransaction>? Sending { get => _manager.Sending; init => _manager.Sending = value; }

    /// <summary>
    /// Whether a request waits unsigned for the key's pending ones, so that <see cref="ReplaceAsync"/> can reach it.
    /// </summary>
    internal bool SendsAlone { get; init; }

    /// <summary>Whether the chain is an L2. On L1, a head that stands still means that the endpoint lags.</summary>
    internal bool MayRest { get; init; }

    private PublishingPolicy Bounds => FeeCap is { } ceiling ? Policy with { MaxFeeCap = ceiling } : Policy;

    /// <summary>Sends a transaction with a fixed gas limit, without a simulation, and waits until it is mined.</summary>
    /// <param name="to">Whom it calls; null creates a contract.</param>
    /// <param name="data">Calldata, or creation code.</param>
    /// <param name="value">Wei sent along.</param>
    /// <param name="gasLimit">Most gas that it may use.</param>
    /// <param name="sidecar">Its blobs; null for none.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it: mined and good, mined and reverted, or not mined.</returns>
    public Task<SenderOutcome> SendAsync(
        Address? to, Bytes data, UInt256 value, ulong gasLimit, BlobSidecar? sidecar = null, CancellationToken cancellationToken = default) =>
        SendAsync(new L1Request(to, data, value) { GasLimit = gasLimit, Sidecar = sidecar }, cancellationToken);

    /// <summary>Simulates a request, sends it, replaces it while it pays too little, and waits for it.</summary>
    /// <remarks>The same request after <see cref="SenderOutcome.NotMined"/> resumes that transaction.</remarks>
    /// <param name="request">What to send.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public async Task<SenderOutcome> SendAsync(L1Request request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        SenderOutcome outcome = await Journal
            .InTurnAsync(() => SendInTurnAsync(request, cancellationToken), cancellationToken).ConfigureAwait(false);
        return outcome is SenderOutcome.NotSent { IsWrongKind: true } && Fallback is { } other
            ? await other.SendAsync(request, cancellationToken).ConfigureAwait(false)
            : outcome;
    }

    /// <summary>
    /// Makes sure that L1's newest block shows all that the key has sent, for a caller that decides by that state.
    /// </summary>
    /// <param name="request">What the caller may send next. It may be pending itself, and is then resumed.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Null where no other transaction of the key is pending.</returns>
    internal Task<SenderOutcome.NotSent?> SettleBeforeAsync(L1Request request, CancellationToken cancellationToken) =>
        Journal.InTurnAsync(async () =>
        {
            SenderOutcome.NotSent? refusal =
                await FinishOtherAsync(request, replaces: false, cancellationToken).ConfigureAwait(false);

            // The journal lacks what another process has sent, such as this one before a restart.
            return refusal is not null || Journal.Unfinished is not null
                ? refusal
                : await AwaitPendingAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        }, cancellationToken);

    /// <summary>Replaces what a journal has pending by an empty transfer. For a sender that owns its key.</summary>
    /// <param name="abandoned">A journal with the same turn, whose requests nobody repeats.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of the transfer; null where none was needed.</returns>
    internal Task<SenderOutcome?> ReplaceAsync(SendJournal abandoned, CancellationToken cancellationToken) =>
        Journal.InTurnAsync<SenderOutcome?>(
            async () =>
            {
                ulong next;
                try
                {
                    next =
                        await _client.GetNonceAsync(Address, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
                }
                catch (L1Exception exception)
                {
                    return SendRefusals.Of(exception.Failure, Address);
                }

                return abandoned.HasSigned(Address, next)
                    ? await RunAsync(new L1Request(Address, default), cancellationToken).ConfigureAwait(false)
                    : null;
            },
            cancellationToken);

    private async Task<SenderOutcome> SendInTurnAsync(L1Request request, CancellationToken cancellationToken) =>
        await FinishOtherAsync(request, replaces: OwnsKey, cancellationToken).ConfigureAwait(false)
        ?? (SendsAlone && Journal.Find(Address, SendJournal.IdOf(request)) is not { MayBeSent: true }
            ? await AwaitPendingAsync(_timeout, cancellationToken).ConfigureAwait(false)
            : null)
        ?? await RunAsync(request, cancellationToken).ConfigureAwait(false);

    /// <summary>Waits until the mempool has nothing of the key; null once that is so.</summary>
    internal async Task<SenderOutcome.NotSent?> AwaitPendingAsync(TimeSpan limit, CancellationToken token)
    {
        for (long begin = _time.GetTimestamp(); ; await Task.Delay(_poll, _time, token).ConfigureAwait(false))
        {
            try
            {
                ulong pending = await _client.GetNonceAsync(Address, BlockTag.Pending, token).ConfigureAwait(false);
                ulong mined = await _client.GetNonceAsync(Address, BlockTag.Latest, token).ConfigureAwait(false);
                if (pending <= mined || _time.GetElapsedTime(begin) >= limit)
                {
                    return pending <= mined ? null : new SenderOutcome.NotSent(SendRefusals.WaitsFor(Address, mined));
                }
            }
            catch (L1Exception exception)
            {
                return SendRefusals.Of(exception.Failure, Address);
            }
        }
    }

    private async Task<SenderOutcome.NotSent?> FinishOtherAsync(
        L1Request request, bool replaces, CancellationToken cancellationToken)
    {
        if (Journal.Unfinished is { } earlier && SendJournal.IdOf(earlier) != SendJournal.IdOf(request))
        {
            if (replaces)
            {
                Journal.Store(Address, SendJournal.IdOf(earlier), null);
            }
            else if (await RunAsync(earlier, cancellationToken).ConfigureAwait(false) is SenderOutcome.NotMined slow)
            {
                return Behind(slow);
            }
        }

        // A request that has a nonce already may be the very one that the other sender's waits for.
        return Journal.Turn.TimedOut is { Journal.Unfinished: { } left } other && other.Journal != Journal
            && Journal.Find(Address, SendJournal.IdOf(request)) is null
            && await other.RunAsync(left, cancellationToken).ConfigureAwait(false) is SenderOutcome.NotMined stuck
                ? Behind(stuck)
                : null;
    }

    private SenderOutcome.NotSent Behind(SenderOutcome.NotMined slow) =>
        new(slow.Explain(
            $"The earlier transaction {slow.Hash} of {Address} is not mined yet", ". Try again when it is."));

    private async Task<SenderOutcome> RunAsync(L1Request request, CancellationToken cancellationToken)
    {
        PendingRequest pending = new(_client, _manager, _market, Journal, request, Bounds, OwnsKey, MayRest, _time);
        DateTimeOffset deadline = _time.GetUtcNow() + _timeout;
        Journal.Unfinished = request;
        while (true)
        {
            SenderOutcome? outcome = await pending.FindReceiptAsync(cancellationToken).ConfigureAwait(false)
                ?? await pending.StepAsync(cancellationToken).ConfigureAwait(false);
            if (outcome is not null)
            {
                Journal.Unfinished = null;
                string? obstacle = outcome is SenderOutcome.NotSent { RevertData: null } unsent && !pending.WasOvertaken
                    ? unsent.Message
                    : null;
                Alarms?.Update(AlarmKind.L1TransactionStuck, obstacle, Address.ToString());
                return outcome;
            }

            if (_time.GetUtcNow() >= deadline)
            {
                string cause = $"Transaction {pending.NewestHash} of {Address} was not mined within {_timeout}. "
                    + (pending.Obstacle ?? "L1 has made no block with it, and has named no reason.");
                Alarms?.Raise(AlarmKind.L1TransactionStuck, cause, Address.ToString());
                Journal.Turn.TimedOut = request.Name.Length == 0 ? this : Journal.Turn.TimedOut;
                return new SenderOutcome.NotMined(pending.NewestHash, _timeout) { Obstacle = pending.Obstacle };
            }

            await Task.Delay(_poll, _time, cancellationToken).ConfigureAwait(false);
        }
    }
}
