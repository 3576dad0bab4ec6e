using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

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
    // The payer sends one transaction after the other.
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <inheritdoc/>
    public ImmutableArray<ValidatorPayment> Payments => store.Book.All;

    /// <summary>The key that pays stakes and gas; null for none.</summary>
    public Address? Payer => Refusal is null ? registry.Payer : null;

    /// <summary>The answer to every change where the process has no payer; null where it has one.</summary>
    internal string? Refusal { get; init; }

    /// <summary>
    /// How long a repeated registration replaces its pending charge. At most the contract's exit delay: after that,
    /// the first stake may have been mined and withdrawn to its owner.
    /// </summary>
    internal TimeSpan RepeatWindow { get; init; }

    /// <inheritdoc/>
    public Task<RegisteredValidator> FindAsync(
        Address validator, CancellationToken cancellationToken = default) =>
        registry.FindAsync(validator, cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> RegisterAsync(HostedRegistration registration, CancellationToken cancellationToken = default) => InTurnAsync(
        async () =>
        {
            byte[] secret = registration.NewKey?.ToArray() ?? RollupKeys.CreateKey();
            if (registration.Keystore is { } keystore && KeystoreFile.Decrypt(keystore, registration.Password ?? "", out secret) is KeyResult.Refused refused)
            {
                return new HostedOutcome.KeyRefused(refused.Message);
            }

            IL1Signer validator = ((KeyResult.Loaded)LocalSigner.Create(secret)).Signer;
            HostedOutcome? refusal = null;
            StakeReservation? reservation = null;

            // A client that hangs up must not end the wait: the charge would never be settled.
            ValidatorOutcome? outcome = await registry
                .RegisterKeptAsync(validator, chainId, registration.Withdrawer, ReserveAsync, CancellationToken.None)
                .ConfigureAwait(false);
            return outcome is null ? refusal! : new HostedOutcome.Asked(reservation is null
                ? outcome
                : await SettleAsync(registration, validator, reservation, outcome).ConfigureAwait(false));

            async Task<bool> ReserveAsync(UInt256 stake)
            {
                refusal = await CheckFundsAsync(stake).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                reservation = new(registration, validator.Address, stake, time.GetUtcNow(), RepeatWindow);
                refusal ??= await store.ReserveAsync(secret, reservation).ConfigureAwait(false);
                return refusal is null;
            }
        },
        cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookAsync(validator, owner, "exit", l1 => l1.ExitAsync(validator)), cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ForceExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookAsync(validator, owner, "exit", l1 => l1.ForceExitAsync(validator)), cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> WithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookWithdrawalAsync(validator, owner, paysAnybody: false), cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ForceWithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => BookWithdrawalAsync(validator, owner, paysAnybody: true), cancellationToken);

    public void Dispose() => _turn.Dispose();

    /// <summary>A stored key stays for good, so none is stored for a stake that the payer lacks.</summary>
    private async Task<HostedOutcome?> CheckFundsAsync(UInt256 stake)
    {
        UInt256 balance;
        try
        {
            balance = await registry.GetPayerBalanceAsync().ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return new HostedOutcome.Asked(new ValidatorOutcome.Unknown(exception.Failure));
        }

        return balance > stake ? null : new HostedOutcome.Asked(new ValidatorOutcome.NotDone(new SenderOutcome.NotSent(
            $"{Payer} has insufficient funds: it has {EtherAmount.Text(balance)} on L1, and needs a stake of "
            + $"{EtherAmount.Text(stake)} and gas. Send ETH to it.")));
    }

    /// <summary>Corrects the charge. A registration whose fate is unknown keeps it, since it may be mined.</summary>
    /// <returns>What the owner is told.</returns>
    private async Task<ValidatorOutcome> SettleAsync(
        HostedRegistration registration, IL1Signer validator, StakeReservation reservation, ValidatorOutcome outcome)
    {
        if (outcome is ValidatorOutcome.NotDone { Outcome: SenderOutcome.NotSent { IsNonceTaken: true } })
        {
            outcome = new ValidatorOutcome.Unknown(new L1Failure.Unavailable(
                $"L1 has used the nonce of the registration of {validator.Address} but shows no receipt, so its stake "
                + "is charged. Read that validator before you try again."));
        }

        if (outcome is ValidatorOutcome.NotDone { Outcome: SenderOutcome.NotSent or SenderOutcome.Reverted })
        {
            ValidatorPayment? gas = outcome is ValidatorOutcome.NotDone { Outcome: SenderOutcome.Reverted reverted }
                ? Mined(Line(registration.Owner, validator.Address, "register"), reverted.Receipt)
                : null;
            ImmutableArray<string> sponsors = [.. registration.Sponsors.Select(static sponsor => sponsor.Id)];
            await store.BookAsync(all => reservation.Release(
                gas is null ? all : PaymentBook.With(all, gas with { Sponsors = sponsors }))).ConfigureAwait(false);
            return outcome;
        }

        host(validator);
        await store.BookAsync(all => outcome switch
        {
            ValidatorOutcome.Done { Receipt: var receipt } =>
                reservation.Confirm(all, receipt.TransactionHash, receipt.EffectiveGasPrice * receipt.GasUsed),
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.NotMined slow } => reservation.Hold(all, slow.Hash),
            _ => all,
        }).ConfigureAwait(false);
        return outcome;
    }

    /// <summary>
    /// Each transaction has a pending line before it is sent. So the repetition of a request books what a crash has
    /// left, also on another silo.
    /// </summary>
    private async Task<HostedOutcome> BookAsync(
        Address validator, string owner, string action, Func<ValidatorRegistry, Task<ValidatorOutcome>> change)
    {
        ValidatorOutcome outcome = await change(registry.Recording(Record)).ConfigureAwait(false);
        L1Receipt? known = outcome switch
        {
            ValidatorOutcome.Done done => done.Receipt,
            ValidatorOutcome.NotDone { Outcome: SenderOutcome.Reverted reverted } => reverted.Receipt,
            _ => null,
        };
        foreach (ValidatorPayment sent in Payments.Where(IsOpen))
        {
            L1Receipt? receipt;
            try
            {
                receipt = sent.Transaction == known?.TransactionHash
                    ? known
                    : await registry.FindReceiptAsync(sent.Transaction).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                // Such an answer is repeated, while a refusal would be the request's last one.
                outcome = outcome is ValidatorOutcome.Refused && exception.Failure is not L1Failure.Refused
                    ? new ValidatorOutcome.Unknown(exception.Failure)
                    : outcome;
                continue;
            }

            if (receipt is not null)
            {
                ValidatorPayment paid = Mined(sent, receipt);
                await store.BookAsync(all => [.. all.Select(one => IsOpen(one) && one.Transaction == paid.Transaction
                    ? paid
                    : one)]).ConfigureAwait(false);
            }
        }

        // The bids that have lost against a mined one.
        if (outcome is ValidatorOutcome.Done && Payments.Any(IsLost))
        {
            await store.BookAsync(all => all.RemoveAll(IsLost)).ConfigureAwait(false);
        }

        return new HostedOutcome.Asked(outcome);

        bool IsLost(ValidatorPayment one) => IsOpen(one) && one.Action == action;

        bool IsOpen(ValidatorPayment one) =>
            one.Validator == validator && one is { IsPending: true, Action: not "register" };

        // The sender's hook cannot wait in another way. It runs on the thread pool, once for each bid.
        void Record(Hash256 hash)
        {
            ValidatorPayment line = Line(owner, validator, action) with { Transaction = hash, IsPending = true };
            store.BookAsync(all => all.Any(one => one.Transaction == hash) ? all : all.Add(line))
                .GetAwaiter().GetResult();
        }
    }

    private Task<HostedOutcome> BookWithdrawalAsync(Address validator, string owner, bool paysAnybody) =>
        BookAsync(validator, owner, "withdraw", async l1 =>
        {
            RegisteredValidator before;
            try
            {
                before = await l1.FindAsync(validator).ConfigureAwait(false);
            }
            catch (L1Exception exception)
            {
                return new ValidatorOutcome.Unknown(exception.Failure);
            }

            return before.Withdrawer == l1.Payer || paysAnybody || before.Status == RegistrationStatus.None
                ? await l1.WithdrawAsync(validator).ConfigureAwait(false)
                : new ValidatorOutcome.Refused(ValidatorRefusal.PaysAnother, before, l1.Payer);
        });

    private ValidatorPayment Line(string owner, Address validator, string action) =>
        new(time.GetUtcNow(), owner, validator, action, default, default, default);

    /// <summary>A line with the gas of its transaction, also of one that reverted.</summary>
    private ValidatorPayment Mined(ValidatorPayment line, L1Receipt receipt) => line with
    {
        Action = receipt.Succeeded ? line.Action : "reverted",
        Transaction = receipt.TransactionHash,
        PaidWei = receipt.EffectiveGasPrice * receipt.GasUsed,
        ReturnedWei = registry.ReturnedBy(receipt),
        IsPending = false,
    };

    /// <summary>A caller gives up only before its turn: what is sent must be waited for, and booked.</summary>
    private async Task<HostedOutcome> InTurnAsync(Func<Task<HostedOutcome>> change, CancellationToken cancellationToken)
    {
        if (Refusal is not null)
        {
            return new HostedOutcome.Asked(new ValidatorOutcome.NotDone(new SenderOutcome.NotSent(Refusal)));
        }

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
