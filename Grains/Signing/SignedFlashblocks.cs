using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Grains.Signing;

/// <summary>The flashblocks that an earlier release kept in a key's ledger and on its shelf, without a term.</summary>
/// <remarks>A slot that was under way at the upgrade goes on with them.</remarks>
internal sealed class SignedFlashblocks(
    IPersistentState<LedgerState> ledger, IPersistentState<FlashblockShelf> shelf, SigningDomains domains)
{
    private List<FlashblockPayload> All => field ??=
        [.. (shelf.State?.Flashblocks ?? []).Concat(ledger.State?.Flashblocks ?? []).Select(Read)];

    /// <summary>Those of the ledger that its next record still has to hold.</summary>
    internal List<byte[]> From(ulong watermark) =>
        ledger.State?.Flashblocks.FindAll(encoded => Read(encoded).Slot >= watermark) ?? [];

    internal IEnumerable<FlashblockPayload> Of(ulong slot) => All.Where(flashblock => flashblock.Slot == slot);

    /// <summary>The digest that was signed at a position; null if it is not kept.</summary>
    internal Hash256? FindRoot(Duty duty) =>
        All.Find(kept => kept.Statement.Duty == duty) is { } found ? domains.Digest(found.Statement) : null;

    private static FlashblockPayload Read(byte[] encoded) =>
        FlashblockPayload.Decode(encoded) is Decoded<FlashblockPayload>.Ok ok
            ? ok.Value
            : throw new InvalidDataException("The stored signing ledger holds what is no flashblock.");
}
