using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;
using Cloud.Storage;

namespace Cloud.Gateway.Addresses;

/// <summary>One request's searches by address: in the index where it covers the blocks, else block by block.</summary>
internal sealed class AddressHistory
{
    // Without the index, the sender of each stored transaction must be recovered, at about 50 µs each.
    private const int MaxScannedTransactions = 20_000;

    // Without the index, each stored block that runs code is executed again. This much takes about a second.
    private const ulong MaxScannedGas = 500_000_000;

    // A stored block is decoded as a whole, so a page ends early among full blocks.
    private const int MaxDecodedTransactions = 100_000;

    private readonly AddressIndex? _index;
    private readonly ChainReader _chain;
    private readonly ReplicaView _view;
    private readonly CancellationToken _cancellation;
    private IndexedRange? _range;
    private int _scannedBlocks;
    private int _scannedTransactions;
    private ulong _scannedGas;

    /// <summary>Fixes the chain and the indexed range that the searches see.</summary>
    /// <param name="index">The index; null for none.</param>
    /// <param name="chain">The chain.</param>
    /// <param name="cancellationToken">Ends a search.</param>
    public AddressHistory(AddressIndex? index, ChainReader chain, CancellationToken cancellationToken)
    {
        // In this order: the view then has every block of the range.
        IndexedRange? range = index is null ? null : ReadIndex(index.ReadRange);
        (_chain, _view) = (chain, chain.View);
        _index = index;
        _range = range is not null && range.IsOf(_view) ? range : null;
        _cancellation = cancellationToken;
        CallsFrom = _range?.CallsFrom ?? 0;
    }

    /// <summary>In older blocks a search can miss <see cref="InternalCalls"/>; 0 if it misses none.</summary>
    public ulong CallsFrom { get; private set; }

    /// <summary>The most stored blocks that the request reads without the index.</summary>
    public int MaxScannedBlocks { get; init; } = 8192;

    /// <summary>The oldest block whose transfers <see cref="FindTokens"/> certainly includes.</summary>
    public ulong TokensSince => _range?.Low ?? _view.Oldest;

    /// <summary>Finds a page of an address's transactions.</summary>
    /// <param name="address">The address.</param>
    /// <param name="bound">The block beyond which the search starts; 0 to start at the chain's end.</param>
    /// <param name="size">The page ends with the block in which it reaches this many transactions.</param>
    /// <param name="isDescending">Whether to go to older blocks, or to newer ones.</param>
    public HistoryPage Search(Address address, ulong bound, int size, bool isDescending)
    {
        // Heights are signed here, so that one step past block 0 is the end.
        long newest = (long)_view.Latest.Number;
        long edge = (long)Math.Min(bound, (ulong)newest + 1);
        long step = isDescending ? -1 : 1;
        long number = bound > 0 ? edge + step : isDescending ? newest : 0;
        List<(BlockView Block, int Index)> found = [];
        for (int decoded = 0; number >= 0 && number <= newest; number += step)
        {
            _cancellation.ThrowIfCancellationRequested();
            if (PrunedErrors.OfBlock(_view, (ulong)number) is { } pruned)
            {
                return Stop(pruned);
            }

            int[]? indexes = null;
            if (_range is { } range && (ulong)number >= range.Low && (ulong)number <= range.High)
            {
                ulong from = (ulong)number;
                (ulong Block, int[] Indexes)? nearest =
                    ReadIndex(() => _index!.FindNearest(address, from, isDescending));
                if (_range is null)
                {
                    // The same block again, without the index.
                    number -= step;
                    continue;
                }

                if (nearest is not { } entry || entry.Block < range.Low || entry.Block > range.High)
                {
                    number = (long)(isDescending ? Math.Max(range.Low, _view.Oldest) : range.High);
                    continue;
                }

                (number, indexes) = ((long)entry.Block, entry.Indexes);
            }

            // Only here, so that a full page with nothing after it is known to be the last one.
            if (found.Count >= size || (found.Count > 0 && decoded > MaxDecodedTransactions))
            {
                return new HistoryPage.Found(found, IsAtEnd: false);
            }

            if (Read((ulong)number, isScanned: indexes is null, out RpcError? error) is not { } block)
            {
                return Stop(error!);
            }

            indexes ??= Scan(block);
            decoded += indexes.Length > 0 ? block.Transactions.Length : 0;
            found.AddRange((isDescending ? Enumerable.Reverse(indexes) : indexes).Select(i => (block, i)));
        }

        return new HistoryPage.Found(found, IsAtEnd: true);

        int[] Scan(BlockView block)
        {
            ulong gas = block.Number <= _view.Recent[0].Number ? block.Header.GasUsed : 0;
            _scannedGas += InternalCalls.NeedsExecution(block) ? gas : 0;
            Address[][]? called = InternalCalls.Of(_chain, _view, block, _cancellation);
            CallsFrom = called is null ? Math.Max(CallsFrom, block.Number + 1) : CallsFrom;
            return [.. Enumerable.Range(0, block.Transactions.Length)
                .Where(index => Participants.Of(block, index, called ?? []).Contains(address))];
        }

        HistoryPage Stop(RpcError error) =>
            found.Count > 0 ? new HistoryPage.Found(found, IsAtEnd: false) : new HistoryPage.Refused(error);
    }

