using System.Collections.Immutable;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Validators;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;

namespace Cloud.Silo.Operating;

/// <summary>Hosted validators at a gateway of a cluster: a silo keeps the keys and pays.</summary>
internal sealed class GrainHostedValidators(
    RollupGrains grains, SharedValidatorStore store, IL1Client l1, TimeProvider time) : IHostedValidators
{
    /// <summary>Leaves 10 of the 15 minutes that <see cref="IStakingGrain.Execute"/> may take to L1.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(5);

    public ImmutableArray<ValidatorPayment> Payments => store.Book.All;

    public Task<RegisteredValidator> FindAsync(
        Address validator, CancellationToken cancellationToken = default) =>
        RegisteredValidator.ReadAsync(l1, grains.Rollup, validator, cancellationToken);

    public Task<HostedOutcome> RegisterAsync(
        HostedRegistration registration, CancellationToken cancellationToken = default) =>
        SendAsync(new StakingOrder
        {
            Action = StakingAction.Register,
            Owner = registration.Owner,
            LimitWei = registration.Limit?.ToString(),
            Sponsors = [.. registration.Sponsors.Select(sponsor => (sponsor.Id, sponsor.Limit.ToString()))],
            Keystore = registration.Keystore,
            Password = registration.Password,
            NewKey = registration.NewKey?.ToArray().ToImmutableArray() ?? [],
            Withdrawer = registration.Withdrawer,
            Deadline = time.GetUtcNow() + LongestWait,
        });

    public Task<HostedOutcome> ExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        SendAsync(OrderOf(StakingAction.Exit, validator, owner));

    public Task<HostedOutcome> ForceExitAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        SendAsync(OrderOf(StakingAction.ForceExit, validator, owner));

    public Task<HostedOutcome> WithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        SendAsync(OrderOf(StakingAction.Withdraw, validator, owner));

    public Task<HostedOutcome> ForceWithdrawAsync(
        Address validator, string owner, CancellationToken cancellationToken = default) =>
        SendAsync(OrderOf(StakingAction.ForceWithdraw, validator, owner));

    private static HostedOutcome OutcomeOf(StakingReply reply) => reply switch
    {
        StakingReply.KeyRefused refused => new HostedOutcome.KeyRefused(refused.Why),
        StakingReply.TooDear dear =>
            new HostedOutcome.TooDear(UInt256.Parse(dear.Cost), UInt256.Parse(dear.Stake), UInt256.Parse(dear.Limit)),
        _ => new HostedOutcome.Asked(reply switch
        {
            StakingReply.Done done => new ValidatorOutcome.Done(Of(done.Validator), Of(done.Transaction, true)),
            StakingReply.Refused refused =>
                new ValidatorOutcome.Refused((ValidatorRefusal)refused.Why, Of(refused.Validator), refused.Payer),
            StakingReply.Unknown unknown => new ValidatorOutcome.Unknown(new L1Failure.Unavailable(unknown.Why)),
            StakingReply.Reverted reverted =>
                new ValidatorOutcome.NotDone(new SenderOutcome.Reverted(Of(reverted.Transaction, false))),
            StakingReply.NotMined slow =>
                new ValidatorOutcome.NotDone(new SenderOutcome.NotMined(slow.Hash, slow.After)),
            StakingReply.NotSent unsent => new ValidatorOutcome.NotDone(new SenderOutcome.NotSent(unsent.Why)),
            _ => throw new InvalidOperationException($"Unknown reply {reply}."),
        }),
    };

    private static RegisteredValidator Of(StakingReply.Registration found) => new(
        found.Address, found.Withdrawer, UInt256.Parse(found.Stake), (RegistrationStatus)found.Status,
        found.WithdrawableAt);

    private static L1Receipt Of(StakingReply.Receipt mined, bool succeeded) => new(
        mined.Hash, succeeded, mined.Block, mined.BlockHash, mined.GasUsed, UInt256.Parse(mined.GasPrice), 0, null, []);

    private StakingOrder OrderOf(StakingAction action, Address validator, string owner) =>
        new() { Action = action, Validator = validator, Owner = owner, Deadline = time.GetUtcNow() + LongestWait };

    private async Task<HostedOutcome> SendAsync(StakingOrder order)
    {
        try
        {
            StakingReply reply = await grains.Factory.GetGrain<IStakingGrain>(GrainKeys.Of(grains.Rollup))
                .Execute(order).ConfigureAwait(false);
            await store.RefreshAsync().ConfigureAwait(false);
            return OutcomeOf(reply);
        }
        catch (Exception exception)
        {
            // A silo or the database has failed, which takes many forms. An order is never sent again.
            return OutcomeOf(new StakingReply.Unknown(
                $"The cluster failed, and the transaction may have been sent: {exception.Message} "
                + "Read the validators and their payments before you try again."));
        }
    }
}
