using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Slashing;
using Cloud.Storage.Records;

namespace Cloud.Gateway.Status;

/// <summary>Reorganisations, broken promises and proven faults, newest first. Not thread-safe.</summary>
/// <remarks>It forgets none, and ids never repeat.</remarks>
internal sealed class IncidentStore
{
    /// <summary>Bytes of encoded evidence for each offender and offence: about 1,000 pairs of signatures.</summary>
    /// <remarks>A faulty member can make evidence without end, and its first piece proves as much as all.</remarks>
    internal const int EvidenceRoom = 256 << 10;

    private const int NewestReorgsKept = 8;

    private readonly StatusArchive _archive;
    private ulong _last;

    public IncidentStore(StatusArchive archive)
    {
        _archive = archive;
        byte[] tables = [StatusArchive.Reorgs, StatusArchive.Broken, StatusArchive.Evidence, StatusArchive.SpentIds];
        _last = tables.Max(archive.LastOf);
        NewestReorgs = [.. Reorgs(null).Take(NewestReorgsKept)];
    }

    /// <summary>It changes with each new incident, and is 0 before the first.</summary>
    public ulong LastId => _last;

    /// <summary>The few reorganisations of an overview, without a read from disk.</summary>
    public ImmutableArray<ReorgDocument> NewestReorgs { get; private set; }

    /// <summary>Bytes of evidence that were kept. It is read with the first new piece, since that is rare.</summary>
    private Dictionary<(Address, Offence), long> EvidenceBytes => field ??= Evidences(null)
        .AggregateBy(static one => (one.Offender, one.Offence), 0L, static (sum, one) => sum + one.Encoded.Length)
        .ToDictionary();

