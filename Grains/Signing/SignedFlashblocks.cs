using System.Runtime.CompilerServices;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;

namespace Cloud.Grains.Signing;

/// <summary>The flashblocks that a key has signed without a term, before its cluster has begun to keep logs.</summary>
/// <remarks>
/// The newest are in the ledger's record, and the others on a shelf. The shelf is written before the record leaves
/// anything out, and read after it, so a reader of both has all.
/// </remarks>
internal sealed class SignedFlashblocks(
    IPersistentState<LedgerState> ledger, IPersistentState<FlashblockShelf> shelf, SigningDomains domains)
{
    private const int MaxInRecord = 16;

    private readonly ConditionalWeakTable<byte[], FlashblockPayload> _decoded = [];

    /// <summary>Whether the record has so many that they should move to the shelf.</summary>
    internal bool IsLong => ledger.State?.Flashblocks.Count >= MaxInRecord;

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

    /// <summary>Stores the flashblocks of the newest chunk and of the one below, which may not be sealed.</summary>
    internal Task ShelveAsync()
    {
        shelf.State = new FlashblockShelf
        {
            Flashblocks =
            [
                .. Stored.DistinctBy(encoded => Read(encoded).Hash)
                    .GroupBy(encoded => (Read(encoded).Slot, Read(encoded).Chunk))
                    .OrderBy(static chunk => chunk.Key)
                    .TakeLast(2)
                    .SelectMany(static chunk => chunk),
            ],
        };
        return shelf.WriteStateAsync();
    }

    private FlashblockPayload Read(byte[] stored) => _decoded.GetValue(stored, static encoded =>
        FlashblockPayload.Decode(encoded) is Decoded<FlashblockPayload>.Ok ok
            ? ok.Value
            : throw new InvalidDataException("The stored signing ledger holds what is no flashblock."));
}
