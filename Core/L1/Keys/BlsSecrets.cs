using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.L1.Keys;

/// <summary>Derives a validator's BLS secret, so that it is the same at each start.</summary>
/// <remarks>
/// The seed is the validator's own signature where its signer is deterministic (RFC 6979). A key vault may give
/// another signature each time. Then the seed is a signature of a local key of the data folder.
/// </remarks>
/// <param name="context">The rollup.</param>
/// <param name="local">A key of the data folder.</param>
public sealed class BlsSecrets(SigningContext context, IL1Signer local)
{
    /// <summary>Makes the BLS key of a validator, for the genesis file.</summary>
    /// <param name="validator">The validator's key.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The public key with its proofs.</returns>
    /// <exception cref="IOException">A signer refuses, or does not answer.</exception>
    public async Task<BlsKey> CreateAsync(IL1Signer validator, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(validator);
        BlsSecret first = await OwnAsync(validator, cancellationToken).ConfigureAwait(false);
        BlsSecret second = await OwnAsync(validator, cancellationToken).ConfigureAwait(false);
        BlsSecret secret = first.PublicKey == second.PublicKey
            ? first
            : await LocalAsync(validator.Address, cancellationToken).ConfigureAwait(false);
        TypedMessage consent = BlsKey.MessageOf(context, secret.PublicKey);
        Signature signature = await SignAsync(validator, consent, cancellationToken).ConfigureAwait(false);
        return new BlsKey(context, validator.Address, secret.PublicKey, secret.ProvePossession(), signature);
    }

    /// <summary>Finds the secret of a validator's BLS key.</summary>
    /// <param name="validator">The validator's key.</param>
    /// <param name="publicKey">Its BLS key in the genesis file.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The secret.</returns>
    /// <exception cref="IOException">A signer refuses or does not answer, or no seed gives that key.</exception>
    public async Task<BlsSecret> FindAsync(
        IL1Signer validator, Bytes publicKey, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(validator);
        BlsSecret secret = await LocalAsync(validator.Address, cancellationToken).ConfigureAwait(false);
        if (secret.PublicKey != publicKey)
        {
            secret = await OwnAsync(validator, cancellationToken).ConfigureAwait(false);
        }

        return secret.PublicKey == publicKey ? secret : throw new IOException(
            $"Neither the signer of validator {validator.Address} nor the data folder's keys give its BLS key. "
            + "Use the signer and the keys.json that the rollup was deployed with.");
    }

    private Task<BlsSecret> OwnAsync(IL1Signer validator, CancellationToken cancellationToken) =>
        DeriveAsync(validator, BlsSecret.SeedMessage(context), cancellationToken);

    /// <summary>An address is no BLS key, so nobody else has a reason to ask for this signature.</summary>
    private Task<BlsSecret> LocalAsync(Address validator, CancellationToken cancellationToken) =>
        DeriveAsync(local, BlsKey.MessageOf(context, Address.AsSpan(in validator).ToArray()), cancellationToken);

    private static async Task<BlsSecret> DeriveAsync(
        IL1Signer key, TypedMessage message, CancellationToken cancellationToken) =>
        new(await SignAsync(key, message, cancellationToken).ConfigureAwait(false));

    private static async Task<Signature> SignAsync(
        IL1Signer key, TypedMessage message, CancellationToken cancellationToken)
    {
        SigningOutcome outcome = await key.SignAsync(message.ToEnvelope(), cancellationToken).ConfigureAwait(false);
        return outcome is SigningOutcome.Signed signed
            ? signed.Signature
            : throw new IOException(((SigningOutcome.Failed)outcome).Message);
    }
}
