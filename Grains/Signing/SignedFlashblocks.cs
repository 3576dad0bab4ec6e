using System.Runtime.CompilerServices;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Grains.Signing;

/// <summary>The flashblocks that a key has signed without a term, in a cluster of format 3.</summary>
/// <remarks>The newest are in the ledger's record, and the others on a shelf. None is added any more.</remarks>
internal sealed class SignedFlashblocks(
    IPersistentState<LedgerState> ledger, IPersistentState<FlashblockShelf> shelf, SigningDomains domains)
{
    private readonly ConditionalWeakTable<byte[], FlashblockPayload> _decoded = [];

    private IEnumerable<byte[]> Stored => (shelf.State?.Flashblocks ?? []).Concat(ledger.State?.Flashblocks ?? []);

    /// <summary>Those of the ledger that its next record still has to hold.</summary>
    internal List<byte[]> From(ulong watermark) =>
        ledger.State?.Flashblocks.FindAll(encoded => Read(encoded).Slot >= watermark) ?? [];

    internal IEnumerable<FlashblockPayload> Of(ulong slot) => Stored.Select(Read).Where(one => one.Slot == slot);

    /// <summary>The digest that was signed at a position; null if it is not kept.</summary>
    internal Hash256? FindRoot(Duty duty) =>
        Of(duty.Slot).FirstOrDefault(kept => kept.Statement.Duty == duty) is { } found
            ? domains.Digest(found.Statement)
            : null;

    private FlashblockPayload Read(byte[] stored) => _decoded.GetValue(stored, static encoded =>
        FlashblockPayload.Decode(encoded) is Decoded<FlashblockPayload>.Ok ok
            ? ok.Value
            : throw new InvalidDataException("The stored signing ledger holds what is no flashblock."));
}