    /// <summary>Finds the tokens that an address has received.</summary>
    /// <param name="holder">The address.</param>
    /// <param name="from">The lowest token address to return.</param>
    /// <param name="limit">The most tokens to return.</param>
    /// <param name="tokens">In ascending order.</param>
    /// <returns>Why the search is not possible; null if it succeeded.</returns>
    public RpcError? FindTokens(Address holder, Address from, int limit, out Address[] tokens)
    {
        tokens = [];
        SortedSet<Address> found =
            _range is null ? [] : [.. ReadIndex(() => _index!.FindTokens(holder, from, limit)) ?? []];
        for (ulong number = _range?.High + 1 ?? _view.Oldest; number <= _view.Latest.Number; number++)
        {
            _cancellation.ThrowIfCancellationRequested();
            if (Read(number, isScanned: true, out RpcError? error) is not { } block)
            {
                return error;
            }

            found.UnionWith(Participants.TokenReceivers(block)
                .Where(received => received.Holder == holder && received.Token >= from)
                .Select(static received => received.Token));
        }

        tokens = [.. found.Take(limit)];
        return null;
    }

    /// <summary>The indexed block in which a transaction deployed a contract; null for none.</summary>
    public ulong? FindCreation(Address contract) =>
        _range is null ? null : ReadIndex(() => _index!.FindCreation(contract));

    /// <summary>Ranges of blocks that can have a transaction of an address, without reading any block.</summary>
    /// <param name="address">The address.</param>
    /// <param name="unindexed">The most stored blocks to include where the index lacks them.</param>
    public IEnumerable<(ulong From, ulong To)> FindRanges(Address address, ulong unindexed)
    {
        ulong from = FirstOfNewest(unindexed);
        from = _range?.Low <= from ? Math.Max(from, _range.High + 1) : from;
        yield return (from, _view.NumberOf(Replica.Views.BlockTag.Pending));

        ulong next = _view.Oldest;
        while (_range is not null && ReadIndex(() => _index!.FindNearest(address, next, false)) is var (block, _))
        {
            _cancellation.ThrowIfCancellationRequested();
            yield return (block, block);
            next = block + 1;
        }
    }

    /// <summary>The error for a block that <see cref="FindRanges"/> has left out; null if it has had all.</summary>
    public RpcError? FindGap(ulong unindexed)
    {
        ulong from = FirstOfNewest(unindexed);
        ulong covered = _range is { } range && range.Low <= from && from <= range.High + 1 ? range.Low : from;
        return _view.LacksOldBlocks ? NotIndexed(_view.Oldest - 1)
            : covered > _view.Oldest ? NotIndexed(covered - 1)
            : null;
    }

    private static RpcError NotIndexed(ulong number) => RpcError.Limit(FormattableString.Invariant(
        $"the address index does not have block {number} yet; try again when the node has built it"));

    /// <summary>The oldest of so many stored blocks, counted from the newest.</summary>
    private ulong FirstOfNewest(ulong count) =>
        Math.Max(_view.Oldest, _view.Recent[0].Number - Math.Min(_view.Recent[0].Number, count));

    /// <summary>If the index is damaged, or was closed for its rebuild, the request goes on without it.</summary>
    private T? ReadIndex<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception failure)
            when (failure is StorageException { Fault: StorageFault.CorruptFile } or ObjectDisposedException)
        {
            // The store has reported the damage to the indexer.
            _range = null;
            return default;
        }
    }

    private BlockView? Read(ulong number, bool isScanned, out RpcError? error)
    {
        bool counts = isScanned && number <= _view.Recent[0].Number;
        if (counts && (_scannedBlocks >= MaxScannedBlocks || _scannedTransactions >= MaxScannedTransactions
            || _scannedGas >= MaxScannedGas))
        {
            error = NotIndexed(number);
            return null;
        }

        BlockView? block = _view.FindBlock(number);
        error = block is not null ? null : PrunedErrors.OfBlock(_view, number)
            ?? RpcError.Server(FormattableString.Invariant($"block {number} cannot be read"));
        _scannedBlocks += counts ? 1 : 0;
        _scannedTransactions += counts ? block?.Transactions.Length ?? 0 : 0;
        return block;
    }
}
