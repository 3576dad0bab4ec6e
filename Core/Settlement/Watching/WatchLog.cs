using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.L1Events;
using Cloud.Storage.Records;

using Changes = System.Collections.Generic.List<(byte[] Key, byte[]? Value)>;

namespace Cloud.Settlement.Watching;

/// <summary>What a watcher has read of L1, on disk. Not thread-safe.</summary>
/// <remarks>
/// It keeps every block with logs of the rollup contract, and the other blocks while a reorganisation can reach them.
/// Snapshots of the contract's state bound the replay that a reader needs to start anywhere. Every read throws a
/// <see cref="Storage.StorageException"/> for a record that is damaged or missing.
/// </remarks>
internal sealed class WatchLog(RecordStore store, WatcherOptions options)
{
    private const byte Heads = 1;
    internal const byte Blocks = 2;
    private const byte Snapshots = 3;
    private const byte Orphans = 5;
    private const byte CheckpointHeights = 6;
    private const byte BlockHeights = 7;
    internal const byte Bookmarks = 9;
    private const byte ProofHeights = 10;
    internal const byte Postings = 15;

    // They may be from an archive, so they must never be taken for those of a block above the origin.
    internal const byte EarlierPostings = 16;

    /// <summary>The most records that one read loads.</summary>
    private const int Page = 1024;

    /// <summary>A replay ends with the block that passes so many stored bytes.</summary>
    private const int PageBytes = 8 << 20;

    private static readonly byte[] OriginKey = RecordKey.Of(Heads, 1);
    private static readonly byte[] GapKey = RecordKey.Of(Heads, 2);

    private ulong _ordinal;
    private ((L1BlockRef?, ulong, int) Of, RollupState State)? _final;

    /// <summary>The messages from L1. Any thread may read them.</summary>
    public StoredInbox Deposits { get; } = new(store);

    /// <summary>How far L1 was read; null while nothing is stored.</summary>
    public WatchPlace? Place { get; private set; }

    /// <summary>The point before the deployment.</summary>
    public LogPoint Genesis { get; } = new(0, RollupState.Genesis(options.GenesisHash), 0);

    /// <summary>The point at which the log begins; null if it has everything since the deployment.</summary>
    public LogPoint? Origin { get; private set; }

    /// <summary>What is still to be read below <see cref="Origin"/>; null for nothing.</summary>
    /// <remarks>The blocks below the origin have no ordinals and no snapshots, so no reader can start there.</remarks>
    public LogGap? Gap { get; private set; }

    /// <summary>Grows when stored blocks change in place, so that readers must restore their points.</summary>
    public int Revision { get; private set; }

    /// <summary>The point before the first block.</summary>
    public LogPoint Start => Origin ?? Genesis;

    /// <summary>Whether a reader needs blocks from before <see cref="Origin"/>.</summary>
    public bool BeginsTooLate => Origin?.Next > options.FirstBlock;

    /// <summary>Reads the stored place. Records of another rollup are deleted.</summary>
    public void Load()
    {
        ReadPlace();
        if (Place is null)
        {
            Clear();
        }
    }

    /// <summary>Reads the stored place, and writes nothing.</summary>
    public void ReadPlace()
    {
        (Place, _ordinal) = store.Find(RecordKey.Of(Heads, 0)) is not { } head ? default
            : RecordFields.Decode<(WatchPlace?, ulong)>(head, reader =>
                reader.ReadAddress() != options.Rollup || reader.ReadHash() != options.GenesisHash
                || reader.ReadUInt64() != options.DeploymentBlock
                    ? default
                    : (new WatchPlace(
                        reader.ReadRef(), reader.ReadRef(), reader.ReadBoolean() ? reader.ReadRef() : null),
                        reader.ReadUInt64()));
        Origin = Place is not null && store.Find(OriginKey) is { } origin
            ? WatchCodec.DecodePoint(origin, Deposits.Fill)
            : null;
        SetGap(Origin is not null && store.Find(GapKey) is { } gap
            ? RecordFields.Decode(gap, static reader => new LogGap(reader.ReadUInt64(), reader.ReadUInt64()))
            : null);
    }

