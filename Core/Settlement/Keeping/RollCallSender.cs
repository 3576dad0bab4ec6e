using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Keeping;

/// <summary>Sends the steps of a roll call (contracts/src/ValidatorModule.sol). Each is simulated first.</summary>
/// <param name="payer">Pays for gas; any key.</param>
/// <param name="client">L1.</param>
/// <param name="rollup">The rollup contract, which must have a roll call.</param>
/// <param name="chainId">The L2's chain id.</param>
public sealed class RollCallSender(L1Sender payer, IL1Client client, Address rollup, ulong chainId)
{
    private readonly ContractCaller _caller = new(payer, client, rollup);

    /// <summary>Reads the time in which a validator can answer a report.</summary>
    public async Task<TimeSpan> ReadWindowAsync(CancellationToken cancellationToken = default)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        UInt256 seconds = await views.ReadAsync(RollupAbi.Term((ulong)RollupTerm.AbsenceWindow)).ConfigureAwait(false);
        return TimeSpan.FromSeconds((ulong)UInt256.Min(seconds, uint.MaxValue));
    }

    /// <summary>Reports a validator absent, or with its own key answers such a report.</summary>
    /// <param name="validator">The validator.</param>
    /// <param name="key">Its own key for an answer, that of another active validator for a report.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<ContractCallOutcome> SignAsync(
        Address validator, IL1Signer key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        ulong epoch;
        try
        {
            epoch = await views.ReadAsync(RollupAbi.CurrentEpoch).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return new ContractCallOutcome.Delayed(exception.Message);
        }

        SigningOutcome outcome = await key
            .SignAsync(RollupDigests.RollCall(chainId, rollup, validator, epoch), cancellationToken)
            .ConfigureAwait(false);
        return outcome is SigningOutcome.Signed signed
            ? await _caller
                .SendAsync(RollCall(validator, epoch, CompactSignature.From(signed.Signature)), null, cancellationToken)
                .ConfigureAwait(false)
            : new ContractCallOutcome.Delayed(((SigningOutcome.Failed)outcome).Message);
    }

    /// <summary>Begins the exit of a validator that has not answered in time. It keeps its stake.</summary>
    public Task<ContractCallOutcome> RemoveAsync(Address validator, CancellationToken cancellationToken = default) =>
        _caller.SendAsync(RollupAbi.RemoveAbsent(validator), null, cancellationToken);

    /// <summary>Reports a validator with one witness after another, until the contract has enough.</summary>
    /// <param name="validator">The validator.</param>
    /// <param name="witnesses">Keys of other active validators, at least one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>A delay, or else the last report that was mined, or else the last refusal.</returns>
    internal async Task<ContractCallOutcome> ReportAsync(
        Address validator, IEnumerable<IL1Signer> witnesses, CancellationToken cancellationToken)
    {
        List<ContractCallOutcome> outcomes = [];
        foreach (IL1Signer witness in witnesses)
        {
            outcomes.Add(await SignAsync(validator, witness, cancellationToken).ConfigureAwait(false));
            if (outcomes[^1] is ContractCallOutcome.Delayed or ContractCallOutcome.Refused { Rule: "AlreadyReported" })
            {
                break;
            }
        }

        return outcomes.FindLast(static outcome => outcome is not ContractCallOutcome.Refused) ?? outcomes[^1];
    }

    internal static Bytes RollCall(Address validator, ulong epoch, CompactSignature signature) =>
        RollupAbi.RollCall(validator, epoch, signature.R, signature.Vs);
}