    /// <summary>Builds the indexes of an imported archive, and rules out the ids of its lost incidents.</summary>
    /// <param name="archive">An archive whose indexes lack some incidents, or all.</param>
    /// <param name="now">The present.</param>
    public static void Reindex(StatusArchive archive, DateTimeOffset now)
    {
        foreach ((_, byte[] value) in archive.ReadBelow(StatusArchive.Broken, ulong.MaxValue))
        {
            BrokenPromiseDocument broken = StatusJson.Read<BrokenPromiseDocument>(value);
            byte[] key = KeyOfBroken(broken.Transaction);
            ImmutableArray<BrokenPromiseDocument> later =
                ReadBroken(archive.Find(key)).RemoveAll(listed => listed.Id == broken.Id);
            archive.Put(key, StatusJson.Write(later.Insert(0, broken)));
        }

        foreach ((ulong number, byte[] value) in archive.ReadBelow(StatusArchive.Evidence, ulong.MaxValue))
        {
            archive.Put(KeyOfEvidence(StatusJson.Read<EvidenceDocument>(value).Id), BitConverter.GetBytes(number));
        }

        // The highest id may be lost. No gateway stores an incident each microsecond, so the clock is ahead of it.
        long microseconds = (now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        archive.Put(RecordKey.Of(StatusArchive.SpentIds, (ulong)microseconds), []);
    }

    /// <summary>Whether an archive has an exported record, and its index has it too.</summary>
    public static bool Has(StatusArchive archive, byte[] key, byte[] value) => key switch
    {
        [StatusArchive.Broken, ..] when StatusJson.Read<BrokenPromiseDocument>(value) is var broken =>
            ReadBroken(archive.Find(KeyOfBroken(broken.Transaction))).Any(listed => listed.Id == broken.Id),
        [StatusArchive.Evidence, ..] =>
            archive.Find(KeyOfEvidence(StatusJson.Read<EvidenceDocument>(value).Id)) is not null,
        _ => archive.Find(key) is not null,
    };

    /// <summary>Reorganisations before the one with an id; all for null.</summary>
    public IEnumerable<ReorgDocument> Reorgs(string? before) =>
        Read<ReorgDocument>(StatusArchive.Reorgs, BoundOf(before, 'r'));

    /// <summary>Broken promises before the one with an id; all for null.</summary>
    public IEnumerable<BrokenPromiseDocument> Broken(string? before) =>
        Read<BrokenPromiseDocument>(StatusArchive.Broken, BoundOf(before, 'b'));

    /// <summary>Proven faults before the one with an id; all for null.</summary>
    public IEnumerable<EvidenceDocument> Evidences(string? before) =>
        Read<EvidenceDocument>(StatusArchive.Evidence, before is null ? ulong.MaxValue : FindEvidence(before) ?? 0)
            .Select(WithFault);

    /// <summary>The broken promises of a transaction, oldest first.</summary>
    public ImmutableArray<BrokenPromiseDocument> BrokenOf(Hash256 transaction) =>
        ReadBroken(_archive.Find(KeyOfBroken(transaction)));

    /// <summary>Keeps a reorganisation under the next id.</summary>
    /// <param name="reorg">The reorganisation, with any id.</param>
    /// <param name="isReplayed">Whether it comes from the replay of the node's journal.</param>
    /// <returns>Null if an earlier process has dealt with it.</returns>
    public ReorgDocument? TryAdd(ReorgDocument reorg, bool isReplayed)
    {
        if (isReplayed && (IsOld(reorg.At) || Reorgs(null).TakeWhile(known => !IsBefore(known.At, reorg.At))
            .Any(known => (known.Kind, known.Lost, known.Slot) == (reorg.Kind, reorg.Lost, reorg.Slot))))
        {
            return null;
        }

        reorg = reorg with { Id = NextId('r') };
        NewestReorgs = [reorg, .. NewestReorgs.Take(NewestReorgsKept - 1)];
        _archive.Put(RecordKey.Of(StatusArchive.Reorgs, _last), StatusJson.Write(reorg));
        return reorg;
    }

    /// <summary>Keeps a broken promise under the next id.</summary>
    /// <param name="broken">The broken promise, with any id.</param>
    /// <param name="isReplayed">Whether it comes from the replay of the node's journal.</param>
    /// <returns>Null if an earlier process has dealt with it.</returns>
    public BrokenPromiseDocument? TryAdd(BrokenPromiseDocument broken, bool isReplayed)
    {
        ImmutableArray<BrokenPromiseDocument> earlier = BrokenOf(broken.Transaction);

        // A replay may not know which status was lost, so the reason identifies a break too.
        if (isReplayed && (IsOld(broken.At) || earlier.Any(known =>
            (known.Lost == broken.Lost || known.Reason.Code == broken.Reason.Code) && !IsBefore(known.At, broken.At))))
        {
            return null;
        }

        broken = broken with { Id = NextId('b') };
        _archive.Put([
            (RecordKey.Of(StatusArchive.Broken, _last), StatusJson.Write(broken)),
            (KeyOfBroken(broken.Transaction), StatusJson.Write(earlier.Add(broken)))]);
        return broken;
    }

    /// <summary>Whether a proven fault is kept.</summary>
    public bool HasEvidence(string id) => FindEvidence(id) is not null;

    /// <summary>Keeps a proven fault.</summary>
    /// <returns>False where it was known, or its offender has used up the room for that offence.</returns>
    public bool TryAdd(EvidenceDocument evidence)
    {
        long used = EvidenceBytes.GetValueOrDefault((evidence.Offender, evidence.Offence));
        if (used >= EvidenceRoom || HasEvidence(evidence.Id))
        {
            return false;
        }

        EvidenceBytes[(evidence.Offender, evidence.Offence)] = used + evidence.Encoded.Length;
        _archive.Put([
            (RecordKey.Of(StatusArchive.Evidence, ++_last), StatusJson.Write(evidence)),
            (KeyOfEvidence(evidence.Id), BitConverter.GetBytes(_last))]);

        // A replay need not find the fault again, and would then give the later incidents other ids.
        _archive.Flush();
        return true;
    }

    private static ulong BoundOf(string? before, char kind) =>
        before is null ? ulong.MaxValue
        : before.StartsWith(kind)
            && ulong.TryParse(before.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? number
        : 0;

    /// <summary>Stored documents have whole milliseconds.</summary>
    private static bool IsBefore(DateTimeOffset left, DateTimeOffset right) =>
        left.ToUnixTimeMilliseconds() < right.ToUnixTimeMilliseconds();

    private static byte[] KeyOfBroken(Hash256 transaction) =>
        RecordKey.Of(StatusArchive.BrokenByTransaction, transaction);

    private static ImmutableArray<BrokenPromiseDocument> ReadBroken(byte[]? stored) =>
        stored is null ? [] : StatusJson.Read<ImmutableArray<BrokenPromiseDocument>>(stored);

    private static byte[] KeyOfEvidence(string id) =>
        RecordKey.Of(StatusArchive.EvidenceById, Keccak256.Hash(Encoding.UTF8.GetBytes(id)));

    private static EvidenceDocument WithFault(EvidenceDocument document) =>
        Evidence.Decode(document.Encoded.Span) is Decoded<Evidence>.Ok { Value: { } evidence }
            ? document with { Fault = ContractFault.Of(evidence) }
            : document;

    /// <summary>A replay of a compacted journal can show what never happened, so the stored incidents count.</summary>
    private bool IsOld(DateTimeOffset at) => at < _archive.Before.At;

    private ulong? FindEvidence(string id) =>
        _archive.Find(KeyOfEvidence(id)) is { } number ? BitConverter.ToUInt64(number) : null;

    private IEnumerable<T> Read<T>(byte table, ulong bound) =>
        _archive.ReadBelow(table, bound).Select(static record => StatusJson.Read<T>(record.Value));

    private string NextId(char kind) => string.Create(CultureInfo.InvariantCulture, $"{kind}{++_last}");
}
