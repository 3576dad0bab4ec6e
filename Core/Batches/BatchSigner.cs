using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Batches;

/// <summary>
/// A member's word that a batch is stored: first its silo's disk, then its ledger, and only then its keys. In the turns
/// of its grain.
/// </summary>
internal sealed class BatchSigner(
    SiloBatches batches,
    ISigningLedger ledger,
    IValidatorSigner key,
    RollupSettings rollup,
    AlarmRegistry alarms,
    DutyScope scope)
{
    private static readonly AlarmKind BlsKeyMissing = new(
        "bls-key-missing", AlarmSeverity.Degraded, "Check the validator's signer and the data folder's keys.json.");

    private BlsSecret? _secret;

    internal async Task<BatchAnswer> SignAsync(BatchProposal proposal)
    {
        if (await batches.Intake.StoreAsync(proposal) is { } refusal)
        {
            return new BatchAnswer([], [], refusal);
        }

        Statement statement = proposal.Header.Statement;
        TypedMessage message = rollup.Domains.MessageOf(statement);
        return await ledger.SignAsync(statement.Duty, message) switch
        {
            LedgerOutcome.Signed signed =>
                new BatchAnswer(
                    signed.Signature.ToArray(),
                    batches.Validator.Bls.Has(key.Address) ? await ShareOfAsync(message) : []),
            LedgerOutcome.Refused refused =>
                new BatchAnswer([], [], new BatchRefusal(BatchFault.Conflicting, refused.Message)),
            LedgerOutcome.Failed failed =>
                new BatchAnswer([], [], new BatchRefusal(BatchFault.NotReady, failed.Message)),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    /// <summary>Without a share the batch gets a certificate of ECDSA signatures.</summary>
    private async ValueTask<byte[]> ShareOfAsync(TypedMessage message)
    {
        try
        {
            _secret ??= await key.GetBlsSecretAsync(rollup.Context, scope.Stopped);
            alarms.Clear(BlsKeyMissing, key.Address.ToString());
            return _secret.Sign(message.Digest);
        }
        catch (IOException exception)
        {
            alarms.Raise(BlsKeyMissing, $"{PublicCause.Of(exception)}.", key.Address.ToString(), exception: exception);
            return [];
        }
    }
}
