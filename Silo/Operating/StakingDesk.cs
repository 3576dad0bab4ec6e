using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Validators;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.L1;

namespace Cloud.Silo.Operating;

/// <summary>The silo's end of <see cref="GrainHostedValidators"/>.</summary>
internal sealed class StakingDesk(HostedValidators hosted) : IStakingDesk
{
    public async Task<StakingReply> ExecuteAsync(StakingOrder order) => ReplyOf(await (order.Action switch
    {
        StakingAction.Register => hosted.RegisterAsync(RegistrationOf(order)),
        StakingAction.Exit => hosted.ExitAsync(order.Validator, order.Owner),
        StakingAction.ForceExit => hosted.ForceExitAsync(order.Validator, order.Owner),
        StakingAction.Withdraw => hosted.WithdrawAsync(order.Validator, order.Owner),
        StakingAction.ForceWithdraw => hosted.ForceWithdrawAsync(order.Validator, order.Owner),
        _ => throw new InvalidOperationException($"Unknown action {order.Action}."),
    }).ConfigureAwait(false));

    private static HostedRegistration RegistrationOf(StakingOrder order) => new(
        order.Owner,
        order.LimitWei is { } limit ? UInt256.Parse(limit) : (UInt256?)null,
        order.Keystore,
        order.Password,
        order.Withdrawer)
    {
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
