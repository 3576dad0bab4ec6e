using System.Collections.Immutable;
using System.Globalization;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Replica.Ingress;
using Cloud.Replica.Views;
using Cloud.Tenants;
using NodeTag = Cloud.Replica.Views.BlockTag;

namespace Cloud.Gateway.Sponsoring;

/// <summary>Signs and sends the transactions of the sponsor's account, each after its claim is stored.</summary>
/// <remarks>
/// A transaction takes the mempool's next nonce, so one that was lost leaves no gap. It has no conditions: those
/// would hide it from that nonce, and certified batches refuse them.
/// </remarks>
/// <param name="chain">The chain.</param>
/// <param name="admission">Passes transactions to the node.</param>
/// <param name="store">Has the book, for all gateways.</param>
/// <param name="password">That of the rollup's keys; null or empty for none.</param>
/// <param name="needsPassword">Whether a private key must not be stored without one.</param>
internal sealed class Sponsor(
    ChainReader chain, AdmissionGate admission, ITenantStore store, string? password, bool needsPassword) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private volatile TenantRecord _known = TenantRecord.None;
    private (string Secret, byte[]? Key) _opened = ("", null);

    /// <summary>The book as it is stored now.</summary>
    public async Task<SponsorBook> ReadAsync(CancellationToken token)
    {
        TenantRecord known = _known;
        _known = known = await store.WatchAsync(SponsorBook.Part, known.Version, TimeSpan.Zero, token) ?? known;
        return known.As<SponsorBook>();
    }

    /// <summary>The book, after the claims of locked blocks have become spending.</summary>
    public async Task<SponsorBook> SettleAsync(CancellationToken token)
    {
        SponsorBook book = await ReadAsync(token);
        ReplicaView view = chain.View;
        ulong below = AccountOf(book, view.FindState(NodeTag.Locked)).Nonce;
        SponsorClaim[] due = [.. book.Claims.Where(claim => claim.Nonce < below)];
        return due is []
            ? book
            : (await store.ExecuteAsync(new SettleSponsorClaims(below, PaidFor(due, view)), token))
                .Record.As<SponsorBook>();
    }

    /// <summary>What each of these transactions that the chain has did cost, in wei.</summary>
    public static ImmutableDictionary<string, decimal> PaidFor(IEnumerable<SponsorClaim> claims, ReplicaView view) =>
        claims.Select(static claim => claim.Transaction).Distinct()
            .Select(hash => view.FindTransaction(Hash256.Parse(hash))).OfType<TransactionView>()
            .ToImmutableDictionary(static mined => $"{mined.Transaction.Hash}", static mined => WeiOf(
                BlockJson.EffectivePrice(mined.Transaction, mined.Block.Header.BaseFeePerGas)
                * (mined.Receipt.CumulativeGasUsed
                    - (mined.Index == 0 ? 0 : mined.Block.Receipts[mined.Index - 1].CumulativeGasUsed))));

    /// <summary>The sponsor's account in a state; an empty one where there is none.</summary>
    public static Account AccountOf(SponsorBook book, IStateReader? state) =>
        book.Account is { } address && state?.TryGetAccount(Address.Parse(address), out Account account) == true
            ? account
            : new(0, UInt256.Zero, Keccak256.OfEmpty);

    public static decimal WeiOf(UInt256 wei) => decimal.Parse($"{wei}", CultureInfo.InvariantCulture);

    public static UInt256 WeiOf(decimal wei) => UInt256.Parse(wei.ToString("F0", CultureInfo.InvariantCulture));

    /// <summary>Stores a budget. The first one makes the account.</summary>
    /// <returns>Why it is not stored; null if it is.</returns>
    public async Task<string?> SetAsync(Sponsorship wanted, CancellationToken token)
    {
        SponsorBook book = await ReadAsync(token);
        (string? account, string? secret) = (book.Account, book.Secret);
        if (account is null || secret is null)
        {
            if (needsPassword && string.IsNullOrEmpty(password))
            {
                return $"This gateway needs {KeystoreFile.PasswordVariable} to encrypt the sponsor's key.";
            }

            byte[] key = RollupKeys.CreateKey();
            account = $"{((KeyResult.Loaded)LocalSigner.Create(key)).Signer.Address}";
            secret = string.IsNullOrEmpty(password) ? Hex.Encode(key) : KeystoreFile.Encrypt(key, password);
        }

        TenantReply reply = await store.ExecuteAsync(new SetSponsorship(wanted, account, secret), token);
        return reply.Refusal is null ? null : $"{TenantConfig.MaxKeys} keys have a budget, which is the limit.";
    }

    /// <summary>Sends an operation at a key's cost, unless it is on its way already.</summary>
    /// <param name="key">The API key's name.</param>
    /// <param name="operation">The operation's hash.</param>
    /// <param name="fields">Its transaction, without nonce and fees.</param>
    /// <param name="failure">Why its simulation has failed, as it does once an earlier copy is mined.</param>
    /// <param name="token">The request's deadline.</param>
    public async Task<RpcError?> PayAsync(
        string key, Hash256 operation, TransactionFields fields, RpcError? failure, CancellationToken token)
    {
        await _turn.WaitAsync(token);
        try
        {
            for (; ; await Task.Delay(Pause, TimeProvider.System, token))
            {
                SponsorBook book = await SettleAsync(token);
                ReplicaView view = chain.View;
                Account account = AccountOf(book, view.FindState(NodeTag.Pending));
                ulong nonce = Math.Max(account.Nonce, chain.Node.Pool.NextNonce(Address.Parse(book.Account!)));

                // A copy is dead once another transaction has its nonce. One on the next nonce is a rival of ours.
                SponsorClaim[] copies = [.. book.Claims.Where(claim => claim.Operation == $"{operation}")];
                if (copies.Any(copy => copy.Nonce < account.Nonce
                    ? view.FindTransaction(Hash256.Parse(copy.Transaction)) is not null
                    : copy.Nonce < nonce || chain.Node.Pool.TryGet(Hash256.Parse(copy.Transaction), out _)))
                {
                    return null;
                }

                if (failure is not null || Open(book.Secret!) is not { } secret)
                {
                    return failure ?? RpcError.Server(
                        $"this gateway's {KeystoreFile.PasswordVariable} does not open the sponsor's key");
                }

                UInt256 tip = FeeMethods.SuggestTip(view, chain.Node.DataTarget);
                Transaction signed = (fields with
                {
                    ChainId = chain.Genesis.Chain.ChainId,
                    Nonce = nonce,
                    MaxPriorityFeePerGas = tip,
                    MaxFeePerGas = (chain.NextBaseFee(view) * 2UL) + tip,
                }).Sign(secret);
                UInt256 most = signed.MaxFeePerGas * signed.GasLimit;
                if (most > account.Balance)
                {
                    return new(BundlerErrorCode.NotSponsored, $"the sponsor's account {book.Account} has too little "
                        + $"ETH: the operation can cost {EtherAmount.Text(most)}");
                }

                SponsorClaim claim = new(key, nonce, $"{signed.Hash}", $"{operation}", WeiOf(most));

                // A caller that hangs up must not leave a claim without its transaction.
                TenantReply reply =
                    await store.ExecuteAsync(new AddSponsorClaim(claim, copies.Length), CancellationToken.None);
                switch (reply.Refusal)
                {
                    case null:
                        return await SubmitAsync(signed, reply.Record.As<SponsorBook>().Claims[^1]);
                    case TenantRefusal.OverBudget:
                        return new(BundlerErrorCode.NotSponsored, $"the budget of the key {key} is used up: the "
                            + $"operation can cost {EtherAmount.Text(most)}");
                    case TenantRefusal.TooMany:
                        return RpcError.Limit($"server busy: {SponsorBook.MaxClaims} operations are not locked yet");
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<RpcError?> SubmitAsync(Transaction signed, SponsorClaim claim)
    {
        SubmitOutcome? outcome = await admission.SubmitAsync(signed.Raw.Memory, null);
        if (outcome is SubmitOutcome.Accepted or SubmitOutcome.Refused { Reason: PoolRefusal.AlreadyKnown })
        {
            return null;
        }

        // After a failed write or an overload, the mempool may have had it all the same.
        if (outcome is not (SubmitOutcome.StorageFailed or SubmitOutcome.Overloaded))
        {
            await store.ExecuteAsync(new DropSponsorClaim(claim), CancellationToken.None);
        }

        return SubmitMethods.ErrorOf(outcome);
    }

    /// <summary>A keystore takes 128 MiB and half a second, so it is opened once, also if that fails.</summary>
    private byte[]? Open(string secret)
    {
        if (_opened.Secret != secret)
        {
            _opened = (secret, secret.StartsWith("0x", StringComparison.Ordinal) ? Hex.Decode(secret)
                : KeystoreFile.Decrypt(secret, password ?? "", out byte[] key) is KeyResult.Loaded ? key
                : null);
        }

        return _opened.Key;
    }
}
