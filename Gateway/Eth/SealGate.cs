using System.Net;
using System.Text.Json;
using Cloud.Gateway.Events;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Limits;
using Cloud.Replica.Blocks;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>Decides which block is latest, and what waits for a seal. Thread-safe.</summary>
/// <remarks>
/// Latest is the newest block that is sealed or has a receipt. Until its seal a block has no hash that stays, so only
/// states and calls are read from it. Everything else waits, and so does whoever names it by its number.
/// The head waits only for a client that has read from that block, or each wallet would wait before it sends.
/// </remarks>
/// <param name="chain">The chain.</param>
/// <param name="positions">Tells when blocks are sealed.</param>
internal sealed class SealGate(ChainReader chain, PositionGate positions)
{
    private const int MaxReaders = 100_000;

    /// <summary>Longest wait: a chunk, and as much for its way through the node.</summary>
    private readonly TimeSpan _patience = 2 * chain.Genesis.Timing.Chunk;

    // The timestamp of the block that latest has waited for in vain. Monitors must not hang on a chain that stands.
    private ulong _overdue;

    // Who has read state from an unsealed block, and its number. An entry goes when that block is sealed.
    private readonly Dictionary<IPAddress, ulong> _readers = [];
    private ulong _sweptAt;

    /// <inheritdoc cref="MomentFinder"/>
    public async ValueTask<ChainMoment> EnterAsync(
        IReadOnlyList<(RpcMethod Method, RpcParameters Parameters)> requests,
        ClientId client,
        CancellationToken cancellationToken)
    {
        ReplicaView view = chain.View;
        if (view.Pending is not { } pending)
        {
            return new ChainMoment(view, null);
        }

        ulong awaited = 0;
        (bool needsSeal, bool readsHead, bool readsState) = (false, false, false);
        foreach ((RpcMethod method, RpcParameters parameters) in requests)
        {
            BlockReference? block = method.BlockAt is { } at ? BlockIn(parameters.Raw(at))
                : method.BlockOf?.Invoke(parameters);
            BlockUse? use = block == BlockReference.Latest ? method.Use : null;
            needsSeal |= use == BlockUse.Whole;
            readsHead |= use == BlockUse.Head;
            readsState |= use == BlockUse.State;
            if (block is BlockReference.ByNumber named && named.Number <= pending.Number)
            {
                awaited = Math.Max(awaited, named.Number);
            }
        }

        needsSeal |= readsHead && (readsState || IsAhead(client.Address, view));
        PendingBlock? open = needsSeal ? OpenIn(view) : null;
        if (open is not null && open.Header.Timestamp != Volatile.Read(ref _overdue))
        {
            awaited = Math.Max(awaited, open.Number);
        }

        if (awaited > view.Latest.Number)
        {
            _ = await positions.WaitForSealAsync(awaited, _patience, cancellationToken).ConfigureAwait(false);
            view = chain.View;
        }

        if (open?.Number > view.Latest.Number)
        {
            Volatile.Write(ref _overdue, open.Header.Timestamp);
            needsSeal = false;
        }

        // The next block may have receipts by now. They came after the requests, which must agree with each other.
        open = needsSeal ? null : OpenIn(view);
        if (readsState && open is not null)
        {
            AddReader(client.Address, open.Number, view);
        }

        return new ChainMoment(view, open);
    }

    /// <summary>The block that an argument names, or at which its range ends; null if it is malformed.</summary>
    internal static BlockReference? BlockIn(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => BlockReference.Latest,
        JsonValueKind.Number => element.TryGetUInt64(out ulong plain) ? new BlockReference.ByNumber(plain) : null,
        _ when RpcValues.TryReadBlock(element, out BlockReference block) is null => block,
        JsonValueKind.Object when element.Field("blockHash"u8).ValueKind == JsonValueKind.Undefined =>
            EndOf(BlockIn(element.Field("fromBlock"u8)), BlockIn(element.Field("toBlock"u8))),
        _ => null,
    };

    /// <summary>The highest sealed block that a range needs, or pending if it waits for none.</summary>
    internal static BlockReference? EndOf(BlockReference? from, BlockReference? to) =>
        from == BlockReference.Pending ? from : to;

    private bool IsAhead(IPAddress client, ReplicaView view)
    {
        lock (_readers)
        {
            return _readers.GetValueOrDefault(client) > view.Latest.Number;
        }
    }

    private void AddReader(IPAddress client, ulong block, ReplicaView view)
    {
        lock (_readers)
        {
            if (_sweptAt != view.Latest.Number)
            {
                _sweptAt = view.Latest.Number;
                foreach ((IPAddress reader, _) in _readers.Where(entry => entry.Value <= _sweptAt))
                {
                    _readers.Remove(reader);
                }
            }

            // A full table makes the head early for further clients, and bounds the memory while a chain stands.
            if (_readers.Count < MaxReaders || _readers.ContainsKey(client))
            {
                _readers[client] = Math.Max(block, _readers.GetValueOrDefault(client));
            }
        }
    }

    private static PendingBlock? OpenIn(ReplicaView view) =>
        view.Pending is null ? null : view.PendingBlocks.LastOrDefault(static block => !block.Transactions.IsEmpty);
}
