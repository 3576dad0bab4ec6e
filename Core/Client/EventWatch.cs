using System.Text.Json;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;

namespace Cloud.Client;

/// <summary>Reads the logs above the newest block that has not changed, and compares them with those it gave.</summary>
internal sealed class EventWatch(IWeb3 web3, StatusApi api, NewFilterInput filter, PreconfStatus status)
{
    /// <summary>The most blocks in one request. Each failure halves it, since an answer's logs are limited.</summary>
    private const long LongestRange = 2_000;

    /// <summary>Blocks up to which everything was given, oldest first.</summary>
    private readonly List<Tip> _marks = [];
    private List<FilterLog> _given = [];
    private long _range = LongestRange;

    /// <summary>Below it nothing is wanted, or can change.</summary>
    private long? _floor = filter.FromBlock?.ParameterType switch
    {
        BlockParameter.BlockParameterType.blockNumber => (long)filter.FromBlock.BlockNumber.Value,
        BlockParameter.BlockParameterType.earliest => 0,
        _ => null,
    };

    public static TimeSpan Pause { get; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The logs that were taken back, newest first, and then the new ones.</summary>
    public Task<FilterLog[]> AdvanceAsync(CancellationToken token) =>
        StatusApi.GuardAsync("logs", () => ReadAsync(token), token);

    private static long NumberOf(FilterLog log) => (long)log.BlockNumber.Value;

    private static string KeyOf(FilterLog log) =>
        $"{NumberOf(log)} {log.LogIndex.Value} {log.TransactionHash} {log.Address} {log.Data} "
        + string.Join(' ', log.Topics);

    private static Tip TipOf(JsonElement tip) => new(tip.GetProperty("number").GetInt64(), tip.Text("hash"));

    private async Task<FilterLog[]> ReadAsync(CancellationToken token)
    {
        // The new mark is read first. If the chain changes after that, the next round finds that the mark is gone.
        string name = status == PreconfStatus.Preconfirmed ? "proposed" : TransactionProgress.NameOf(status);
        (Tip tip, Tip final) = await api.GetAsync(
            "tips",
            tips => Tuple.Create(
                TipOf(tips.Find(name) ?? tips.GetProperty("locked")), TipOf(tips.GetProperty("finalized"))),
            token);
        long floor = _floor ??= tip.Number + 1;
        long last = Math.Min(tip.Number, (_marks.LastOrDefault()?.Number ?? (floor - 1)) + _range);
        Tip mark = last == tip.Number ? tip : await FindAsync(last, token);
        while (_marks is [.., var newest]
            && newest != (newest.Number < tip.Number ? await FindAsync(newest.Number, token) : tip))
        {
            _marks.RemoveAt(_marks.Count - 1);
        }

        long from = Math.Max(floor, (_marks.LastOrDefault()?.Number ?? -1) + 1);
        bool isOpen = status == PreconfStatus.Preconfirmed && mark == tip;
        NewFilterInput query = new()
        {
            Address = filter.Address,
            Topics = filter.Topics,
            FromBlock = new BlockParameter((ulong)from),
            ToBlock = isOpen ? BlockParameter.CreatePending() : new BlockParameter((ulong)mark.Number),
        };
        long range = _range;
        _range = (range + 1) / 2;
        FilterLog[] found = from > mark.Number + (isOpen ? 1 : 0)
            ? []
            : await web3.AskAsync<FilterLog[]>("eth_getLogs", [query], token);
        _range = Math.Min(LongestRange, range * 2);

        FilterLog[] had = [.. _given.Where(log => NumberOf(log) >= from && (mark == tip || NumberOf(log) <= last))];
        FilterLog[] changes =
        [
            .. had.ExceptBy(found.Select(KeyOf), KeyOf).Reverse().Select(Removed),
            .. found.ExceptBy(had.Select(KeyOf), KeyOf),
        ];
        _marks.AddRange(mark.Number >= from ? [mark] : []);
        _floor = Math.Max(floor, Math.Min(final.Number, mark.Number) + 1);
        _marks.RemoveAll(one => one.Number < _floor);
        _given = [.. _given.Except(had).Concat(found).Where(log => NumberOf(log) >= _floor).OrderBy(NumberOf)];
        return changes;

        // The caller may have kept the log that it was given.
        static FilterLog Removed(FilterLog log) => new()
        {
            Removed = true,
            Address = log.Address,
            Topics = log.Topics,
            Data = log.Data,
            BlockNumber = log.BlockNumber,
            LogIndex = log.LogIndex,
            TransactionHash = log.TransactionHash,
        };
    }

    private async Task<Tip> FindAsync(long number, CancellationToken token) => new(
        number, (await web3.AskAsync<Block>("eth_getBlockByNumber", [$"0x{number:x}", false], token)).BlockHash);

    private sealed record Tip(long Number, string Hash);
}