    public void Clear()
    {
        store.Write([], clearsFirst: true);
        (Place, Origin, Gap, _ordinal, _final) = (null, null, null, 0, null);
    }

    /// <summary>Lets an empty log begin after the deployment. It counts once steps are appended.</summary>
    public void Begin(LogPoint origin)
    {
        Inbox inbox = origin.State.Inbox;
        store.Write([(OriginKey, WatchCodec.Encode(origin)), .. MessagesOf(inbox, inbox.Forgotten)]);
        Origin = origin;
        SetGap(null);
    }

    /// <summary>Stores the top of the <see cref="Gap"/> in one commit.</summary>
    /// <param name="part">Its blocks with logs, and their postings.</param>
    /// <param name="stayed">The checkpoints in them that the contract had not removed at the origin.</param>
    /// <param name="rest">What is left of the gap.</param>
    public void Prepend(LogPart part, List<PostedCheckpoint> stayed, LogGap rest)
    {
        // An earlier reading of the range may have stored blocks that never were.
        Changes changes = [.. store.Read(Blocks, part.From, part.End - 1, int.MaxValue)
            .Select(static stale => (RecordKey.Of(Blocks, stale.Number), (byte[]?)null))];
        changes.AddRange(ChangesOf(EarlierPostings, part.Postings));
        foreach (LoggedBlock block in part.Blocks)
        {
            changes.Add((RecordKey.Of(Blocks, block.Header.Number), WatchCodec.Encode(block)));
            changes.AddRange(IndexesOf(block));

            // Nothing has checked these messages, so they give only names for lookups.
            changes.AddRange(block.Logs.SelectMany(log => RollupEvent.Read(log) is RollupEvent.DepositQueued queued
                ? StoredInbox.AliasOf(RollupState.MessageOf(queued, block.Header, log), queued.InHash)
                : []));
        }

        // A number may have been posted again after the origin.
        changes.AddRange(stayed.Where(posted => !(FindCheckpoint(posted.Number)?.Block.Number >= Start.Next))
            .Select(IndexOf));
        changes.Add((GapKey, RecordFields.Encode(writer =>
        {
            writer.Write(rest.Below);
            writer.Write(rest.Checkpoint);
        })));
        store.Write(changes);
        SetGap(rest);
    }

    /// <summary>Has everything below the origin read again. What is stored is replaced then.</summary>
    public void ReopenGap()
    {
        store.Write([(GapKey, null)]);
        SetGap(null);
    }

    /// <summary>Stores the steps of one poll in one commit. A reorganisation is the first of them.</summary>
    public void Append(ImmutableArray<WatchStep> steps, IEnumerable<PostingRecord> postings, WatchPlace place)
    {
        Changes changes = [];
        ulong ordinal = _ordinal;
        ulong newest = Place?.Position.Number ?? 0;
        foreach (WatchStep step in steps)
        {
            if (step is WatchStep.Reorged reorged)
            {
                ordinal -= Rewind(reorged.Ancestor, changes);
            }
            else if (step is WatchStep.Added { Block: var block })
            {
                ordinal += block.Events.IsEmpty ? 0UL : 1UL;
                Add(block, ordinal, place, changes);
            }
        }

        if (Place is { } before && before.Base.Number < place.Base.Number)
        {
            changes.AddRange(ReadBlocks(before.Base.Number + 1, Math.Min(newest, place.Base.Number))
                .Where(block => block.Logs.IsEmpty && !IsReplaced(block))
                .Select(static block => (RecordKey.Of(Blocks, block.Header.Number), (byte[]?)null)));
        }

        changes.AddRange(ChangesOf(Postings, postings));
        changes.Add((RecordKey.Of(Heads, 0), EncodeHead(place, ordinal)));
        store.Write(changes);
        (Place, _ordinal) = (place, ordinal);

        bool IsReplaced(LoggedBlock block) =>
            steps is [WatchStep.Reorged reorged, ..] && block.Header.Number > reorged.Ancestor.Number;
    }

