using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Validators;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;

namespace Cloud.Silo.Operating;

/// <summary>The silo's end of <see cref="GrainHostedValidators"/>.</summary>
internal sealed class StakingDesk(HostedValidators hosted, TimeProvider time) : IStakingDesk
{
    public async Task<StakingReply> ExecuteAsync(StakingOrder order)
    {
        StakingReply late = new StakingReply.NotSent("The order waited too long for earlier ones. Try again.");
        TimeSpan? left = order.Deadline - time.GetUtcNow();
        if (left <= TimeSpan.Zero)
        {
            return late;
        }

        using CancellationTokenSource deadline = new(left ?? Timeout.InfiniteTimeSpan, time);
        try
        {
            return ReplyOf(await RunAsync(order, deadline.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException exception) when (exception.CancellationToken == deadline.Token)
        {
            // The token is heeded only before anything is charged or sent.
            return late;
        }
    }

    private Task<HostedOutcome> RunAsync(StakingOrder order, CancellationToken token) => order.Action switch
    {
        StakingAction.Register => hosted.RegisterAsync(RegistrationOf(order), token),
        StakingAction.Exit => hosted.ExitAsync(order.Validator, order.Owner, token),
        StakingAction.ForceExit => hosted.ForceExitAsync(order.Validator, order.Owner, token),
        StakingAction.Withdraw => hosted.WithdrawAsync(order.Validator, order.Owner, token),
        StakingAction.ForceWithdraw => hosted.ForceWithdrawAsync(order.Validator, order.Owner, token),
        _ => throw new InvalidOperationException($"Unknown action {order.Action}."),
    };

    private static HostedRegistration RegistrationOf(StakingOrder order) => new(
        order.Owner,
        order.LimitWei is { } limit ? UInt256.Parse(limit) : (UInt256?)null,
        order.Keystore,
        order.Password,
        order.Withdrawer)
    {
        NewKey = order.NewKey.IsDefaultOrEmpty ? default(ReadOnlyMemory<byte>?) : order.NewKey.AsMemory(),
        Sponsors = [.. order.Sponsors.Select(sponsor => (sponsor.Id, UInt256.Parse(sponsor.LimitWei)))],
    };

    private static StakingReply ReplyOf(HostedOutcome outcome) => outcome switch
    {
        HostedOutcome.KeyRefused refused => new StakingReply.KeyRefused(refused.Why),
        HostedOutcome.TooDear dear =>
            new StakingReply.TooDear(dear.Cost.ToString(), dear.Stake.ToString(), dear.Limit.ToString()),
        HostedOutcome.Asked { Outcome: ValidatorOutcome.Done done } =>
            new StakingReply.Done(Of(done.Validator), Of(done.Receipt)),
        HostedOutcome.Asked { Outcome: ValidatorOutcome.Refused refused } =>
            new StakingReply.Refused((int)refused.Why, Of(refused.Validator), refused.Payer),
        HostedOutcome.Asked { Outcome: ValidatorOutcome.Unknown unknown } =>
            new StakingReply.Unknown(unknown.Failure.Message),
        HostedOutcome.Asked { Outcome: ValidatorOutcome.NotDone failed } => failed.Outcome switch
        {
            SenderOutcome.Reverted reverted => new StakingReply.Reverted(Of(reverted.Receipt)),
            SenderOutcome.NotMined slow => new StakingReply.NotMined(slow.Hash, slow.After),
            SenderOutcome.NotSent unsent => new StakingReply.NotSent(unsent.Message),
            _ => throw new InvalidOperationException($"Unknown outcome {failed.Outcome}."),
        },
        _ => throw new InvalidOperationException($"Unknown outcome {outcome}."),
    };

    private static StakingReply.Registration Of(RegisteredValidator found) =>
        new(found.Address, found.Withdrawer, found.Stake.ToString(), (int)found.Status, found.WithdrawableAt);

    private static StakingReply.Receipt Of(L1Receipt mined) => new(
        mined.TransactionHash, mined.BlockNumber, mined.BlockHash, mined.GasUsed, mined.EffectiveGasPrice.ToString());
}
