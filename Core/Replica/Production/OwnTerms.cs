using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Journaling;

namespace Cloud.Replica.Production;

/// <summary>
/// The slots in which this journal is a key's slashing protection for flashblocks, and how far each has come. Called
/// in turns only.
/// </summary>
/// <remarks>A journal without the record of a term may lack what was signed in it, as after a repair.</remarks>
/// <param name="journal">The journal.</param>
/// <param name="file">Shows that the journal has lost its end; null for none.</param>
internal sealed class OwnTerms(NodeJournal journal, TermFile? file)
{
    // More than a ledger keeps of its terms.
    private const ulong SlotsKept = 8;

    private readonly SortedSet<(ulong Slot, Address Producer)> _begun = [];
    private readonly Dictionary<(ulong Slot, Address Producer), FlashblockMark> _newest = [];
    private NodeRecord.Term? _unshown;
    private ulong _slot;

    internal bool Has(ulong slot, Address producer) => _begun.Contains((slot, producer));

    /// <summary>Journals a term, or takes it from the journal.</summary>
    internal void Begin(NodeRecord.Term term)
    {
        journal.Record(term);
        _begun.Add((term.Slot, term.Producer));
        Note(term.Slot, term.Producer, term.Newest);
    }

    /// <summary>Notes a flashblock that the journal has, or is about to get.</summary>
    internal void Note(FlashblockPayload payload) => Note(payload.Slot, payload.Producer, FlashblockMark.Of(payload));

    /// <summary>Notes an own flashblock, unless another one may be signed at its position.</summary>
    internal bool TryClaim(FlashblockPayload payload)
    {
        FlashblockMark mark = FlashblockMark.Of(payload);
        if (Has(payload.Slot, payload.Producer)
            && _newest.TryGetValue((payload.Slot, payload.Producer), out FlashblockMark newest)
            && mark != newest && !mark.IsAfter(newest))
        {
            return false;
        }

        Note(payload);
        return true;
    }

    /// <summary>The present turn has journaled an own flashblock.</summary>
    internal void Journaled(FlashblockPayload payload)
    {
        if (Has(payload.Slot, payload.Producer) && !journal.IsReplaying)
        {
            _unshown = new NodeRecord.Term(default, payload.Slot, payload.Producer, FlashblockMark.Of(payload));
        }
    }

    /// <summary>The turn is durable, and its signatures are about to leave.</summary>
    internal void Show()
    {
        if (_unshown is { } newest)
        {
            _unshown = null;
            file?.Write(newest);
        }
    }

    /// <summary>Ends the terms whose flashblocks the journal has lost. Called once, after the replay.</summary>
    internal void EndIfCutShort(DateTimeOffset now)
    {
        if (file?.Read() is not { Newest: { } signed } last
            || (_newest.TryGetValue((last.Slot, last.Producer), out FlashblockMark known) && !signed.IsAfter(known)))
        {
            return;
        }

        foreach ((ulong slot, Address producer) in _begun.Where(term => term.Slot <= last.Slot).ToArray())
        {
            Begin(new NodeRecord.Term(now, slot, producer, FlashblockMark.End));
        }
    }

    /// <summary>Records that say all of it, for a journal that drops the flashblocks of abandoned chunks.</summary>
    internal IEnumerable<NodeRecord> ToRecords(DateTimeOffset now) => _begun.Select(term => new NodeRecord.Term(
        now, term.Slot, term.Producer, _newest.TryGetValue(term, out FlashblockMark newest) ? newest : null));

    private void Note(ulong slot, Address producer, FlashblockMark? mark)
    {
        if (mark is { } next
            && (!_newest.TryGetValue((slot, producer), out FlashblockMark newest) || next.IsAfter(newest)))
        {
            _newest[(slot, producer)] = next;
        }

        if (slot > _slot)
        {
            _slot = slot;
            _begun.RemoveWhere(IsOld);
            Array.ForEach([.. _newest.Keys.Where(IsOld)], old => _newest.Remove(old));
        }
    }

    private bool IsOld((ulong Slot, Address) term) => term.Slot + SlotsKept < _slot;
}