    /// <summary>Removes the events of the revoked proofs above a checkpoint, in one commit.</summary>
    /// <returns>False if the log begins after the first of them.</returns>
    public bool TryRevoke(Revocations revoked, ulong kept)
    {
        if (Start.State.Proven.Number > kept || Place is not { } place || FindProof(kept + 1) is not { } first)
        {
            return false;
        }

        Changes changes = [];
        ulong emptied = 0;
        foreach ((L1Block header, ImmutableArray<L1Log> all, ulong ordinal) in ReadBlocks(first.Number, ulong.MaxValue))
        {
            ImmutableArray<L1Log> logs = revoked.RemoveFrom(all);
            emptied += logs.IsEmpty && !all.IsEmpty ? 1UL : 0;
            LoggedBlock block = new(header, logs, ordinal - emptied);
            changes.Add((RecordKey.Of(Blocks, header.Number), WatchCodec.Encode(block)));
            changes.Add((RecordKey.Of(Snapshots, header.Number), null));
        }

        changes.Add((RecordKey.Of(Heads, 0), EncodeHead(place, _ordinal - emptied)));
        store.Write(changes);
        (_ordinal, Revision) = (_ordinal - emptied, Revision + 1);
        return true;
    }

    /// <summary>Restores the contract's state after a block that is not above the stored place.</summary>
    public LogPoint Restore(ulong height)
    {
        LogPoint point = store.ReadBelow(Snapshots, height + 1, 1) is [var snapshot]
            ? WatchCodec.DecodePoint(snapshot.Value, Deposits.Fill)
            : Start;
        while (point.Next <= height)
        {
            point = Replay(point, height).After;
        }

        return point;
    }

    /// <summary>The same for a final block, of which a rebuild asks once for each removed checkpoint.</summary>
    public RollupState RestoreFinal(ulong height)
    {
        _final = _final is { } known && known.Of == (Place?.Finalized, height, Revision)
            ? known
            : ((Place?.Finalized, height, Revision), Restore(height).State);
        return _final.Value.State;
    }

    /// <summary>Applies the next blocks, one page at most, up to a height that is not above the stored place.</summary>
    public (List<WatchedBlock> Blocks, LogPoint After) Replay(LogPoint point, ulong last)
    {
        List<WatchedBlock> blocks = [];
        IReadOnlyList<(ulong Number, byte[] Value)> page = store.Read(Blocks, point.Next, last, Page, PageBytes);
        foreach ((_, byte[] value) in page)
        {
            (L1Block header, ImmutableArray<L1Log> logs, ulong ordinal) = WatchCodec.DecodeBlock(value);
            (WatchedBlock block, string? fault) =
                WatchedBlock.Of(header, logs, point.State, options.EpochSlots, Deposits);
            if (fault is not null || ordinal != point.Ordinal + (logs.IsEmpty ? 0UL : 1UL))
            {
                throw store.Damaged($"A stored L1 block before block {header.Number} is missing.");
            }

            blocks.Add(block);
            point = new LogPoint(header.Number + 1, block.After, ordinal);
        }

        if (blocks.Count == Page || page.Sum(static one => (long)one.Value.Length) >= PageBytes)
        {
            return (blocks, point);
        }

        return last == Place?.Position.Number && point.Ordinal != _ordinal
            ? throw store.Damaged($"A stored L1 block from block {point.Next} on is missing.")
            : (blocks, point with { Next = Math.Max(point.Next, last + 1) });
    }

    /// <summary>The contract after the base of the stored place, and each block above it.</summary>
    public (RollupState Base, List<WatchedBlock> Blocks) RestoreNewest(WatchPlace place)
    {
        LogPoint start = Restore(place.Base.Number);
        List<WatchedBlock> blocks = [];
        for (LogPoint point = start; point.Next <= place.Position.Number;)
        {
            (List<WatchedBlock> page, point) = Replay(point, place.Position.Number);
            blocks.AddRange(page);
        }

        return (ulong)blocks.Count == place.Position.Number - place.Base.Number
            ? (start.State, blocks)
            : throw store.Damaged($"A stored L1 block after block {place.Base.Number} is missing.");
    }

