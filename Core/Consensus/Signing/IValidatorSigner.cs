using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Signing;

/// <summary>A validator's key. Whatever leaves the process is signed through the signing ledger.</summary>
public interface IValidatorSigner
{
    /// <summary>The key's address.</summary>
    Address Address { get; }

    /// <summary>Whether the key is in this process, so that a signature which is not used is known nowhere.</summary>
    bool IsInProcess => false;

    /// <summary>Signs a message.</summary>
    /// <param name="duty">What the message is about, for a signer that keeps records of its own.</param>
    /// <param name="message">The message.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The signature.</returns>
    ValueTask<Signature> SignAsync(Duty duty, TypedMessage message, CancellationToken cancellationToken = default);

    /// <summary>The secret of its BLS key. By default it comes from a signature that is the same each time.</summary>
    /// <param name="context">The rollup.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The secret.</returns>
    async ValueTask<BlsSecret> GetBlsSecretAsync(SigningContext context, CancellationToken cancellationToken = default) =>
        new(await SignAsync(default, BlsSecret.SeedMessage(context), cancellationToken));
}
