using System.Collections.Immutable;
using Cloud.Consensus.Signing;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Keys;

/// <summary>A validator's key, wherever it is. Its ledger decides what it signs, before any signer is asked.</summary>
/// <param name="key">Signs.</param>
/// <param name="local">A key of the data folder, see <see cref="BlsSecrets"/>.</param>
/// <param name="blsKeys">The BLS keys of the genesis file.</param>
internal sealed class ValidatorKey(IL1Signer key, IL1Signer local, ImmutableArray<BlsKey> blsKeys) : IValidatorSigner
{
    /// <summary>The key itself, for messages to L1 that no ledger guards.</summary>
    public IL1Signer Signer => key;

    /// <inheritdoc/>
    public Address Address => key.Address;

    /// <inheritdoc/>
    public bool IsInProcess => key is LocalSigner;

    /// <inheritdoc/>
    /// <exception cref="IOException">The signer refuses, or does not answer.</exception>
    public async ValueTask<Signature> SignAsync(Duty duty, TypedMessage message, CancellationToken cancellationToken = default) =>
        await key.SignAsync(message.ToEnvelope(), cancellationToken).ConfigureAwait(false) switch
        {
            SigningOutcome.Signed signed => signed.Signature,
            SigningOutcome.Failed failed => throw new IOException(failed.Message),
            _ => throw new InvalidOperationException("An outcome of an unknown kind."),
        };

    /// <inheritdoc/>
    /// <exception cref="IOException">The signer fails, or no key here gives the validator's BLS key.</exception>
    public async ValueTask<BlsSecret> GetBlsSecretAsync(SigningContext context, CancellationToken cancellationToken = default)
    {
        Bytes publicKey = blsKeys.First(blsKey => blsKey.Validator == Address).PublicKey;
        return await new BlsSecrets(context, local).FindAsync(key, publicKey, cancellationToken).ConfigureAwait(false);
    }
}
