using System.Diagnostics.CodeAnalysis;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;

namespace Cloud.Execution.Ordering;

/// <summary>Offers a chunk the accepted order. A transaction that does not fit holds up all behind it.</summary>
internal sealed class FixedOrderSource(
    FixedOrder order, IReadOnlyList<Hash256> included, TransactionPool pool, ulong maxGas) : ITransactionSource
{
    // Not static: each wait leaves a continuation on it.
    private readonly Task _never = new TaskCompletionSource().Task;

    // A later copy must stay out too, or validators would find the transaction at the place of the first one.
    private readonly HashSet<Hash256> _leftOut = [];

    // Null while lists are missing that the slot has executed already, as after a takeover.
    private int? _next;
    private int _known;
    private Hash256 _offered;
    private bool _isHeld;

    public bool IsFixed => true;

    public bool IsConditional => false;

    public bool TryNext([NotNullWhen(true)] out Transaction? transaction, out Address sender)
    {
        _known = order.Count;
        _next ??= order.PlaceAfter(included);
        while (!_isHeld && _next is { } place && order.At(place) is { } item)
        {
            _next++;

            // The mempool drops a transaction whose anchor has left the chain.
            if (_leftOut.Contains(item.Hash) || (item.IsAnchored && !pool.TryGet(item.Hash, out _)))
            {
                _leftOut.Add(item.Hash);
            }
            else if (order.TryOpen(item, out transaction, out sender) && transaction.GasLimit <= maxGas)
            {
                _offered = item.Hash;
                return true;
            }
        }

        (transaction, sender) = (null, default);
        return false;
    }

    public void SkipSender()
    {
        _next--;
        _isHeld = true;
    }

    public void ExcludeSender() => SkipSender();

    /// <summary>It falls out: behind slow gas the order would stand for longer than its slot.</summary>
    public void Pass() => _leftOut.Add(_offered);

    public void Drained(ulong gas, int transactions, long data)
    {
        if (_next is { } place)
        {
            order.Drained(place, new ChunkLimits(gas, transactions, data));
        }
    }

    public void StartAt(in Address sender, ulong nonce)
    {
        // The included transactions name the place.
    }

    public void NextRound() => _isHeld = false;

    public Task WhenArrived() => _isHeld ? _never : order.WhenLongerThan(_next ?? _known);

    public void Dispose()
    {
        // It holds nothing.
    }
}
