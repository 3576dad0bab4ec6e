using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;

namespace Cloud.Grains.Signing;

/// <summary>Makes the entries that a ledger stores. From one write to the next one or two of some seventy change: the others are not made again. Not safe for several threads.</summary>
internal sealed class LedgerEntries
{
    private (SignedDuty Signed, LedgerEntry? Entry)[] _last = [];

    internal List<LedgerEntry> Of(IReadOnlyDictionary<Duty, Hash256?> signed)
    {
        if (_last.Length < signed.Count || _last.Length > 4 * signed.Count)
        {
            Array.Resize(ref _last, 2 * signed.Count);
        }

        List<LedgerEntry> entries = new(signed.Count);

        // Most writes change only the newest attestation of a flashblock. PostgreSQL then stores just the record's end.
        foreach ((Duty duty, Hash256? root) in signed.Where(static one => !ChangesOften(one))
            .Concat(signed.Where(ChangesOften).OrderBy(static one => one.Key)))
        {
            SignedDuty present = new(duty, root);
            ref (SignedDuty Signed, LedgerEntry? Entry) place = ref _last[entries.Count];
            if (place.Entry is null || place.Signed != present)
            {
                place = (present, LedgerEntry.Of(in present));
            }

            entries.Add(place.Entry);
        }

        return entries;
    }

    private static bool ChangesOften(KeyValuePair<Duty, Hash256?> signed) =>
        signed.Key.Kind == MessageKind.FlashblockAttestation;
}
