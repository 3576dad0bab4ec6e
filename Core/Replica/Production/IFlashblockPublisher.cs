using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Replica.Production;

/// <summary>What a producer does with its flashblocks: the ledger's signature before, the stream after.</summary>
public interface IFlashblockPublisher
{
    /// <summary>Whether the journal must have a payload before <see cref="SignAsync"/> is asked for it.</summary>
    /// <remarks>
    /// It need not if signing stores the payload, or if a signature exists only in this process until it is emitted.
    /// </remarks>
    bool NeedsIntent => true;

    /// <summary>Signs a flashblock through the ledger.</summary>
    /// <param name="payload">The flashblock.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The signature, its duty durable in the ledger; null where the ledger refuses.</returns>
    ValueTask<Signature?> SignAsync(FlashblockPayload payload, CancellationToken cancellationToken);

    /// <summary>Sends a flashblock out. It is in the node's journal.</summary>
    /// <param name="flashblock">The flashblock.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>When it is on its way; delivery is not waited for.</returns>
    ValueTask EmitAsync(Flashblock flashblock, CancellationToken cancellationToken);
}