    /// <summary>Where a block's branch leaves the stored chain; null unless the block is known to be off it.</summary>
    public L1BlockRef? FindAncestor(L1BlockRef block)
    {
        L1BlockRef at = block;
        while (store.Find(RecordKey.Of(Orphans, at.Hash)) is { } ancestor)
        {
            at = RecordFields.Decode(ancestor, WatchCodec.ReadRef);
        }

        // A branch that was never read here: only its last block is known to differ.
        if (at.Number > 0 && FindBlock(at.Number) is { Header: var other } && other.Hash != at.Hash)
        {
            at = new L1BlockRef(at.Number - 1, other.ParentHash);
        }

        return at == block ? null : at;
    }

    public LoggedBlock? FindBlock(ulong height) =>
        store.Find(RecordKey.Of(Blocks, height)) is { } value ? WatchCodec.DecodeBlock(value) : null;

    /// <summary>A block with logs of the contract.</summary>
    public LoggedBlock? FindBlock(Hash256 hash) =>
        FindIndexed(RecordKey.Of(BlockHeights, hash)) is { } block && block.Header.Hash == hash ? block : null;

    /// <summary>The checkpoint that was posted last under a number, also after the contract has forgotten it.</summary>
    public PostedCheckpoint? FindCheckpoint(ulong number) =>
        FindIndexed(RecordKey.Of(CheckpointHeights, number)) is { } block
            ? PostedCheckpoint.In(block.Header, block.Logs).LastOrDefault(posted => posted.Number == number)
            : null;

    /// <summary>The block with the proof that covers a checkpoint.</summary>
    public L1BlockRef? FindProof(ulong number)
    {
        // The first entry is the one, unless a reorganisation has removed its proof.
        for (ulong first = number; store.Read(ProofHeights, first, ulong.MaxValue, 1) is [var entry];)
        {
            first = entry.Number + 1;
            if (FindBlock(HeightIn(entry.Value)) is { } block && block.Logs.Select(RollupEvent.Read)
                .OfType<RollupEvent.EpochProven>().FirstOrDefault(proof => proof.To == entry.Number) is { } found)
            {
                return found.From <= number ? new L1BlockRef(block.Header.Number, block.Header.Hash) : null;
            }
        }

        return null;
    }

    public IEnumerable<LoggedBlock> ReadBlocks(ulong first, ulong last, int limit = int.MaxValue) =>
        store.Read(Blocks, first, last, limit).Select(static found => WatchCodec.DecodeBlock(found.Value));

    /// <summary>Null unless the whole record is stored. An archive can forge that of a removed checkpoint.</summary>
    public PostingRecord? FindPosting(PostedCheckpoint posted)
    {
        Hash256 id = PostingRecord.IdOf(posted);
        byte[]? value = store.Find(RecordKey.Of(Postings, id))
            ?? (posted.Block.Number < Start.Next ? store.Find(RecordKey.Of(EarlierPostings, id)) : null);
        return value is not null && WatchCodec.DecodePosting(value) is var found && found.Fits(posted) ? found : null;
    }

    public void Add(params IEnumerable<PostingRecord> postings) => store.Write([.. ChangesOf(Postings, postings)]);

    public byte[]? FindBookmark(Hash256 name) => store.Find(RecordKey.Of(Bookmarks, name));

    /// <summary>Stores a reader's own record, or deletes it for null.</summary>
    public void SetBookmark(Hash256 name, byte[]? value) => store.Write([(RecordKey.Of(Bookmarks, name), value)]);

    private static ulong HeightIn(byte[] value) => RecordFields.Decode(value, static reader => reader.ReadUInt64());

    private static IEnumerable<(byte[] Key, byte[]? Value)> ChangesOf(byte table, IEnumerable<PostingRecord> all) =>
        all.Select(posting => (RecordKey.Of(table, posting.Id), (byte[]?)WatchCodec.Encode(posting)));

    private static byte[] EncodeHeight(ulong height) => RecordFields.Encode(writer => writer.Write(height));

