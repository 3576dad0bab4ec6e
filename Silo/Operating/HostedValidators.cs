using System.Collections.Immutable;
using Cloud.Gateway.Operators;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Silo.Rollups;

namespace Cloud.Silo.Operating;

/// <summary>Validators that a process hosts: their keys go into its data folder, their stakes are paid by its payer, and what each owner costs is written down.</summary>
/// <param name="node">Signs with the keys.</param>
/// <param name="registry">L1.</param>
/// <param name="chainId">Chain id of the L2.</param>
/// <param name="folder">The data folder.</param>
/// <param name="password">What seals the keys; null for keys that lie open.</param>
/// <param name="time">The clock.</param>
internal sealed class HostedValidators(RollupNode node, ValidatorRegistry registry, ulong chainId, string folder, string? password, TimeProvider time) : IHostedValidators, IDisposable
{
    private readonly PaymentBook _book = new(Path.Combine(folder, RollupBackup.PaymentsFile));

    // The payer sends one transaction after the other, and a limit is checked against what was paid before.
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <inheritdoc/>
    public ImmutableArray<ValidatorPayment> Payments => _book.All;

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
                .RegisterAsync(validator, chainId, registration.Withdrawer, Keep, CancellationToken.None)
                .ConfigureAwait(false);
            if (ChargeOf(outcome, stake) is var (transaction, paid))
            {
                node.Add(validator);
                _book.Add(new ValidatorPayment(
                    time.GetUtcNow(), registration.Owner, validator.Address, "register", transaction, paid, default)
                {
                    Sponsors = [.. registration.Sponsors.Select(static sponsor => sponsor.Id)],
                });
            }

            return outcome is null ? tooDear! : new HostedOutcome.Asked(outcome);

            bool Keep(UInt256 required)
            {
                stake = required;
                ImmutableArray<(string, UInt256)> limits = registration.Limit is { } own
                    ? [(registration.Owner, own), .. registration.Sponsors]
                    : registration.Sponsors;
                foreach ((string key, UInt256 limit) in limits)
                {
                    if (_book.CostOf(key) is var cost && cost + stake > limit)
                    {
                        tooDear = new HostedOutcome.TooDear(cost, stake, limit);
                        return false;
                    }
                }

                // Where it is there already, an earlier attempt ended before L1 had it.
                _ = RollupKeys.AddValidator(Path.Combine(folder, RollupKeys.FileName), secret, password);
                return true;
            }
        },
        cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        ExitAsync(() => registry.ExitAsync(validator, cancellationToken), owner, cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> ForceExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        ExitAsync(() => registry.ForceExitAsync(validator, cancellationToken), owner, cancellationToken);

    private Task<HostedOutcome> ExitAsync(
        Func<Task<ValidatorOutcome>> exit, string owner, CancellationToken cancellationToken) => InTurnAsync(
        async () =>
        {
            ValidatorOutcome outcome = await exit().ConfigureAwait(false);
            if (outcome is ValidatorOutcome.Done done)
            {
                Note(owner, "exit", done, default, default);
            }

            return new HostedOutcome.Asked(outcome);
        },
        cancellationToken);

    /// <inheritdoc/>
    public Task<HostedOutcome> WithdrawAsync(Address validator, string owner, CancellationToken cancellationToken = default) => InTurnAsync(
        async () =>
        {
            bool isKnown = (await registry.FindAsync(validator, cancellationToken).ConfigureAwait(false)).TryGet(out RegisteredValidator? before, out _);
            ValidatorOutcome outcome = await registry.WithdrawAsync(validator, cancellationToken).ConfigureAwait(false);
            if (outcome is ValidatorOutcome.Done done)
            {
                Note(owner, "withdraw", done, default, isKnown && before!.Withdrawer == registry.Payer ? before.Stake : default);
            }

            return new HostedOutcome.Asked(outcome);
        },
        cancellationToken);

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

    private void Note(string owner, string action, ValidatorOutcome.Done done, UInt256 stake, UInt256 returned) =>
        _book.Add(new ValidatorPayment(time.GetUtcNow(), owner, done.Validator.Address, action, done.Receipt.TransactionHash, stake + (done.Receipt.EffectiveGasPrice * done.Receipt.GasUsed), returned));

    private async Task<HostedOutcome> InTurnAsync(Func<Task<HostedOutcome>> change, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await Task.Run(change, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }
}
