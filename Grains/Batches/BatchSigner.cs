using Cloud.Grains.Hosting;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Grains.Signing;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Grains.Batches;

/// <summary>A member's word that a batch is stored: first its silo's disk, then its ledger, and only then its keys. In the turns of its grain.</summary>
internal sealed class BatchSigner(SiloContext silo, SiloBatches batches, SigningLedger ledger, IValidatorSigner key)
{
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
            LedgerOutcome.Signed signed => new BatchSignature(signed.Signature.ToArray(), batches.Validator.Bls.Has(key.Address) ? (await SecretAsync()).Sign(message.Digest) : []),
            LedgerOutcome.Refused refused => BatchSignature.Of(new BatchRefusal(BatchFault.Conflicting, refused.Message)),
            LedgerOutcome.Failed failed => BatchSignature.Of(new BatchRefusal(BatchFault.NotReady, failed.Message)),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };
    }

    private async ValueTask<BlsSecret> SecretAsync() => _secret ??= new BlsSecret(await key.SignAsync(default, BlsSecret.SeedMessage(silo.Rollup.Context), silo.Stopped));
}
