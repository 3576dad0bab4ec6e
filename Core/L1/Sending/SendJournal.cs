using System.Text;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;
using Cloud.Storage;

namespace Cloud.L1.Sending;

/// <summary>What an <see cref="L1Sender"/> has signed. Senders of one key share a journal, and take turns.</summary>
/// <remarks>
/// A named request stays for as long as the journal does. Any other one stays until it is mined. The methods are
/// called during a turn only.
/// </remarks>
public sealed class SendJournal
{
    private readonly string? _file;
    private readonly Dictionary<(Address Key, Hash256 Id), LaneItem> _items = [];

    /// <summary>Makes a journal in memory.</summary>
    public SendJournal()
    {
    }

    private SendJournal(string file) => _file = file;

    /// <summary>By default its own. Journals that have senders of the same key share one.</summary>
    public SendTurn Turn { get; init; } = new();

    /// <summary>The request that timed out last, while it may still be mined.</summary>
    internal L1Request? Unfinished { get; set; }

    /// <summary>Opens a journal that survives the process. The file is made with the first transaction.</summary>
    /// <param name="file">The file, in a folder that exists.</param>
    /// <param name="turn">See <see cref="Turn"/>; null for its own.</param>
    /// <returns>The journal.</returns>
    /// <exception cref="StorageException">The file cannot be read, or is damaged.</exception>
    public static SendJournal Open(string file, SendTurn? turn = null)
    {
        SendJournal journal = new(file) { Turn = turn ?? new SendTurn() };
        foreach (LaneState lane in File.Exists(file) ? Read(file).Lanes : [])
        {
            foreach (LaneItem item in lane.Items)
            {
                journal._items[(lane.Publisher, item.Job.Checkpoint)] = item;
            }
        }

        return journal;
    }

    /// <summary>How many requests of a key in a file have used a nonce below one. It needs no turn.</summary>
    /// <exception cref="StorageException">The file cannot be read, or is damaged.</exception>
    internal static int CountBelow(string file, Address key, ulong nonce) =>
        Open(file)._items.Count(entry => entry.Key.Key == key && entry.Value.Nonce < nonce
            && entry.Value is { MayBeSent: true, LostAt: not PendingRequest.Reported });

    /// <summary>Identifies a request by what it does. A name tells equal ones apart.</summary>
    internal static Hash256 IdOf(L1Request request)
    {
        using RlpWriter writer = RlpWriter.Rent();
        writer.Write(Encoding.UTF8.GetBytes(request.Name).AsSpan());
        writer.Write(request.To);
        writer.Write(request.Value);
        writer.Write(request.Data);
        foreach (Hash256 blob in request.Sidecar?.VersionedHashes ?? [])
        {
            writer.Write(blob);
        }

        return Keccak256.Hash(writer.WrittenSpan);
    }

    /// <summary>Runs after all that were begun before it.</summary>
    internal Task<T> InTurnAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken) =>
        Turn.RunAsync(work, cancellationToken);

    internal LaneItem? Find(Address key, Hash256 id) => _items.GetValueOrDefault((key, id));

    /// <summary>The transactions that were signed for a request, oldest first. It takes a turn of its own.</summary>
    internal Task<Hash256[]> FindHashesAsync(Address key, L1Request request, CancellationToken cancellationToken) =>
        InTurnAsync(
            () => Task.FromResult<Hash256[]>(
                [.. (Find(key, IdOf(request))?.Attempts ?? []).Select(attempt => attempt.Hash).OfType<Hash256>()]),
            cancellationToken);

    /// <summary>What any key has signed for a request. It takes a turn of its own.</summary>
    internal Task<(Address Key, LaneItem Item)[]> FindSignedAsync(L1Request request, CancellationToken token)
    {
        Hash256 id = IdOf(request);
        return InTurnAsync(
            () => Task.FromResult(_items.Where(entry => entry.Key.Id == id && entry.Value.MayBeSent)
                .Select(static entry => (entry.Key.Key, entry.Value)).ToArray()),
            token);
    }

    /// <summary>Whether a transaction with a nonce was signed.</summary>
    internal bool HasSigned(Address key, ulong nonce) =>
        _items.Any(entry => entry.Key.Key == key && entry.Value.Nonce == nonce && entry.Value.MayBeSent);

    /// <summary>Stores a request's transactions; null forgets them.</summary>
    internal void Store(Address key, Hash256 id, LaneItem? item)
    {
        if (item == Find(key, id))
        {
            return;
        }

        if (item is null)
        {
            _items.Remove((key, id));
        }
        else
        {
            _items[(key, id)] = item;
        }

        if (_file is not null)
        {
            IEnumerable<LaneState> lanes = _items.GroupBy(
                entry => entry.Key.Key, entry => entry.Value, (payer, items) => new LaneState(payer, [.. items]));
            DurableFile.Write(
                _file, PublicationLedgerCodec.Encode(PublicationLedger.Empty with { Lanes = [.. lanes] }));
        }
    }

    private static PublicationLedger Read(string file)
    {
        byte[] stored;
        try
        {
            stored = File.ReadAllBytes(file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw StorageException.From(file, exception);
        }

        return PublicationLedgerCodec.Decode(stored) ?? throw new StorageException(
            StorageFault.CorruptFile,
            file,
            "The record of sent L1 transactions is damaged.",
            "Restore it from a backup. A deployment cannot resume without it; keep the folder, whose keys hold ETH.");
    }
}
