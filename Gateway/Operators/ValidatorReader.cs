using Cloud.Deployment.Validators;
using Cloud.Gateway.Status;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Gateway.Operators;

/// <summary>Reads from L1 what a validator's owner needs for its next step.</summary>
/// <param name="l1">L1.</param>
/// <param name="rollup">The rollup contract.</param>
/// <param name="payer">Who sends for the API; null in a cluster, where another process may do so.</param>
/// <param name="own">The validators that fail together with this node.</param>
internal sealed class ValidatorReader(
    IL1Client l1, Address rollup, Address? payer, Func<IReadOnlyCollection<Address>> own)
{
    // Each costs two calls to an endpoint that all rollups of a host share.
    private const ulong MaxValidators = 256;

    /// <summary>Whether a stake goes back to the payer if nobody is named, as on a development chain.</summary>
    internal bool MayLeaveStakeToPayer { get; init; }

    /// <summary>Gives a validator's document.</summary>
    /// <param name="validator">The validator.</param>
    /// <param name="mayPay">Whether the request's key may use the payer.</param>
    /// <param name="isHost">Whether that key has the scope host.</param>
    /// <param name="token">Gives up.</param>
    internal async Task<ValidatorDocument> DescribeAsync(
        RegisteredValidator validator, bool mayPay, bool isHost, CancellationToken token)
    {
        ValidatorDuties duties = new(validator, null);
        L1Failure? failure = null;
        try
        {
            if (validator.WithdrawableAt is not null)
            {
                duties = await ValidatorDuties.ReadAsync(l1, rollup, validator.Address, null, token);
            }
        }
        catch (L1Exception exception)
        {
            failure = exception.Failure;
        }

        validator = duties.Validator;
        bool isActive = validator.Status == RegistrationStatus.Active;
        bool hasLeft = validator.WithdrawableAt is not null;
        bool? isPayers = payer is null ? null : validator.Withdrawer == payer;
        bool? canSend = (mayPay && (isActive || hasLeft)) & (isPayers | (hasLeft && isHost));
        return ValidatorDocument.Of(validator) with
        {
            Text = failure is null ? duties.Describe() : validator.Describe(),
            MustSign = failure is null ? duties.MustSign : null,
            SignsUntil = duties.End,
            ExitCall = isActive ? new(rollup, RollupAbi.RequestExit(validator.Address)) : null,
            WithdrawCall = hasLeft ? new(rollup, RollupAbi.WithdrawStake(validator.Address)) : null,
            CanSend = canSend,
            Warnings = failure is not null ? [$"It is not known whether it must still sign: {failure.Message}"]
                : isActive ? await WarnOfExitAsync(token)
                : [],
        };
    }

    /// <summary>The stake that a registration pays, as a document; or a problem.</summary>
    internal async Task<object> ReadPriceAsync(CancellationToken token)
    {
        try
        {
            return await l1.ViewAsync(rollup, RollupAbi.RequiredStake, token) is { } stake
                ? new { StakeWei = stake }
                : Problems.NotReady("The stake is not known: the contract does not name it.");
        }
        catch (L1Exception exception)
        {
            return Problems.NotReady($"The stake is not known: {exception.Message}");
        }
    }

    internal Task<string[]> WarnOfSeatsAsync(Address added, CancellationToken token) =>
        SeatShare.WarnAsync(l1, rollup, [.. own(), added], [], token);

    /// <summary>The route rejects an exit below the floor, but the contract accepts it from a wallet.</summary>
    private async Task<string[]> WarnOfExitAsync(CancellationToken token)
    {
        try
        {
            L1Block head = await l1.GetHeadAsync(token);
            ValidatorSetSize size = await ValidatorSetSize.ReadAsync(l1, rollup, head.Number, MaxValidators, token);
            return size.HasSpare ? [] : ["Its exit can stop the chain. Register another validator first."];
        }
        catch (L1Exception exception)
        {
            return [$"It is not known whether its exit can stop the chain: {exception.Message}"];
        }
    }
}
