using System.Collections.Immutable;
using Cloud.Gateway.Operators;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;

namespace Cloud.Silo.Operating;

/// <summary>Validators that a process hosts: their keys go into its store, their stakes are paid by its payer, and what each owner costs is written down.</summary>
/// <param name="host">Makes the node sign with a key.</param>
/// <param name="registry">L1.</param>
/// <param name="chainId">Chain id of the L2.</param>
/// <param name="store">Keeps the keys and the payments.</param>
/// <param name="time">The clock.</param>
internal sealed class HostedValidators(
    Action<IL1Signer> host,
    ValidatorRegistry registry,
    ulong chainId,
    IValidatorStore store,
    TimeProvider time) : IHostedValidators, IDisposable
{
    // The payer sends one transaction after the other, and a limit is checked against what was paid before.
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <inheritdoc/>
    public ImmutableArray<ValidatorPayment> Payments => store.Book.All;

    /// <summary>The key that pays stakes and gas.</summary>
    public Address Payer => registry.Payer;

    /// <inheritdoc/>
    public Task<L1Result<RegisteredValidator>> FindAsync(Address validator, CancellationToken cancellationToken = default) => registry.FindAsync(validator, cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> RegisterAsync(HostedRegistration registration, CancellationToken cancellationToken = default) => InTurnAsync(
        async () =>
        {
            byte[] secret = RollupKeys.CreateKey();
            if (registration.Keystore is { } keystore && KeystoreFile.Decrypt(keystore, registration.Password ?? "", out secret) is KeyResult.Refused refused)
            {
                return new HostedOutcome.KeyRefused(refused.Message);
            }

            IL1Signer validator = ((KeyResult.Loaded)LocalSigner.Create(secret)).Signer;
            HostedOutcome.TooDear? tooDear = null;
            UInt256 stake = default;

            // A client that hangs up must not end the wait: the stake would leave without a record.
            ValidatorOutcome? outcome = await registry
                .RegisterKeptAsync(validator, chainId, registration.Withdrawer, KeepAsync, CancellationToken.None)
                .ConfigureAwait(false);
            ImmutableArray<string> sponsors = [.. registration.Sponsors.Select(static sponsor => sponsor.Id)];
            if (ChargeOf(outcome, stake) is var (transaction, paid))
            {
                host(validator);
                await store.AddAsync(new ValidatorPayment(
                    time.GetUtcNow(), registration.Owner, validator.Address, "register", transaction, paid, default)
                {
                    Sponsors = sponsors,
                }).ConfigureAwait(false);
            }
            else if (GasOf(outcome, registration.Owner, validator.Address, "register") is { } reverted)
            {
                await store.AddAsync(reverted with { Sponsors = sponsors }).ConfigureAwait(false);
            }

            return outcome is null ? tooDear! : new HostedOutcome.Asked(outcome);

            async Task<bool> KeepAsync(UInt256 required)
            {
                stake = required;
                ImmutableArray<(string, UInt256)> limits = registration.Limit is { } own
                    ? [(registration.Owner, own), .. registration.Sponsors]
                    : registration.Sponsors;
                foreach ((string key, UInt256 limit) in limits)
                {
                    if (store.Book.CostOf(key) is var cost && cost + stake > limit)
                    {
                        tooDear = new HostedOutcome.TooDear(cost, stake, limit);
                        return false;
                    }
                }

                // Where it is there already, an earlier attempt ended before L1 had it.
                await store.KeepAsync(secret).ConfigureAwait(false);
                return true;
            }
        },
        cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookExitAsync(registry.ExitAsync, validator, owner), cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ForceExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookExitAsync(registry.ForceExitAsync, validator, owner), cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> WithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookWithdrawalAsync(validator, owner, paysAnybody: false), cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ForceWithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookWithdrawalAsync(validator, owner, paysAnybody: true), cancellationToken);

    public void Dispose() => _turn.Dispose();

    /// <summary>What a registration costs. One whose fate is unknown is charged, since it may be mined.</summary>
    /// <param name="outcome">What became of it.</param>
    /// <param name="stake">The stake; zero if it did not come to sending.</param>
    private static (Hash256 Transaction, UInt256 Paid)? ChargeOf(ValidatorOutcome? outcome, UInt256 stake) =>
        outcome switch
        {
            ValidatorOutcome.Done { Receipt: var receipt } =>
                (receipt.TransactionHash, stake + (receipt.EffectiveGasPrice * receipt.GasUsed)),
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.NotMined slow } => (slow.Hash, stake),
            ValidatorOutcome.Unknown when !stake.IsZero => (Hash256.Zero, stake),
            _ => null,
        };

    private async Task<HostedOutcome> BookExitAsync(
        Func<Address, CancellationToken, Task<ValidatorOutcome>> exit, Address validator, string owner)
    {
        ValidatorOutcome outcome = await exit(validator, CancellationToken.None).ConfigureAwait(false);
        if (GasOf(outcome, owner, validator, "exit") is { } payment)
        {
            await store.AddAsync(payment).ConfigureAwait(false);
        }

        return new HostedOutcome.Asked(outcome);
    }

    private async Task<HostedOutcome> BookWithdrawalAsync(Address validator, string owner, bool paysAnybody)
    {
        if (!(await registry.FindAsync(validator).ConfigureAwait(false))
            .TryGet(out RegisteredValidator? before, out L1Failure? failure))
        {
            return new HostedOutcome.Asked(new ValidatorOutcome.Unknown(failure));
        }

        bool comesBack = before.Withdrawer == registry.Payer;
        ValidatorOutcome outcome = comesBack || paysAnybody || before.Status == RegistrationStatus.None
            ? await registry.WithdrawAsync(validator).ConfigureAwait(false)
            : new ValidatorOutcome.Refused(ValidatorRefusal.PaysAnother, before, registry.Payer);
        if (GasOf(outcome, owner, validator, "withdraw") is { } payment)
        {
            bool isBack = comesBack && outcome is ValidatorOutcome.Done;
            await store.AddAsync(payment with { ReturnedWei = isBack ? before.Stake : default }).ConfigureAwait(false);
        }

        return new HostedOutcome.Asked(outcome);
    }

    /// <summary>The gas of a mined transaction, also of one that reverted; null where none was mined.</summary>
    private ValidatorPayment? GasOf(ValidatorOutcome? outcome, string owner, Address validator, string action)
    {
        return outcome switch
        {
            ValidatorOutcome.Done done => Of(action, done.Receipt),
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.Reverted reverted } => Of("reverted", reverted.Receipt),
            _ => null,
        };

        ValidatorPayment Of(string name, L1Receipt receipt) => new(
            time.GetUtcNow(), owner, validator, name, receipt.TransactionHash,
            receipt.EffectiveGasPrice * receipt.GasUsed, default);
    }

    /// <summary>A caller gives up only before its turn: what is sent must be waited for, and booked.</summary>
    private async Task<HostedOutcome> InTurnAsync(Func<Task<HostedOutcome>> change, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await store.RefreshAsync().ConfigureAwait(false);
            return await Task.Run(change, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }
}
