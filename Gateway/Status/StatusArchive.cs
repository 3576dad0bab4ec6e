using Cloud.Storage;
using Cloud.Storage.Lmdb;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>The store of statuses, proofs and incidents. Thread-safe.</summary>
/// <remarks>
/// Writes are collected and committed together, since one event can break tens of thousands of promises. What a crash
/// loses comes again when the node replays its journal. Reads throw a <see cref="StorageException"/> for a
/// damaged record.
/// </remarks>
internal sealed class StatusArchive : IDisposable
{
    public const byte Reorgs = 2;
    public const byte Broken = 3;
    public const byte BrokenByTransaction = 4;
    public const byte Evidence = 5;
    public const byte EvidenceById = 6;

    /// <summary>What releases before the table of slots have stored of checkpointed blocks. Only read.</summary>
    public const byte Checkpoints = 7, Chunks = 8;

    /// <summary>Keys without values. No incident gets an id up to the highest of them.</summary>
    public const byte SpentIds = 9;

    public const byte Slots = 10;
    public const byte SlotsByHash = 11;
    public const byte Bodies = 12;

    /// <summary>By slot, when the finalized tip came there. The bodies up to it are deleted some time later.</summary>
    public const byte Finalizations = 13;
    public const byte Accepted = 14;

    /// <summary>The last event that the slots and the accepted transactions include.</summary>
    public const byte Saved = 15;

    private const byte Progress = 1;
    private const int Page = 64;
    private const int RecordsPerImport = 4096;

    /// <summary>After a crash the events of about this long are examined again.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    private static readonly LmdbOptions Options = new()
    {
        Format = "preconf-cloud status 1",
        MapSize = 1L << 26,
        MaxDatabases = 2,
        Remedy = StorageRemedy.Salvage,
    };

    private readonly Lock _gate = new();
    private readonly RecordStore _store;
    private readonly string? _temporary;
    private readonly Dictionary<string, (byte[] Key, byte[]? Value)> _pending = [];
    private StatusProgress _handled;
    private StatusProgress _stored;

    /// <summary>Opens a folder, and creates it if it is missing. Null is for a temporary one.</summary>
    public StatusArchive(string? folder)
    {
        folder ??= _temporary = Directory.CreateTempSubdirectory("preconf-status-").FullName;
        _store = RecordStore.Open(folder, Options);
        try
        {
            Before = _handled = _stored =
                _store.Find(RecordKey.Of(Progress, 0)) is { } value ? StatusProgress.Decode(value) : default;
        }
        catch
        {
            _store.Dispose();
            throw;
        }
    }

    /// <summary>How far earlier processes had come.</summary>
    public StatusProgress Before { get; }

    /// <summary>Reads the progress, then the incidents of each kind from the newest on, beside their writer.</summary>
    public static IEnumerable<(byte[] Key, byte[] Value)> ReadIncidents(string folder)
    {
        using RecordStore store = RecordStore.Open(folder, Options with { IsReadOnly = true });
        foreach ((byte[] Key, byte[] Value) record in ReadIncidents(store))
        {
            yield return record;
        }
    }

    /// <summary>The same for the process that has the folder open.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> ReadIncidents()
    {
        Flush();
        return ReadIncidents(_store);
    }

    /// <summary>Records how far this process has come.</summary>
    public void Advance(StatusProgress progress)
    {
        lock (_gate)
        {
            _handled = progress;
        }
    }

    public void Put(byte[] key, byte[] value) => Put([(key, value)]);

    /// <summary>Puts records that go into the same commit. A null value deletes one.</summary>
    public void Put(ReadOnlySpan<(byte[] Key, byte[]? Value)> records)
    {
        lock (_gate)
        {
            foreach ((byte[] key, byte[]? value) in records)
            {
                _pending[Convert.ToHexString(key)] = (key, value);
            }
        }
    }

    /// <summary>Stores the records of another archive, without its indexes: these may be out of date.</summary>
    public void Import(IEnumerable<(byte[] Key, byte[] Value)> records)
    {
        foreach ((byte[] Key, byte[] Value)[] some in records.Chunk(RecordsPerImport))
        {
            foreach ((byte[] key, byte[] value) in some)
            {
                if (key is [Reorgs or Broken or Evidence or (>= Checkpoints and < Saved), ..])
                {
                    Put(key, value);
                }
                else if (key is [Progress, ..] && StatusProgress.Decode(value) is var old && old.At > _handled.At)
                {
                    Advance(old);
                }
            }

            Flush();
        }
    }

    public byte[]? Find(byte[] key)
    {
        lock (_gate)
        {
            return _pending.TryGetValue(Convert.ToHexString(key), out (byte[] Key, byte[]? Value) pending)
                ? pending.Value
                : _store.Find(key);
        }
    }

    /// <summary>The records of a table below a number, the highest first. They are read as they are needed.</summary>
    public IEnumerable<(ulong Number, byte[] Value)> ReadBelow(byte table, ulong bound)
    {
        Flush();
        return ReadBelow(_store, table, bound);
    }

    /// <summary>The highest number in a table; 0 for an empty one.</summary>
    public ulong LastOf(byte table) => FindBelow(table, ulong.MaxValue) ?? 0;

    /// <summary>The highest committed number of a table below a number; null for none.</summary>
    public ulong? FindBelow(byte table, ulong bound) =>
        _store.ReadBelow(table, bound, 1) is [var one] ? one.Number : null;

    /// <summary>The lowest committed records of a table, up to a number.</summary>
    public IReadOnlyList<(ulong Number, byte[] Value)> ReadFirst(byte table, ulong last, int limit) =>
        _store.Read(table, 0, last, limit);

    /// <summary>Commits what was put.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (_pending.Count > 0 || _handled.At - _stored.At >= ProgressInterval)
            {
                Commit();
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            using (_store)
            {
                if (_pending.Count > 0 || _handled != _stored)
                {
                    Commit();
                }
            }

            if (Directory.Exists(_temporary))
            {
                Directory.Delete(_temporary, recursive: true);
            }
        }
    }

    /// <remarks>The progress comes first, so that it claims no incident that is stored during this read.</remarks>
    private static IEnumerable<(byte[] Key, byte[] Value)> ReadIncidents(RecordStore store) =>
        from table in (byte[])[Progress, Evidence, Reorgs, Broken]
        from record in ReadBelow(store, table, ulong.MaxValue)
        select (RecordKey.Of(table, record.Number), record.Value);

    private static IEnumerable<(ulong Number, byte[] Value)> ReadBelow(RecordStore store, byte table, ulong bound)
    {
        while (store.ReadBelow(table, bound, Page) is [.., var last] page)
        {
            foreach ((ulong Number, byte[] Value) record in page)
            {
                yield return record;
            }

            bound = last.Number;
        }
    }

    private void Commit()
    {
        _store.Write([.. _pending.Values, (RecordKey.Of(Progress, 0), _handled.Encode())]);
        _pending.Clear();
        _stored = _handled;
    }
}