    private static (byte[] Key, byte[]? Value) IndexOf(PostedCheckpoint posted) =>
        (RecordKey.Of(CheckpointHeights, posted.Number), EncodeHeight(posted.Block.Number));

    /// <summary>The entries that lead to a block from its hash, and from its proofs.</summary>
    private static IEnumerable<(byte[] Key, byte[]? Value)> IndexesOf(LoggedBlock block) =>
        block.Logs.Select(RollupEvent.Read).OfType<RollupEvent.EpochProven>()
            .Select(static proof => RecordKey.Of(ProofHeights, proof.To))
            .Append(RecordKey.Of(BlockHeights, block.Header.Hash))
            .Select(key => (key, (byte[]?)EncodeHeight(block.Header.Number)));

    private static IEnumerable<(byte[] Key, byte[]? Value)> MessagesOf(Inbox inbox, ulong after)
    {
        for (ulong index = after + 1; index <= inbox.Count; index++)
        {
            foreach ((byte[] Key, byte[]? Value) record in StoredInbox.RecordsOf(inbox[index], inbox.HashAt(index)))
            {
                yield return record;
            }
        }
    }

    private void Add(WatchedBlock block, ulong ordinal, WatchPlace place, Changes changes)
    {
        L1Block header = block.Header;
        changes.Add((RecordKey.Of(Orphans, header.Hash), null));
        if (block.Events.IsEmpty && header.Number <= place.Base.Number)
        {
            return;
        }

        LoggedBlock logged = new(header, [.. block.Events.Select(static found => found.Log)], ordinal);
        changes.Add((RecordKey.Of(Blocks, header.Number), WatchCodec.Encode(logged)));
        if (block.Events.IsEmpty)
        {
            return;
        }

        // A reorganisation leaves these indexes as they are. Readers check what they lead to.
        changes.AddRange(IndexesOf(logged));
        changes.AddRange(PostedCheckpoint.In(header, logged.Logs).Select(IndexOf));
        changes.AddRange(MessagesOf(block.After.Inbox, block.Before.Inbox.Count));
        if (ordinal % options.SnapshotInterval == 0)
        {
            LogPoint point = new(header.Number + 1, block.After, ordinal);
            changes.Add((RecordKey.Of(Snapshots, header.Number), WatchCodec.Encode(point)));
        }
    }

    /// <summary>Removes the blocks above an ancestor, and returns how many of them had logs.</summary>
    private ulong Rewind(L1BlockRef ancestor, Changes changes)
    {
        ulong withLogs = 0;
        byte[] way = RecordFields.Encode(writer => writer.WriteRef(ancestor));
        foreach ((L1Block header, ImmutableArray<L1Log> logs, _) in ReadBlocks(ancestor.Number + 1, ulong.MaxValue))
        {
            // A reader that is not running now may have stopped at this block.
            changes.Add((RecordKey.Of(Orphans, header.Hash), way));
            changes.Add((RecordKey.Of(Blocks, header.Number), null));
            changes.Add((RecordKey.Of(Snapshots, header.Number), null));
            withLogs += logs.IsEmpty ? 0UL : 1UL;
        }

        return withLogs;
    }

    /// <param name="stored">The stored gap; null if nothing below the origin was read.</param>
    private void SetGap(LogGap? stored) => Gap = Origin is null || stored?.Below == 0
        ? null
        : stored ?? new LogGap(Origin.Next, Origin.State.Pending.Number);

    private LoggedBlock? FindIndexed(byte[] key) => store.Find(key) is { } height ? FindBlock(HeightIn(height)) : null;

    private byte[] EncodeHead(WatchPlace place, ulong ordinal) => RecordFields.Encode(writer =>
    {
        writer.WriteAddress(options.Rollup);
        writer.WriteHash(options.GenesisHash);
        writer.Write(options.DeploymentBlock);
        writer.WriteRef(place.Position);
        writer.WriteRef(place.Base);
        writer.Write(place.Finalized is not null);
        if (place.Finalized is { } finalized)
        {
            writer.WriteRef(finalized);
        }

        writer.Write(ordinal);
    });
}
