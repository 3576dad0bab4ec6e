using System.Globalization;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Deployment.Validators;

/// <summary>A validator's life on L1: it joins with its stake, leaves, and gets the stake back. Each step is checked before anything is paid for.</summary>
/// <param name="client">L1.</param>
/// <param name="payer">Pays for gas and stakes.</param>
/// <param name="rollup">The rollup contract.</param>
public sealed class ValidatorRegistry(IL1Client client, L1Sender payer, Address rollup)
{
    private static readonly Hash256 StakeWithdrawn = Keccak256.Hash("StakeWithdrawn(address,address,uint256)"u8);

    /// <summary>Who pays.</summary>
    public Address Payer => payer.Address;

    /// <inheritdoc cref="L1Request.Signed"/>
    private Action<Hash256>? Signed { get; init; }

    /// <summary>The same registry, which sends no exit or withdrawal before it has handed over its hash.</summary>
    internal ValidatorRegistry Recording(Action<Hash256> signed) => new(client, payer, rollup) { Signed = signed };

    /// <summary>Null while the transaction is not mined.</summary>
    internal Task<L1Receipt?> FindReceiptAsync(Hash256 transaction) => client.GetReceiptAsync(transaction);

    /// <summary>The stake that a transaction has paid to the payer, in wei.</summary>
    internal UInt256 ReturnedBy(L1Receipt receipt) => receipt.Logs
        .Where(log => log.Address == rollup && log.Topics is [var topic, _, var withdrawer] && topic == StakeWithdrawn
            && new AbiReader(withdrawer.ToArray()).Address() == Payer)
        .Select(static log => new AbiReader(log.Data.Span).UInt256()).FirstOrDefault();

    /// <summary>Reads a validator.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The validator.</returns>
    public Task<RegisteredValidator> FindAsync(
        Address validator, CancellationToken cancellationToken = default) =>
        RegisteredValidator.ReadAsync(client, rollup, validator, cancellationToken);

    /// <summary>Reads the payer's balance.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Wei.</returns>
    public Task<UInt256> GetPayerBalanceAsync(CancellationToken cancellationToken = default) =>
        client.GetBalanceAsync(Payer, BlockTag.Latest, cancellationToken);

    /// <summary>What the contract wants as the stake of a new validator.</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Wei.</returns>
    public Task<UInt256> GetStakeAsync(CancellationToken cancellationToken = default) =>
        new PinnedViews(client, rollup, BlockTag.Latest, cancellationToken).ReadAsync(RollupAbi.RequiredStake);

