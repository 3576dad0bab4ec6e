using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Signing;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Alarms;

namespace Cloud.Grains.Batches;

/// <summary>A member's word that a batch is stored: first its silo's disk, then its ledger, and only then its keys. In the turns of its grain.</summary>
internal sealed class BatchSigner(SiloContext silo, SiloBatches batches, SigningLedger ledger, IValidatorSigner key)
{
    private static readonly AlarmKind BlsKeyMissing = new(
        "bls-key-missing", AlarmSeverity.Degraded, "Check the validator's signer and the data folder's keys.json.");

    private BlsSecret? _secret;

    internal async Task<BatchSignature> SignAsync(BatchProposal proposal)
    {
        if (await batches.Intake.StoreAsync(proposal) is { } refusal)
        {
            return BatchSignature.Of(refusal);
        }

        Statement statement = proposal.Header.Statement;
        TypedMessage message = silo.Rollup.Domains.MessageOf(statement);
        return await ledger.SignAsync(statement.Duty, message) switch
        {
            LedgerOutcome.Signed signed => new BatchSignature(signed.Signature.ToArray(), batches.Validator.Bls.Has(key.Address) ? await ShareOfAsync(message) : []),
            LedgerOutcome.Refused refused => BatchSignature.Of(new BatchRefusal(BatchFault.Conflicting, refused.Message)),
            LedgerOutcome.Failed failed => BatchSignature.Of(new BatchRefusal(BatchFault.NotReady, failed.Message)),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    /// <summary>Without a share the batch gets a certificate of ECDSA signatures.</summary>
    private async ValueTask<byte[]> ShareOfAsync(TypedMessage message)
    {
        try
        {
            _secret ??= await key.GetBlsSecretAsync(silo.Rollup.Context, silo.Stopped);
            silo.Alarms.Clear(BlsKeyMissing, key.Address.ToString());
            return _secret.Sign(message.Digest);
        }
        catch (IOException exception)
        {
            silo.Alarms.Raise(BlsKeyMissing, exception.Message, key.Address.ToString());
            return [];
        }
    }
}
