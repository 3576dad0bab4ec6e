using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Gateway.Eth;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Storage;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Addresses;

/// <summary>Keeps the <see cref="AddressIndex"/> up with the node's stored blocks, in the background.</summary>
/// <remarks>
/// Stored blocks are settled, so no reorganisation reaches the index; searches read newer blocks from memory. Blocks
/// from before the index are added newest first. The node never waits for the index.
/// </remarks>
internal sealed partial class AddressIndexer(
    ReplicaNode node, AlarmRegistry alarms, TimeProvider time, ILogger<AddressIndexer> logger)
    : IDutyService, IDisposable
{
    /// <summary>The index's folder inside the node's.</summary>
    public const string FolderName = ReplicaFolder.AddressesName;

    // One commit ends at this cost: a block counts 1, and so does each of its transactions, logs and 100,000 gas.
    private const int CostPerCommit = 4096;
    private const ulong GasPerCost = 100_000;

    // Filling in old blocks pauses three times as long as it works, and so takes a quarter of one core.
    private const int PauseFactor = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FailureInterval = TimeSpan.FromMinutes(1);

    private static readonly AlarmKind Failed = new(
        "address-index-failed",
        AlarmSeverity.Degraded,
        "Check the disk. If the index is damaged, stop the node and delete replica/addresses; it is built again.");

    private readonly ChainReader _chain = new(node);
    private readonly Lock _writing = new();
    private volatile AddressIndex? _index;
    private volatile bool _isDamaged;
    private IDisposable? _damageWatch;
    private TimeSpan _pause;

    // The blocks in memory at the last step. They have their senders, which stored blocks must recover again.
    private Dictionary<ulong, BlockView> _executed = [];

    /// <summary>The index; null until it is open, and for a node without a folder.</summary>
    public AddressIndex? Index => _index;

    private string Folder => Path.Combine(node.Options.DataFolder, FolderName);

    /// <summary>Indexes the next blocks in one commit: new ones first, then old ones.</summary>
    /// <returns>False if there was nothing to do.</returns>
    public bool Step(CancellationToken token = default)
    {
        lock (_writing)
        {
            if (_isDamaged)
            {
                Discard("it is damaged");
            }

            ReplicaView view = node.View;
            (ulong oldest, ulong settled) = (view.Oldest, view.Recent[0].Number);
            IndexedRange? range = (_index ??= Open()).ReadRange();
            if (range is not null && (!range.IsOf(view) || range.High + 1 < oldest))
            {
                Discard("it does not continue into the node's blocks");
                range = null;
            }

            AddressIndex index = _index ??= Open();
            List<BlockView> blocks = range is null ? Read(view, settled, settled)
                : range.High < settled ? Read(view, range.High + 1, settled)
                : range.Low > oldest ? Read(view, range.Low - 1, oldest)
                : [];
            if (blocks.MaxBy(static block => block.Number) is { } newest)
            {
                ulong low = Math.Max(oldest, Math.Min(range?.Low ?? settled, blocks[^1].Number));
                Address[][]?[] called = [.. blocks.Select(block => InternalCalls.Of(_chain, view, block, token))];
                ulong callsFrom = blocks.Where((_, at) => called[at] is null).Select(static block => block.Number + 1)
                    .Append(range?.CallsFrom ?? 0).Max();
                range = range is not null && range.High > newest.Number
                    ? range with { Low = low, CallsFrom = callsFrom }
                    : new IndexedRange(low, newest.Number, newest.Hash) { CallsFrom = callsFrom };
                index.Add(blocks, range, oldest, called);
                blocks.ForEach(InternalCalls.Forget);
            }

            // While a backlog is worked off, the blocks that it consists of stay.
            if (range is null || range.High >= settled)
            {
                _executed = view.Recent.Skip(1).ToDictionary(
                    static block => block.Number,
                    static block => new BlockView(block.Header, block.Hash, block.Transactions, block.Receipts));
                FindCallsAhead(view, token);
            }

            return blocks.Count > 0;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _damageWatch?.Dispose();
        lock (_writing)
        {
            _index?.Dispose();
        }
    }

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops()
    {
        if (node.Disk is null)
        {
            return [];
        }

        _damageWatch = StorageDamage.Watch(Folder, _ => _isDamaged = _index is not null);
        return [new(new DutyKind("index-addresses"), StepAsync, token => Task.Delay(_pause, time, token))];
    }

    /// <summary>Executes unsettled blocks, for a commit's worth of gas, so that a search need not do it.</summary>
    private void FindCallsAhead(ReplicaView view, CancellationToken token)
    {
        ulong gas = 0;
        foreach (BlockView block in _executed.Values.Where(InternalCalls.NeedsExecution)
            .TakeWhile(_ => gas < CostPerCommit * GasPerCost))
        {
            _ = InternalCalls.Of(_chain, view, block, token);
            gas += block.Header.GasUsed;
        }
    }

    private async Task StepAsync(CancellationToken token)
    {
        _pause = FailureInterval;
        try
        {
            // On a thread of its own: a commit waits for the disk, and the pool's threads serve transactions.
            _pause = await Task.Factory
                .StartNew(() => Work(token), token, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
            alarms.Clear(Failed);
        }
        catch (StorageException) when (_isDamaged)
        {
            // The next step logs it, and starts a new index.
            _pause = PollInterval;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            alarms.Raise(Failed, $"Indexing addresses failed: {PublicCause.Of(exception)}.", exception: exception);
        }
    }

    /// <summary>Takes a step, and returns how long to pause after it.</summary>
    private TimeSpan Work(CancellationToken token)
    {
        long start = time.GetTimestamp();
        if (!Step(token))
        {
            return PollInterval;
        }

        // New blocks are not throttled, or the index would fall behind a busy chain for good.
        bool isBehind = _index!.ReadRange()!.High < node.View.Recent[0].Number;
        return isBehind ? TimeSpan.Zero : time.GetElapsedTime(start) * PauseFactor;
    }

    private AddressIndex Open()
    {
        try
        {
            return new AddressIndex(Folder);
        }
        catch (StorageException e) when (e.Fault == StorageFault.CorruptFile)
        {
            Discard(e.Rule);
            return new AddressIndex(Folder);
        }
    }

    /// <summary>It closes the index, because a running search would take an emptied one for complete.</summary>
    private void Discard(string why)
    {
        LogRebuilding(why);
        (AddressIndex? old, _index, _isDamaged) = (_index, null, false);
        old?.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Reads blocks for one commit, from the first towards the last in either direction.</summary>
    private List<BlockView> Read(ReplicaView view, ulong first, ulong last)
    {
        List<BlockView> blocks = [];
        int cost = 0;
        for (ulong number = first; cost < CostPerCommit; number = first < last ? number + 1 : number - 1)
        {
            // A block that was in memory may have been replaced before its height was settled.
            BlockView? block = _executed.TryGetValue(number, out BlockView? executed)
                && view.FindHeader(number)?.ComputeHash() == executed.Hash ? executed : view.FindBlock(number);
            if (block is null)
            {
                // Pruned meanwhile; the next step starts from the new oldest block.
                break;
            }

            blocks.Add(block);
            cost += 1 + (int)(block.Header.GasUsed / GasPerCost)
                + block.Receipts.Sum(static receipt => 1 + receipt.LogCount);
            if (number == last)
            {
                break;
            }
        }

        return blocks;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rebuilding the address index: {Reason}")]
    private partial void LogRebuilding(string reason);
}