    /// <summary>Registers a validator with its stake.</summary>
    /// <param name="validator">Its key.</param>
    /// <param name="chainId">Chain id of the L2, which the key's consent is bound to.</param>
    /// <param name="withdrawer">Who may begin the exit and gets the stake back; null for who pays.</param>
    /// <param name="keep">Makes the key durable before the money leaves: a stake whose key is lost would stand there for ever. Told the stake; false where it could not, and nothing is paid.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it; null where <paramref name="keep"/> refused.</returns>
    public Task<ValidatorOutcome?> RegisterAsync(
        IL1Signer validator, ulong chainId, Address? withdrawer, Func<UInt256, bool> keep,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keep);
        return RegisterKeptAsync(validator, chainId, withdrawer, wei => Task.FromResult(keep(wei)), cancellationToken);
    }

    /// <inheritdoc cref="RegisterAsync"/>
    public async Task<ValidatorOutcome?> RegisterKeptAsync(
        IL1Signer validator, ulong chainId, Address? withdrawer, Func<UInt256, Task<bool>> keep,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(validator);
        ArgumentNullException.ThrowIfNull(keep);
        RegisteredValidator found;
        UInt256 stake;
        try
        {
            found = await FindAsync(validator.Address, cancellationToken).ConfigureAwait(false);
            stake = await GetStakeAsync(cancellationToken).ConfigureAwait(false);
            if (found.Status != RegistrationStatus.None)
            {
                return new ValidatorOutcome.Refused(ValidatorRefusal.IsRegistered, found, Payer);
            }

            if (!await MayRegisterAsync(validator.Address, cancellationToken).ConfigureAwait(false))
            {
                return new ValidatorOutcome.Refused(ValidatorRefusal.IsNotAllowed, found, Payer);
            }
        }
        catch (L1Exception exception)
        {
            return new ValidatorOutcome.Unknown(exception.Failure);
        }

        if (!await keep(stake).ConfigureAwait(false))
        {
            return null;
        }

        // No view says that a key has left before. The sender's simulation does, and nothing is paid then.
        SenderOutcome outcome = await SendAsync(withdrawer ?? Payer).ConfigureAwait(false);
        return outcome is SenderOutcome.NotSent { RevertData: { } revert }
            && ContractArtifact.Rollup.Explain(revert)?.Name == "RegistrationReplayed"
                ? new ValidatorOutcome.Refused(ValidatorRefusal.IsReplayed, found, Payer)
                : await ReportAsync(validator.Address, outcome, cancellationToken).ConfigureAwait(false);

        async Task<SenderOutcome> SendAsync(Address refunded)
        {
            byte[] consent = RollupDigests.Registration(chainId, rollup, refunded);
            SigningOutcome signing = await validator.SignAsync(consent, cancellationToken).ConfigureAwait(false);
            if (signing is not SigningOutcome.Signed signed)
            {
                return new SenderOutcome.NotSent(((SigningOutcome.Failed)signing).Message);
            }

            Bytes call = RollupCalls.Register(refunded, CompactSignature.From(signed.Signature));
            return await payer.SendAsync(new L1Request(rollup, call, stake), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Begins a validator's exit, unless too few would stay. It signs until its last seat ends.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public Task<ValidatorOutcome> ExitAsync(Address validator, CancellationToken cancellationToken = default) =>
        ExitAsync(validator, needsSpare: true, cancellationToken);

    /// <summary>The same at the floor too, where it gives notice, and a repetition after that begins the exit.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public Task<ValidatorOutcome> ForceExitAsync(Address validator, CancellationToken cancellationToken = default) =>
        ExitAsync(validator, needsSpare: false, cancellationToken);

    /// <summary>A rollup without governance has no allow-list, and so no answer.</summary>
    private async Task<bool> MayRegisterAsync(Address validator, CancellationToken token) =>
        await client.ViewAsync(rollup, RollupAbi.MayRegister(Payer, validator), token).ConfigureAwait(false) != false;

    private Task<ValidatorOutcome> ExitAsync(
        Address validator, bool needsSpare, CancellationToken cancellationToken) => ChangeAsync(
        validator,
        RollupAbi.RequestExit(validator),
        (found, _) => found.Status switch
        {
            RegistrationStatus.Active => found.Withdrawer == Payer ? null : ValidatorRefusal.OthersWithdraw,
            RegistrationStatus.Queued => ValidatorRefusal.IsNotInSetYet,
            _ => ValidatorRefusal.CannotLeave,
        },
        needsSpare,
        cancellationToken);

    /// <summary>Pays the stake of a validator that has left to its withdrawer.</summary>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What became of it.</returns>
    public Task<ValidatorOutcome> WithdrawAsync(Address validator, CancellationToken cancellationToken = default) => ChangeAsync(
        validator,
        RollupAbi.WithdrawStake(validator),
        static (found, now) => found.WithdrawableAt is not { } at ? ValidatorRefusal.HasNotLeft : at > now ? ValidatorRefusal.IsTooEarly : null,
        needsSpare: false,
        cancellationToken);

    private async Task<ValidatorOutcome> ChangeAsync(
        Address validator,
        Bytes call,
        Func<RegisteredValidator, DateTimeOffset, ValidatorRefusal?> check,
        bool needsSpare,
        CancellationToken cancellationToken)
    {
        // An exit that is still pending would not be counted below.
        L1Request request = new(rollup, call) { Signed = Signed };
        if (needsSpare && await payer.SettleBeforeAsync(request, cancellationToken).ConfigureAwait(false) is { } busy)
        {
            return new ValidatorOutcome.NotDone(busy);
        }

        RegisteredValidator found;
        ValidatorRefusal? refusal;
        try
        {
            found = await FindAsync(validator, cancellationToken).ConfigureAwait(false);
            L1Block head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
            refusal = check(found, DateTimeOffset.FromUnixTimeSeconds((long)head.Timestamp));
            if (refusal is null && needsSpare)
            {
                ValidatorSetSize size = await ValidatorSetSize.ReadAsync(client, rollup, head.Number, cancellationToken)
                    .ConfigureAwait(false);
                refusal = size.HasSpare ? null : ValidatorRefusal.WouldStopChain;
            }
        }
        catch (L1Exception exception)
        {
            return new ValidatorOutcome.Unknown(exception.Failure);
        }

        if (refusal is { } why)
        {
            return new ValidatorOutcome.Refused(why, found, Payer);
        }

        SenderOutcome outcome = await payer.SendAsync(request, cancellationToken).ConfigureAwait(false);
        return outcome is SenderOutcome.NotSent { RevertData: { } revert }
            && ContractArtifact.Rollup.Explain(revert) is { Name: "ExitNotDue", Values: [_, var end] }
            ? new ValidatorOutcome.Refused(
                ValidatorRefusal.CannotLeave,
                found with { NoticeEnd = GovernanceText.Instant(ulong.Parse(end.Value, CultureInfo.InvariantCulture)) },
                Payer)
            : await ReportAsync(validator, outcome, cancellationToken).ConfigureAwait(false);
    }

    private static DateTimeOffset? FindNoticeEnd(L1Receipt receipt) => receipt.Logs
        .Select(static log => RollupAbi.ExitAnnouncedEvent(log.Topics, log.Data))
        .Select(static notice => notice is var (_, end) ? GovernanceText.Instant(end) : (DateTimeOffset?)null)
        .FirstOrDefault(static end => end is not null);

    private async Task<ValidatorOutcome> ReportAsync(Address validator, SenderOutcome outcome, CancellationToken token)
    {
        try
        {
            return outcome is SenderOutcome.Mined { Receipt: var receipt }
                ? new ValidatorOutcome.Done(
                    await FindAsync(validator, token).ConfigureAwait(false) with { NoticeEnd = FindNoticeEnd(receipt) },
                    receipt)
                : new ValidatorOutcome.NotDone(outcome);
        }
        catch (L1Exception exception)
        {
            return new ValidatorOutcome.Unknown(exception.Failure);
        }
    }
}
